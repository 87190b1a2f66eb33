// PluginTimes: apiserver_admission_controller_admission_duration_seconds. A write runs many
// plugins, so a series is found by index and not by its labels. Threads: any.
#pragma once

#include <array>
#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>

#include "server/kube/admission/admission_request.h"
#include "server/kube/admission/plugins.h"

namespace pintle::server::metrics {
class Page;
}

namespace pintle::server::kube {

class PluginTimes {
 public:
  void AddTo(metrics::Page& page) const;

 private:
  friend class PluginTimer;

  static constexpr std::array kEdges = {0.005, 0.025, 0.1, 0.5, 1.0, 2.5};
  static constexpr size_t kOperations = static_cast<size_t>(Operation::kConnect) + 1;
  static constexpr size_t kPerPlugin = kOperations * 2 * 2;  // by type and by verdict

  struct Series {
    std::array<std::atomic<uint64_t>, kEdges.size() + 1> counts{};
    std::atomic<int64_t> nanoseconds{};
  };
  std::array<Series, static_cast<size_t>(AdmissionPlugin::kCount) * kPerPlugin> series_;
};

// Times the plugins of one request, which run one after the other.
class PluginTimer {
 public:
  PluginTimer(const AdmissionRequest& request, bool mutates)
      : times_(request.context.admission->times()),
        offset_(static_cast<size_t>(request.operation) * 4 + (mutates ? 2 : 0)) {}

  // For the time since the previous call, which it returns.
  std::chrono::nanoseconds Record(AdmissionPlugin plugin, bool rejected);
  template <typename Step>
  Result<Done> Run(AdmissionPlugin plugin, Step step) {
    Result<Done> result = step();
    Record(plugin, !result.ok());
    return result;
  }

 private:
  PluginTimes& times_;
  const size_t offset_;
  std::chrono::steady_clock::time_point begun_ = std::chrono::steady_clock::now();
};

}  // namespace pintle::server::kube
