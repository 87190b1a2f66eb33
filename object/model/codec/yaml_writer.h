// JSON as YAML that object/yaml.h and kubectl read back as it was. Pure; any thread.
#pragma once

#include <string>

#include "object/model/document/json.h"

namespace pintle::model {

// Keys are sorted, and the text ends in a line feed.
std::string WriteYaml(const Json& value);

}  // namespace pintle::model
