// kube-apiserver stores a few resources in beta versions that it does not serve, and that Pintle
// does not define. These functions read such values as v1. Pure; any thread.
#pragma once

#include <nlohmann/json.hpp>
#include <string_view>

#include "absl/status/statusor.h"

namespace pintle::server::kube {

// `envelope` starts with kProtobufMagic. Fails for a version that is neither defined nor known.
absl::StatusOr<nlohmann::json> DecodeUpstreamProtobuf(std::string_view envelope);

// Converts a v1beta1 CustomResourceDefinition, or a part of one. Leaves anything else unchanged.
void UpgradeStoredCrd(nlohmann::json& object);

}  // namespace pintle::server::kube
