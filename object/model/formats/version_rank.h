// The order of API version names. Pure; any thread.
// Source: kubernetes.io/docs/tasks/extend-kubernetes/custom-resources, "Version priority"
#pragma once

#include <cstdint>
#include <string>
#include <tuple>

namespace pintle::model {

// Lower is preferred: v2, v1, v2beta1, v1beta2, v1alpha1, then all other names alphabetically.
using VersionRank = std::tuple<int, int64_t, int64_t, std::string>;
VersionRank RankOfVersion(const std::string& version);

}  // namespace pintle::model
