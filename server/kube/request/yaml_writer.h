// JSON as YAML that object/yaml.h and kubectl read back as it was. Pure; any thread.
#pragma once

#include <string>

#include "server/kube/document/json.h"

namespace pintle::server::kube {

// Keys are sorted, and the text ends in a line feed.
std::string WriteYaml(const Json& value);

}  // namespace pintle::server::kube
