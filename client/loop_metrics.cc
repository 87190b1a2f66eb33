#include "client/loop_metrics.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "fmt/format.h"

namespace pintle::client {

std::string LoopMetrics::Label(const std::string& name, const std::string& value) {
  return absl::StrCat(name, "=\"",
                      absl::StrReplaceAll(value, {{"\\", "\\\\"}, {"\"", "\\\""}, {"\n", "\\n"}}),
                      "\"");
}

LoopMetrics::Series& LoopMetrics::Find(std::string_view type, std::string_view name,
                                       const std::string& labels) {
  auto family = families_.find(name);
  if (family == families_.end()) family = families_.emplace(name, Family{type, {}}).first;
  return family->second.series[labels];
}

void LoopMetrics::Observe(std::string_view name, const std::string& labels,
                          absl::Duration duration) {
  const double seconds = absl::ToDoubleSeconds(duration);
  Series& series = Find("histogram", name, labels);
  series.value += seconds;
  ++series.buckets[std::ranges::lower_bound(kBounds, seconds) - kBounds.begin()];
}

std::string LoopMetrics::Text() const {
  std::string text;
  const auto add = [&](const std::string& name, const std::string& labels, double value) {
    text += fmt::format("{}{} {}\n", name, labels.empty() ? "" : "{" + labels + "}", value);
  };
  for (const auto& [name, family] : families_) {
    text += fmt::format("# TYPE {} {}\n", name, family.type);
    for (const auto& [labels, series] : family.series) {
      if (family.type != "histogram") {
        add(name, labels, series.value);
        continue;
      }
      double count = 0;
      for (size_t i = 0; i < series.buckets.size(); ++i) {
        const std::string bound = i < kBounds.size() ? absl::StrCat(kBounds[i]) : "+Inf";
        count += series.buckets[i];
        add(name + "_bucket", labels + (labels.empty() ? "" : ",") + Label("le", bound), count);
      }
      add(name + "_sum", labels, series.value);
      add(name + "_count", labels, count);
    }
  }
  return text;
}

}  // namespace pintle::client
