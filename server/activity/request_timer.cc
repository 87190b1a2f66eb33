#include "server/activity/request_timer.h"

#include <algorithm>
#include <array>
#include <functional>
#include <numeric>
#include <utility>

#include "server/activity/printable.h"

namespace pintle::server::activity {
namespace {

constexpr size_t kMaxShares = 32;  // further webhooks are counted without their names

absl::Time TimeOf(Clock::time_point time) {
  return absl::FromUnixNanos(Nanoseconds(time.time_since_epoch()).count());
}

Nanoseconds SumOf(const std::vector<absl::Duration>& times) {
  return absl::ToChronoNanoseconds(std::accumulate(times.begin(), times.end(), absl::Duration()));
}

}  // namespace

std::string TimeShare::Label() const {
  constexpr std::array kNames = {"processing",     "queue",          "cluster", "quorum",
                                 "disk",           "apply",          "read",    "index",
                                 "authentication", "password check", "webhook", "KMS",
                                 "aggregated API", "slow client"};
  static_assert(kNames.size() == static_cast<size_t>(Cause::kClient) + 1);
  const std::string label = kNames[static_cast<size_t>(cause)];
  return name.empty() ? label : label + " " + Printable(name);
}

void AddShare(TimeShares& shares, Cause cause, Nanoseconds time, std::string_view name) {
  if (time <= Nanoseconds::zero()) return;
  if (shares.size() >= kMaxShares) name = {};
  for (TimeShare& share : shares) {
    if (share.cause != cause || share.name != name) continue;
    share.time += time;
    return;
  }
  shares.push_back({cause, std::string(name), time});
}

// A write waits for the sync under way and for its own. Further ones were for later writes.
void AddClusterWait(const replica::Delays& delays, Clock::time_point from, Clock::time_point to,
                    TimeShares& shares) {
  std::vector<absl::Duration> syncs = delays.wal_writes.Overlaps(TimeOf(from), TimeOf(to));
  std::ranges::sort(syncs, std::greater());
  syncs.resize(std::min<size_t>(syncs.size(), 2));
  const Nanoseconds all = to - from;
  const Nanoseconds apply = std::min(all, SumOf(delays.applies.Overlaps(TimeOf(from), TimeOf(to))));
  const Nanoseconds disk = std::min(all - apply, SumOf(syncs));
  AddShare(shares, Cause::kApply, apply);
  AddShare(shares, Cause::kDisk, disk);
  AddShare(shares, Cause::kQuorum, all - apply - disk);
}

uint32_t RequestTimer::Begin(Cause cause, std::string_view name) {
  const Clock::time_point now = Clock::now();
  const base::MutexLock lock(mutex_);
  if (open_.empty()) waiting_since_ = now;
  open_.push_back({++waits_, cause, now});
  if (!name.empty()) open_.back().name = name.substr(0, kMaxNameBytes);
  return waits_;
}

void RequestTimer::End(uint32_t number, Clock::time_point resumed) {
  const Clock::time_point now = Clock::now();
  const base::MutexLock lock(mutex_);
  auto* const wait = std::ranges::find(open_, number, &OpenWait::number);
  if (wait == open_.end()) return;
  const OpenWait ended = std::move(*wait);
  open_.erase(wait);
  Account(ended, std::max(resumed, ended.begun), now);
  if (open_.empty()) waited_ += now - waiting_since_;
}

void RequestTimer::Account(const OpenWait& wait, Clock::time_point resumed, Clock::time_point now) {
  queued_ += std::max(now - std::max(resumed, queued_until_), Clock::duration());
  queued_until_ = std::max(queued_until_, now);
  // The others will count the rest.
  for (const OpenWait& other : open_) {
    if (other.cause == wait.cause && other.name == wait.name)
      resumed = std::clamp(other.begun, wait.begun, resumed);
  }
  const Nanoseconds time = resumed - wait.begun;
  if (wait.cause == Cause::kQueue) {
    queued_ += time;
  } else if (wait.cause != Cause::kCluster) {
    AddShare(shares_, wait.cause, time, wait.name);
  } else if (absl::FromChrono(time) < std::min(delays_.slow_apply, replica::Delays::kNoticeable)) {
    in_cluster_ += time;
  } else {
    AddClusterWait(delays_, wait.begun, resumed, shares_);
  }
}

Nanoseconds RequestTimer::TimeInQueues(Clock::time_point now) {
  const base::MutexLock lock(mutex_);
  // A request that waits for its client to read is queued behind that client's other responses.
  const auto* const oldest = std::ranges::find_if(open_, [](const OpenWait& wait) {
    return wait.cause == Cause::kQueue || wait.cause == Cause::kClient;
  });
  Nanoseconds time = oldest == open_.end() ? queued_ : queued_ + (now - oldest->begun);
  for (const auto& share : shares_) {
    if (share.cause == Cause::kClient) time += share.time;
  }
  return time;
}

TimeShares RequestTimer::Finish(Clock::time_point begun, Clock::time_point now) {
  const base::MutexLock lock(mutex_);
  if (!open_.empty()) waited_ += now - waiting_since_;
  while (!open_.empty()) {
    const OpenWait wait = std::move(open_.back());
    open_.pop_back();
    Account(wait, std::max(now, wait.begun), now);
  }
  AddShare(shares_, Cause::kQueue, std::min(queued_, waited_));
  AddShare(shares_, Cause::kQuorum, in_cluster_);
  AddShare(shares_, Cause::kProcessing, now - begun - waited_);
  return std::move(shares_);
}

}  // namespace pintle::server::activity
