// The release of Kubernetes that Pintle implements. CONTRIBUTING.md says how to move to the next.
#pragma once

#include <string>

namespace pintle::inline object {

inline constexpr int kKubernetesMinor = 37;
// The oldest release whose control plane programs run on it, and whose API server it replaces.
inline constexpr int kOldestKubernetesMinor = 34;

// "v1.37.0"
inline std::string KubernetesVersion() { return "v1." + std::to_string(kKubernetesMinor) + ".0"; }

}  // namespace pintle::inline object
