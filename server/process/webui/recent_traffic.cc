#include "server/process/webui/recent_traffic.h"

#include <algorithm>
#include <utility>

namespace pintle::server::webui {
namespace {

RecentTraffic::Traffic TrafficSince(std::span<const RequestTotals> now,
                                    std::span<const RequestTotals> before, double seconds) {
  const RequestTotals all = Sum(Since(now, before));
  return {.per_second = static_cast<double>(all.count()) / seconds,
          .errors_per_second = static_cast<double>(all.errors) / seconds,
          .p99_seconds = all.Quantile(0.99)};
}

}  // namespace

void RecentTraffic::Add(Sample sample) {
  const base::MutexLock lock(mutex_);
  // A new term shows a re-elected leader too. The first leader seen may have been elected long ago.
  const bool election = sample.leader_id != 0 && leader_term_ != 0 && sample.term != leader_term_;
  if (sample.leader_id != 0) leader_term_ = sample.term;
  if (!samples_.empty()) {
    const Sample& last = samples_.back();
    const double elapsed = sample.seconds - last.seconds;
    points_.push_back({.seconds = sample.seconds,
                       .etcd = TrafficSince(sample.etcd, last.etcd, elapsed),
                       .api = TrafficSince(sample.api, last.api, elapsed),
                       .wal_syncs = TrafficSince(sample.wal_syncs, last.wal_syncs, elapsed),
                       .store_bytes = sample.store_bytes,
                       .disk_bytes = sample.disk_bytes,
                       .elected = election ? sample.leader_id : 0});
  }
  samples_.push_back(std::move(sample));
  if (points_.size() > kMaxPoints) points_.pop_front();
  if (samples_.size() > kWindowSamples) samples_.pop_front();
}

std::vector<RecentTraffic::Point> RecentTraffic::points() const {
  const base::MutexLock lock(mutex_);
  return {points_.begin(), points_.end()};
}

RecentTraffic::Window RecentTraffic::window() const {
  const base::MutexLock lock(mutex_);
  if (samples_.size() < 2) return {};
  const Sample& first = samples_.front();
  const Sample& last = samples_.back();
  const auto least = std::ranges::min_element(samples_, {}, &Sample::lagging_watches);
  return {.seconds = last.seconds - first.seconds,
          .etcd = Since(last.etcd, first.etcd),
          .api = Since(last.api, first.api),
          .wal_syncs = Since(last.wal_syncs, first.wal_syncs),
          .watches = last.watches,
          .slow_watches = least->lagging_watches};
}

}  // namespace pintle::server::webui
