// RequestTotals: completed requests of one kind, by latency and outcome, and the arithmetic on
// them. A plain value.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace pintle::server::webui {

struct RequestTotals {
  std::string name{};
  std::span<const double> edges{};  // the buckets' upper bounds in seconds; static storage
  std::vector<uint64_t> counts{};   // one more than `edges`: the last is above all of them
  uint64_t errors = 0;              // the server failed or was overloaded
  uint64_t rejected = 0;            // the request was invalid, unauthorized or in conflict

  uint64_t count() const;
  // Interpolated within its bucket, and clamped to the first and the last edge, beyond which
  // nothing is known. nullopt: there were no requests.
  std::optional<double> Quantile(double q) const;
};

// What each kind in `now` has gained since `before`. Kinds without requests are left out.
std::vector<RequestTotals> Since(std::span<const RequestTotals> now,
                                 std::span<const RequestTotals> before);

// All `kinds` must have the same edges.
RequestTotals Sum(std::span<const RequestTotals> kinds);

}  // namespace pintle::server::webui
