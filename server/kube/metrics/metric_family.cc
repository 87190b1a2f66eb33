#include "server/kube/metrics/metric_family.h"

#include <algorithm>
#include <map>

#include "object/text.h"
#include "server/metrics/page.h"

namespace pintle::server::kube {

std::string LabelValues(std::initializer_list<std::string_view> values) {
  constexpr size_t kUsualBytes = 96;
  std::string joined;
  joined.reserve(kUsualBytes);
  for (const std::string_view value : values) joined.append(value).push_back('\0');
  return joined;
}

void MetricFamily::Record(const std::string& label_values, double value) {
  const base::MutexLock lock(mutex_);
  auto found = series_.find(label_values);
  const bool is_gauge = definition_.type == Type::kGauge;
  if (found == series_.end())
    found = series_.try_emplace(is_gauge || series_.size() < kMaxSeries ? label_values : "").first;
  Series& series = found->second;
  series.sum += value;
  if (is_gauge && series.sum == 0 && series_.size() > kMaxSeries) series_.erase(found);
  if (definition_.type != Type::kHistogram) return;
  const std::vector<double>& buckets = definition_.buckets;
  series.counts.resize(buckets.size() + 1);
  ++series.counts[static_cast<size_t>(std::ranges::lower_bound(buckets, value) - buckets.begin())];
}

void MetricFamily::Set(const std::string& label_values, double value) {
  const base::MutexLock lock(mutex_);
  if (series_.size() < kMaxSeries) series_[label_values] = {value, {}, /*is_set=*/true};
}

void MetricFamily::DropUnless(absl::FunctionRef<bool(Values)> exists) {
  std::vector<std::string> gone;
  {
    const base::MutexLock lock(mutex_);
    for (const auto& [joined, series] : series_) gone.push_back(joined);
  }
  std::erase_if(gone, [&](const std::string& joined) {
    return joined.empty() || exists(Split(joined, '\0'));
  });
  const base::MutexLock lock(mutex_);
  for (const std::string& joined : gone) {
    const auto found = series_.find(joined);
    if (found == series_.end()) continue;
    const Series& series = found->second;
    if (definition_.type != Type::kGauge || series.is_set || series.sum == 0) series_.erase(found);
  }
}

void MetricFamily::AddTo(metrics::Page& page) const {
  std::map<std::string, Series> sorted;
  {
    const base::MutexLock lock(mutex_);
    sorted.insert(series_.begin(), series_.end());
  }
  const auto& [name, help, type, names, buckets] = definition_;
  for (const auto& [joined, series] : sorted) {
    const std::vector<std::string_view> values = Split(joined, '\0');
    metrics::Labels labels;
    for (size_t i = 0; i < names.size(); ++i)
      labels.emplace_back(names[i], joined.empty() ? "other" : values[i]);
    std::ranges::sort(labels);
    if (type == Type::kHistogram) {
      page.Histogram(name, help, buckets, series.counts, series.sum, std::move(labels));
    } else if (type == Type::kCounter) {
      page.Counter(name, help, series.sum, std::move(labels));
    } else {
      page.Gauge(name, help, series.sum, std::move(labels));
    }
  }
}

}  // namespace pintle::server::kube
