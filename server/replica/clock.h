// Clock: the time by which leases and deadlines are measured here. It only goes forward, whatever
// happens to the wall clock (a step of NTP must neither expire every lease nor keep requests
// waiting). What it says means nothing after a reboot.
//
// Passed in: the simulator has a clock of its own. Threads: any.
#pragma once

#include <chrono>
#include <string>

#include "absl/time/clock.h"
#include "absl/time/time.h"

namespace pintle::server::replica {

class Clock {
 public:
  virtual ~Clock() = default;
  virtual absl::Time Now() const = 0;
  // The date and time, which may jump. Only stamps, timelines and the archive use it.
  virtual absl::Time WallTime() const { return Now(); }
  // Readings of Now() with the same boot ID are comparable between processes. Empty: unknown.
  virtual std::string BootId() const { return ""; }
};

// Production's: the machine's monotonic clock.
class SteadyClock final : public Clock {
 public:
  absl::Time Now() const override {
    return absl::UnixEpoch() +
           absl::FromChrono(std::chrono::steady_clock::now().time_since_epoch());
  }
  // absl::Now() interpolates between readings, so it would see a step up to two seconds late.
  absl::Time WallTime() const override {
    return absl::FromChrono(std::chrono::system_clock::now());
  }
  std::string BootId() const override;
};

}  // namespace pintle::server::replica
