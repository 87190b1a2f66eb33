// Stamp: a reading of the cluster's clock (docs/decisions/0041-time.md). The leader puts one into
// the log before its writes, so that a revision has the same time on every member. A plain value.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "absl/time/time.h"

namespace pintlepb {
class Stamp;
}

namespace pintle::server::replica {

// A write is appended less than this after its stamp was taken.
inline constexpr absl::Duration kStampInterval = absl::Milliseconds(5);

// All are whole milliseconds.
struct Stamp {
  uint64_t epoch = 0;        // its ID
  absl::Duration elapsed{};  // in that epoch, by the leader's monotonic clock; it never jumps
  absl::Time time = absl::UnixEpoch();  // by the median of the voters' clocks
  absl::Duration error{};  // zero, unless they had no majority: `time` may be so far off either way

  friend bool operator==(const Stamp&, const Stamp&) = default;
};

void ToProto(const Stamp& stamp, pintlepb::Stamp& message);
bool FromProto(const pintlepb::Stamp& message, Stamp& stamp);
std::string EncodeStamp(const Stamp& stamp);
// False also for the empty payload of an earlier release's no-op.
bool DecodeStamp(std::string_view bytes, Stamp& stamp);

}  // namespace pintle::server::replica
