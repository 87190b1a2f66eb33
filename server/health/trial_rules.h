// What `pintle status` tries, and for how long. Pure; the command and the simulator send the
// requests.
#pragma once

#include <cstdint>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "server/health/survey.h"

namespace pintle::server::health {

// Long enough for a member to notice that the write stalls.
inline constexpr absl::Duration kTrialTimeout = absl::Seconds(6);
static_assert(kTrialTimeout > replica::WriteProgress::kLogStallsAfter);
inline constexpr absl::Duration kTrialPause = absl::Milliseconds(50);  // between two requests

inline constexpr char kTrialKey[] = "pintle status";

// No key is in the range. Every release takes its deletion through the log, also under NOSPACE,
// and gives it no revision.
template <typename Request>
Request OfEmptyRange() {
  Request request;
  request.set_key(kTrialKey);
  request.set_range_end(request.key());
  return request;
}

// False: the members say themselves that the cluster rejects all writes.
bool IsWorthTrying(const Survey& survey);
// Otherwise it has a finding already, and a request would only wait for its timeout.
bool ClaimsToServe(const MemberReport& report);
bool ShouldRetry(const absl::Status& status, absl::Duration time_left);
// A write commits without a minority's disks, so each member gets time to sync it or to stall.
bool HasSyncedOrStalled(const MemberReport& report, uint64_t index);

}  // namespace pintle::server::health
