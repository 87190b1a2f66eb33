// The release of Kubernetes that Pintle implements. CONTRIBUTING.md says how to move to the next.
#pragma once

#include <string>

namespace pintle::inline object {

inline constexpr int kKubernetesMinor = 36;

// "v1.36.0"
inline std::string KubernetesVersion() { return "v1." + std::to_string(kKubernetesMinor) + ".0"; }

}  // namespace pintle::inline object
