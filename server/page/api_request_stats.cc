#include "server/page/api_request_stats.h"

#include <algorithm>
#include <chrono>
#include <string>
#include <string_view>
#include <utility>

#include "net/http/forwarding_exchange.h"

namespace pintle::server::page {
namespace {

ApiRequestStats::Kind KindOf(const net::HttpRequest& request) {
  using Kind = ApiRequestStats::Kind;
  const auto is_set = [&request](std::string_view flag) {
    const size_t at = request.query.find(flag);
    if (at == std::string::npos) return false;
    const std::string_view value = std::string_view(request.query).substr(at + flag.size());
    return !value.starts_with("false") && !value.starts_with('0');
  };
  if (request.headers.Has("upgrade") || is_set("watch=") || is_set("follow=") ||
      request.path.find("/v1/watch/") != std::string::npos) {
    return Kind::kStream;
  }
  return request.method == "GET" || request.method == "HEAD" ? Kind::kRead : Kind::kWrite;
}

class CountedExchange final : public net::ForwardingExchange {
 public:
  CountedExchange(ApiRequestStats& stats, ApiRequestStats::Kind kind,
                  std::shared_ptr<net::HttpExchange> inner)
      : ForwardingExchange(std::move(inner)), stats_(stats), kind_(kind) {}

  void Respond(int status, net::Headers headers, std::string body) override {
    Observe(status);
    inner().Respond(status, std::move(headers), std::move(body));
  }
  void Start(int status, net::Headers headers) override {
    started_status_ = status;
    if (kind_ == ApiRequestStats::Kind::kStream) Observe(status);
    inner().Start(status, std::move(headers));
  }
  void Finish() override {
    Observe(started_status_);
    inner().Finish();
  }
  bool Upgrade(net::Headers headers, absl::AnyInvocable<void(std::string)> on_message) override {
    return ObserveUpgrade(inner().Upgrade(std::move(headers), std::move(on_message)));
  }
  bool SwitchProtocols(std::string_view protocol, const net::Headers& headers,
                       absl::AnyInvocable<void(std::string)> on_bytes) override {
    return ObserveUpgrade(inner().SwitchProtocols(protocol, headers, std::move(on_bytes)));
  }

 private:
  void Observe(int status) {
    if (std::exchange(observed_, true)) return;
    stats_.Observe(kind_, status, absl::FromChrono(std::chrono::steady_clock::now() - begun_));
  }
  bool ObserveUpgrade(bool upgraded) {
    if (upgraded) Observe(101);
    return upgraded;
  }

  ApiRequestStats& stats_;
  const ApiRequestStats::Kind kind_;
  const std::chrono::steady_clock::time_point begun_ = std::chrono::steady_clock::now();
  int started_status_ = 0;
  bool observed_ = false;
};

}  // namespace

std::shared_ptr<net::HttpExchange> ApiRequestStats::Count(
    const net::HttpRequest& request, std::shared_ptr<net::HttpExchange> exchange) {
  const Kind kind = KindOf(request);
  // The 500 after an exception is sent underneath the wrapper.
  exchange->OnClose(
      [this, kind, &executor = exchange->executor(), begun = std::chrono::steady_clock::now()] {
        if (!executor.failed()) return;
        Observe(kind, 500, absl::FromChrono(std::chrono::steady_clock::now() - begun));
      });
  return std::make_shared<CountedExchange>(*this, kind, std::move(exchange));
}

void ApiRequestStats::Observe(Kind kind, int status, absl::Duration took) {
  auto& counters = by_kind_[static_cast<size_t>(kind)];
  const auto* bucket = std::ranges::lower_bound(kEdges, absl::ToDoubleSeconds(took));
  counters.Add(static_cast<size_t>(bucket - kEdges.begin()));
  if (status >= 400) counters.Add(status >= 500 || status == 429 ? kErrors : kRejected);
}

std::vector<RequestTotals> ApiRequestStats::Read() const {
  constexpr std::array kNames = {"read", "write", "stream"};
  std::vector<RequestTotals> kinds;
  for (size_t kind = 0; kind < by_kind_.size(); ++kind) {
    const auto& counters = by_kind_[kind];
    RequestTotals totals{.name = kNames[kind],
                         .edges = kEdges,
                         .errors = counters.Sum(kErrors),
                         .rejected = counters.Sum(kRejected)};
    for (size_t i = 0; i < kErrors; ++i) totals.counts.push_back(counters.Sum(i));
    kinds.push_back(std::move(totals));
  }
  return kinds;
}

}  // namespace pintle::server::page
