#include "server/startup/start_progress.h"

#include <chrono>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "server/logging/logging.h"
#include "server/startup/notify.h"

namespace pintle::server {

backup::StoppableProgress StartProgress(std::string activity, const Wait& wait) {
  using Clock = std::chrono::steady_clock;
  static constexpr std::chrono::seconds kLogEvery{5};
  static constexpr std::chrono::seconds kNotifyEvery{1};
  // Counted from the last notification, after which the store has yet to be opened.
  static constexpr char kMoreTime[] = "EXTEND_TIMEOUT_USEC=300000000\n";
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

}  // namespace pintle::server
