#include "server/process/startup/start_progress.h"

#include <chrono>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "base/monotonic_clock.h"
#include "server/process/logging/logging.h"
#include "server/process/startup/notify.h"
#include "server/storage/file_traffic.h"

namespace pintle::server {
namespace {

// Counted from the last notification. It never shortens the unit's own timeout.
constexpr char kMoreTime[] = "EXTEND_TIMEOUT_USEC=300000000\n";

}  // namespace

backup::StoppableProgress StartProgress(std::string activity, const Wait& wait) {
  using Clock = std::chrono::steady_clock;
  static constexpr std::chrono::seconds kLogEvery{5};
  static constexpr std::chrono::seconds kNotifyEvery{1};
  return [activity = std::move(activity), &wait, notify_at = Clock::time_point(),
          log_at = Clock::time_point()](const char* what, uint64_t done, uint64_t all) mutable {
    const Clock::time_point now = Clock::now();
    if (now < notify_at) return absl::OkStatus();
    notify_at = now + kNotifyEvery;
    if (!wait(absl::ZeroDuration())) {
      return absl::CancelledError(
          absl::StrCat("interrupted while ", activity, "; the next start begins again"));
    }
    const std::string progress = absl::StrFormat("%s, %d of %d MB", what, done >> 20, all >> 20);
    NotifyServiceManager(absl::StrCat(kMoreTime, "STATUS=", activity, ": ", progress));
    if (now < log_at) return absl::OkStatus();
    log_at = now + kLogEvery;
    Log(spdlog::level::info, activity, {{"progress", progress}});
    return absl::OkStatus();
  };
}

FileProgress::FileProgress() {
  if (HasServiceManager()) thread_ = std::thread(Run, ended_.get_future());
}

FileProgress::~FileProgress() {
  ended_.set_value();
  if (thread_.joinable()) thread_.join();
}

void FileProgress::Run(const std::future<void>& ended) {
  constexpr std::chrono::seconds kUsualStart{4};
  // More than a member that only waits reads or writes in that time.
  constexpr uint64_t kMinBytesPerSecond = uint64_t{16} << 10;
  if (ended.wait_for(kUsualStart) == std::future_status::ready) return;
  uint64_t before = storage::FileTraffic().Get();
  while (ended.wait_for(std::chrono::seconds(1)) != std::future_status::ready) {
    const uint64_t bytes = storage::FileTraffic().Get();
    if (bytes - std::exchange(before, bytes) >= kMinBytesPerSecond) NotifyServiceManager(kMoreTime);
  }
}

SnapshotProgress::~SnapshotProgress() {
  if (reported_bytes_ > 0) NotifyServiceManager("STATUS=");
}

void SnapshotProgress::Observe(uint64_t received_bytes) {
  const absl::Time now = base::MonotonicNow();
  if (received_bytes == reported_bytes_ || now - reported_at_ < absl::Seconds(1)) return;
  reported_bytes_ = received_bytes;
  reported_at_ = now;
  NotifyServiceManager(
      absl::StrCat(kMoreTime, "STATUS=receiving a snapshot: ", received_bytes >> 20, " MB"));
}

}  // namespace pintle::server
