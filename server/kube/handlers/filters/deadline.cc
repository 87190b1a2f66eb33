#include "server/kube/handlers/filters/deadline.h"

#include <string>
#include <utility>

#include "net/http/forwarding_exchange.h"

namespace pintle::server::kube {
namespace {

class DeadlineExchange final : public net::ForwardingExchange {
 public:
  using ForwardingExchange::ForwardingExchange;

  void Respond(int status, net::Headers headers, std::string body) override {
    timer.reset();
    if (!expired) inner().Respond(status, std::move(headers), std::move(body));
  }
  void Start(int status, net::Headers headers) override {
    timer.reset();
    if (!expired) inner().Start(status, std::move(headers));
  }
  bool Write(std::string chunk) override { return !expired && inner().Write(std::move(chunk)); }
  bool WritePieces(net::ByteQueue chunk) override {
    return !expired && inner().WritePieces(std::move(chunk));
  }
  void Finish() override {
    if (!expired) inner().Finish();
  }

  std::unique_ptr<net::Executor::Timer> timer;
  bool expired = false;
};

}  // namespace

std::shared_ptr<net::HttpExchange> WithDeadline(const Reply& reply, absl::Duration timeout,
                                                std::shared_ptr<MeasuredExchange> measured) {
  const auto exchange = std::make_shared<DeadlineExchange>(reply.exchange);
  const std::weak_ptr<DeadlineExchange> weak = exchange;
  exchange->timer =
      exchange->executor().After(timeout, [weak, reply, measured = std::move(measured)] {
        const std::shared_ptr<DeadlineExchange> self = weak.lock();
        if (self == nullptr) return;
        self->expired = true;
        measured->NoteTerminated();
        reply.SendError({.code = 504,
                         .reason = "Timeout",
                         .message = "Timeout: request did not complete within the allotted timeout",
                         .details = Json::object()});
      });
  // Here, because the handler may let go of the exchange on another thread.
  exchange->OnClose([weak] {
    const std::shared_ptr<DeadlineExchange> self = weak.lock();
    if (self != nullptr && !self->expired) self->timer.reset();
  });
  return exchange;
}

}  // namespace pintle::server::kube
