// WatchBatching: decides whether a watch sends its events at once, or collects them first.
//
// Most of an event's cost is the write to the socket, so batches pay when many connections get many
// events. Only that counts as load, and only once it has lasted. A burst never does, and neither
// does a client with a few connections, such as a test suite. Under load, all watches wait for the
// clock's next multiple of kWindow, so that a later event of one resource does not get ahead of an
// earlier one of another. Threads: any. The counts are approximate at the turn of a second.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>

#include "absl/time/time.h"

namespace pintle::server::kube {

class WatchBatching {
 public:
  static constexpr absl::Duration kWindow = absl::Milliseconds(10);
  // A second is busy with this many events, if they go to about 40 connections or more.
  static constexpr size_t kMinEventsPerSecond = 5'000;
  static constexpr int kMinConnectionBits = 30;
  static constexpr int64_t kMinBusySeconds = 3;

  // `connection` is a hash of the client's address and port. `now` is monotonic.
  void RecordEvents(size_t count, size_t connection, absl::Time now);
  // How long a watch that has just been woken waits; 0 unless the load is sustained.
  absl::Duration DelayAt(absl::Time now);

 private:
  void AdvanceTo(absl::Time now);

  std::atomic<int64_t> second_ = 0;
  std::atomic<size_t> events_ = 0;         // in that second
  std::atomic<uint64_t> connections_ = 0;  // in that second, one bit for each hash modulo 64
  std::atomic<int64_t> busy_seconds_ = 0;  // in a row, just before that second
};

}  // namespace pintle::server::kube
