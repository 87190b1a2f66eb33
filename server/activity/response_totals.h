// ResponseTotals: latency and outcome of all responses, in buckets fine enough for the web UI's
// charts. A stream counts when its response starts. Threads: any.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "base/counters.h"

namespace pintle::server::activity {

class ResponseTotals {
 public:
  enum class Kind : uint8_t { kRead, kWrite, kStream };
  static constexpr auto kEdges = base::Edges<76>(0.0001, 1.2);  // seconds, up to 87

  struct Totals {
    std::vector<uint64_t> counts;  // one more than kEdges
    uint64_t errors = 0;           // the server failed or was overloaded
    uint64_t rejected = 0;
  };

  void Observe(Kind kind, int status, double seconds) {
    auto& counters = by_kind_[static_cast<size_t>(kind)];
    counters.Add(static_cast<size_t>(std::ranges::lower_bound(kEdges, seconds) - kEdges.begin()));
    if (status >= 400) counters.Add(status >= 500 || status == 429 ? kErrors : kRejected);
  }

  Totals Read(Kind kind) const {
    const auto& counters = by_kind_[static_cast<size_t>(kind)];
    Totals totals{{}, counters.Sum(kErrors), counters.Sum(kRejected)};
    for (size_t i = 0; i < kErrors; ++i) totals.counts.push_back(counters.Sum(i));
    return totals;
  }

 private:
  // Counters: the latency buckets, then these.
  static constexpr size_t kErrors = kEdges.size() + 1;
  static constexpr size_t kRejected = kErrors + 1;

  std::array<base::Shards<kRejected + 1>, 3> by_kind_;
};

}  // namespace pintle::server::activity
