// Page: the text behind /metrics, in Prometheus' text format 0.0.4.
// Series of one name that are added one after the other or not are one family; families come in
// order of their names.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace pintle::server::metrics {

using Labels = std::vector<std::pair<std::string, std::string>>;

class Page {
 public:
  void Gauge(std::string_view name, std::string_view help, double value, const Labels& labels = {});
  void Counter(std::string_view name, std::string_view help, double value,
               const Labels& labels = {});
  // `bounds` are the buckets' upper edges, ascending; `counts` one more than bounds (the last:
  // above all of them), not cumulative.
  void Histogram(std::string_view name, std::string_view help, std::span<const double> bounds,
                 std::span<const uint64_t> counts, double sum, const Labels& labels = {});
  // Of base/counters.h.
  template <typename Counts>
  void Histogram(std::string_view name, std::string_view help, const Counts& counts,
                 const Labels& labels = {}) {
    Histogram(name, help, counts.edges(), counts.counts(), counts.sum(), labels);
  }

  std::string Text() const;

 private:
  std::string& FamilyText(std::string_view name, std::string_view help, std::string_view type);
  void AddSeries(std::string& out, std::string_view name, std::string_view suffix,
                 double value) const;
  void SetLabels(const Labels& labels);
  void SetBounds(std::span<const double> bounds);

  std::map<std::string, std::string, std::less<>> families_;
  std::string labels_;  // of the series that is being added, without the braces
  // Of the last histogram. The next one mostly has the same, and printing a fraction is slow.
  std::vector<double> bounds_;
  std::vector<std::string> bucket_labels_;
};

}  // namespace pintle::server::metrics
