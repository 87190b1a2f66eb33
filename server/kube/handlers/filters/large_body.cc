#include "server/kube/handlers/filters/large_body.h"

#include <string>
#include <utility>

#include "net/http/forwarding_exchange.h"
#include "net/io/guarded_executor.h"
#include "server/kube/handlers/filters/flow_control.h"

namespace pintle::server::kube {
namespace {

class UnconnectedExchange final : public net::HttpExchange, public net::GuardedExecutor {
 public:
  UnconnectedExchange(net::Executor& executor, std::shared_ptr<net::Account> account)
      : GuardedExecutor(executor), memory_(std::move(account)) {}

  bool TryHold(size_t bytes) { return memory_.TryAdd(bytes); }

  void Respond(int /*status*/, net::Headers /*headers*/, std::string /*body*/) override {}
  void Start(int /*status*/, net::Headers /*headers*/) override {}
  bool Write(std::string /*chunk*/) override { return false; }
  void Finish() override {}
  size_t unsent_bytes() const override { return 0; }
  void OnDrain(absl::AnyInvocable<void()> /*callback*/) override {}
  void OnClose(absl::AnyInvocable<void()> /*callback*/) override {}
  net::Executor& executor() override { return *this; }

 private:
  std::string Describe() const override { return "a request with too large a body"; }
  void Fail() override {}

  net::Charge memory_;
};

class TooLargeExchange final : public net::ForwardingExchange {
 public:
  using ForwardingExchange::ForwardingExchange;

  void Respond(int /*status*/, net::Headers /*headers*/, std::string /*body*/) override {
    const StatusError error = TooLargeBody(net::kMostHttpBodyBytes);
    inner().Respond(error.code, {}, Dump(error.ToJson()));
  }
};

}  // namespace

std::shared_ptr<net::HttpExchange> DetachedExchange(FaceContext& face, net::Executor& executor,
                                                    const net::HttpRequest& head) {
  const auto exchange =
      std::make_shared<UnconnectedExchange>(executor, face.flow.AccountOf(User::Anonymous()));
  return exchange->TryHold(BytesOfRequest(head)) ? exchange : nullptr;
}

std::shared_ptr<net::HttpExchange> RespondingTooLarge(std::shared_ptr<net::HttpExchange> exchange) {
  return std::make_shared<TooLargeExchange>(std::move(exchange));
}

void RejectLargeBody(const PassPtr& pass) {
  if (pass->call->origin != Origin::kLargeBody) return Continue(pass);
  pass->call->Fail(TooLargeBody(net::kMostHttpBodyBytes));
}

}  // namespace pintle::server::kube
