// ApiRequestStats: latency and outcome of the Kubernetes API's responses, for reads, writes and
// streams. A stream (a watch, a followed log, an upgraded connection) counts when its response
// starts, any other request when its response is complete.
//
// Owner: Overview, which outlives the connections. Threads: any.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include "absl/time/time.h"
#include "base/counters.h"
#include "net/http/http.h"
#include "server/page/request_totals.h"

namespace pintle::server::page {

class ApiRequestStats {
 public:
  enum class Kind : uint8_t { kRead, kWrite, kStream };

  // An exchange that forwards to `exchange` and counts the response to `request`.
  std::shared_ptr<net::HttpExchange> Count(const net::HttpRequest& request,
                                           std::shared_ptr<net::HttpExchange> exchange);
  void Observe(Kind kind, int status, absl::Duration took);

  std::vector<RequestTotals> Read() const;

 private:
  static constexpr auto kEdges = base::Edges<76>(0.0001, 1.2);  // up to 87 s
  // Counters: the latency buckets, then these.
  static constexpr size_t kErrors = kEdges.size() + 1;
  static constexpr size_t kRejected = kErrors + 1;

  std::array<base::Shards<kRejected + 1>, 3> by_kind_;
};

}  // namespace pintle::server::page
