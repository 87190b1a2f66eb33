// LoopMetrics: what a process serves at /metrics. A controller may add series of its own:
//
//   ++loop.metrics.Counter("sites_published_total", LoopMetrics::Label("tier", "free"));
//
// `labels` are results of Label, joined by commas. A series is never removed, so references stay
// valid, and a label must have few values. Thread: the Loop's.
#pragma once

#include <array>
#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "absl/time/time.h"

namespace pintle::client {

class LoopMetrics {
 public:
  static std::string Label(const std::string& name, const std::string& value);

  double& Counter(std::string_view name, const std::string& labels = {}) {
    return Find("counter", name, labels).value;
  }
  double& Gauge(std::string_view name, const std::string& labels = {}) {
    return Find("gauge", name, labels).value;
  }
  // Adds to a histogram, in seconds.
  void Observe(std::string_view name, const std::string& labels, absl::Duration duration);

  std::string Text() const;  // in Prometheus' format

 private:
  static constexpr std::array kBounds = {0.001, 0.005, 0.01, 0.025, 0.05, 0.1,  0.25,
                                         0.5,   1.0,   2.5,  5.0,   10.0, 30.0, 60.0};
  struct Series {
    double value = 0;  // of a histogram, the sum
    std::array<double, kBounds.size() + 1> buckets{};
  };
  struct Family {
    std::string_view type;
    std::map<std::string, Series> series;
  };

  Series& Find(std::string_view type, std::string_view name, const std::string& labels);

  std::map<std::string, Family, std::less<>> families_;
};

}  // namespace pintle::client
