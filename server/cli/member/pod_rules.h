// What a member decides by itself in the Helm chart's StatefulSet (stateful_set.h). Pure.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "server/health/survey.h"
#include "server/process/config/config.h"

namespace pintle::server::cli {

// By ordinal, for the most replicas that the chart allows. Empty: the member's URL is no pod's.
std::vector<std::string> PeerUrlsOfPods(const Config& config);

// The next step in removing the members whose ordinal is `replicas` or more. If it is neither done
// nor has a member to remove, the caller waits for that member to stop.
struct ScaleDown {
  bool is_done = false;
  const health::MemberReport* removed = nullptr;
};
// `is_stopping`: this pod has been told to stop, `waited` ago.
ScaleDown DecideScaleDown(const health::Survey& survey, const Config& config, size_t replicas,
                          bool is_stopping, absl::Duration waited);

// The keys of the pod's Secret, or those with which its volume was first used.
struct VolumeKeys {
  std::string keyring{};  // a hash of its token; empty: the volume has no note yet
  bool has_archive_keys = false;
};
// FAILED_PRECONDITION: the member would start without keys that its data or its archive need.
absl::Status CheckVolumeKeys(const Config& config, const VolumeKeys& keys, const VolumeKeys& noted,
                             bool has_data);

}  // namespace pintle::server::cli
