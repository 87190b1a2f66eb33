#include "server/process/webui/request_totals.h"

#include <algorithm>
#include <numeric>
#include <utility>

namespace pintle::server::webui {

uint64_t RequestTotals::count() const {
  return std::accumulate(counts.begin(), counts.end(), uint64_t{0});
}

std::optional<double> RequestTotals::Quantile(double q) const {
  if (count() == 0) return std::nullopt;
  double rank = q * static_cast<double>(count());
  for (size_t i = 0; i < edges.size(); ++i) {
    const auto in_bucket = static_cast<double>(counts[i]);
    if (rank <= in_bucket) {
      return i == 0 ? edges[0] : edges[i - 1] + (edges[i] - edges[i - 1]) * rank / in_bucket;
    }
    rank -= in_bucket;
  }
  return edges.back();
}

std::vector<RequestTotals> Since(std::span<const RequestTotals> now,
                                 std::span<const RequestTotals> before) {
  std::vector<RequestTotals> gained;
  for (RequestTotals kind : now) {
    const auto old = std::ranges::find(before, kind.name, &RequestTotals::name);
    if (old != before.end()) {
      for (size_t i = 0; i < kind.counts.size(); ++i) kind.counts[i] -= old->counts[i];
      kind.errors -= old->errors;
      kind.rejected -= old->rejected;
    }
    // The counters are not read atomically, so an error can be seen before its latency.
    if (kind.count() + kind.errors + kind.rejected > 0) gained.push_back(std::move(kind));
  }
  return gained;
}

RequestTotals Sum(std::span<const RequestTotals> kinds) {
  RequestTotals sum;
  for (const RequestTotals& kind : kinds) {
    sum.edges = kind.edges;
    sum.counts.resize(kind.counts.size());
    for (size_t i = 0; i < kind.counts.size(); ++i) sum.counts[i] += kind.counts[i];
    sum.errors += kind.errors;
    sum.rejected += kind.rejected;
  }
  return sum;
}

}  // namespace pintle::server::webui
