// MetricFamily: the series of one metric, by label values. Threads: any.
#pragma once

#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/functional/function_ref.h"
#include "base/mutex.h"

namespace pintle::server::metrics {
class Page;
}

namespace pintle::server::kube {

// The values in the order of the family's label names, each followed by a zero byte.
std::string LabelValues(std::initializer_list<std::string_view> values);

class MetricFamily {
 public:
  // Beyond this, new series are counted with every label "other". A gauge must go down where it
  // went up, so it gets its series anyway, until that is back at zero.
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
  void AddTo(metrics::Page& page) const;
  // Removes the series for whose label values `exists` is false, except a gauge that still counts
  // something. `exists` runs without the lock.
  using Values = std::span<const std::string_view>;
  void DropUnless(absl::FunctionRef<bool(Values)> exists);

 private:
  struct Series {
    double sum = 0;
    std::vector<uint64_t> counts;  // of a histogram
    bool is_set = false;           // rather than counted
  };

  const Definition definition_;
  mutable base::Mutex mutex_;
  absl::flat_hash_map<std::string, Series> series_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace pintle::server::kube
