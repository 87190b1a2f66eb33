#include "server/kube/admission/plugin_times.h"

#include <algorithm>
#include <string>
#include <utility>

#include "server/metrics/page.h"

namespace pintle::server::kube {

void PluginTimes::AddTo(metrics::Page& page) const {
  for (size_t i = 0; i < series_.size(); ++i) {
    std::array<uint64_t, kEdges.size() + 1> counts{};
    std::ranges::copy(series_[i].counts, counts.begin());
    if (counts == decltype(counts){}) continue;
    const std::string_view name = PluginName(static_cast<AdmissionPlugin>(i / kPerPlugin));
    if (name.empty()) continue;
    page.Histogram(
        "apiserver_admission_controller_admission_duration_seconds",
        "Latency of each admission plugin, on the requests that it applies to.", kEdges, counts,
        static_cast<double>(series_[i].nanoseconds) / 1e9,
        {{"name", std::string(name)},
         {"operation", std::string(OperationName(static_cast<Operation>(i / 4 % kOperations)))},
         {"rejected", i % 2 == 1 ? "true" : "false"},
         {"type", i / 2 % 2 == 1 ? "admit" : "validate"}});
  }
}

std::chrono::nanoseconds PluginTimer::Record(AdmissionPlugin plugin, bool rejected) {
  const auto now = std::chrono::steady_clock::now();
  const std::chrono::nanoseconds took = now - std::exchange(begun_, now);
  PluginTimes::Series& series =
      times_.series_[static_cast<size_t>(plugin) * PluginTimes::kPerPlugin + offset_ +
                     (rejected ? 1 : 0)];
  const auto& edges = PluginTimes::kEdges;
  const double seconds = std::chrono::duration<double>(took).count();
  const auto bucket = static_cast<size_t>(std::ranges::lower_bound(edges, seconds) - edges.begin());
  series.counts[bucket].fetch_add(1, std::memory_order_relaxed);
  series.nanoseconds.fetch_add(took.count(), std::memory_order_relaxed);
  return took;
}

}  // namespace pintle::server::kube
