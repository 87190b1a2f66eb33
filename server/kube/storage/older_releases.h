// What an object uses that the oldest supported kube-apiserver lacks with its default feature
// gates. Status is left out, since its owner writes it again. Pure; any thread.
#pragma once

#include <string>
#include <vector>

#include "object/model/document/json.h"
#include "server/kube/meta/model.h"

namespace pintle::server::kube {

// One sentence each: "spec.hostnameOverride is dropped before 1.35".
std::vector<std::string> NewerFeaturesOf(const Json& object);

}  // namespace pintle::server::kube
