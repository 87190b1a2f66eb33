// MetricFamily: the series of one metric, by label values. Threads: any.
#pragma once

#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "base/mutex.h"

namespace pintle::server::admin {
class Page;
}

namespace pintle::server::kube {

// The values in the order of the family's label names, each followed by a zero byte.
std::string LabelValues(std::initializer_list<std::string_view> values);

class MetricFamily {
 public:
  // CRDs and webhooks come and go. Beyond this, new series are counted with every label "other".
  static constexpr size_t kMaxSeries = 20'000;

  enum class Type { kCounter, kGauge, kHistogram };
  struct Definition {
    std::string name;
    std::string help;
    Type type;
    std::vector<std::string> labels;
    std::vector<double> buckets{};
  };

  explicit MetricFamily(Definition definition) : definition_(std::move(definition)) {}

  // Adds to a counter or gauge, or observes a histogram's value.
  void Record(const std::string& label_values, double value);
  void Set(const std::string& label_values, double value);  // of a gauge
  void AddTo(admin::Page& page) const;

 private:
  struct Series {
    double sum = 0;
    std::vector<uint64_t> counts;  // of a histogram
  };

  const Definition definition_;
  mutable base::Mutex mutex_;
  absl::flat_hash_map<std::string, Series> series_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace pintle::server::kube
