#include "server/kube/handlers/filters/offload.h"

#include <algorithm>
#include <stdexcept>
#include <string>
#include <utility>

#include "net/io/guarded_executor.h"
#include "object/text.h"

namespace pintle::server::kube {
namespace {

constexpr size_t kHeavyBytes = size_t{64} << 10;

class OffloadedExchange final : public net::HttpExchange, public net::GuardedExecutor {
 public:
  OffloadedExchange(std::shared_ptr<net::HttpExchange> inner, net::Executor& worker,
                    std::string description)
      : GuardedExecutor(worker), inner_(std::move(inner)), description_(std::move(description)) {}

  // The inner exchange is only ever used and released on its own thread.
  ~OffloadedExchange() override {
    if (inner_ == nullptr) return;
    net::Executor& home = inner_->executor();
    home.Post([inner = std::move(inner_)] {});
  }

  void Respond(int status, net::Headers headers, std::string body) override {
    if (inner_ == nullptr) return;  // an exception has failed it
    const std::shared_ptr<net::Executor> home = inner_->executor().Share();
    home->Post([inner = std::move(inner_), status, headers = std::move(headers),
                body = std::move(body)]() mutable {
      inner->Respond(status, std::move(headers), std::move(body));
    });
  }

  void Start(int /*status*/, net::Headers /*headers*/) override {
    throw std::logic_error("an offloaded request cannot stream");
  }
  bool Write(std::string /*chunk*/) override { return false; }
  void Finish() override {}
  size_t unsent_bytes() const override { return 0; }
  void OnDrain(absl::AnyInvocable<void()> /*callback*/) override {}
  void OnClose(absl::AnyInvocable<void()> /*callback*/) override {
    throw std::logic_error("an offloaded request cannot stream");
  }
  net::Executor& executor() override { return *this; }

 private:
  std::string Describe() const override { return description_; }

  void Fail() override {
    net::Headers headers;
    headers.Add("content-type", std::string(kJsonType));
    Respond(500, std::move(headers), Dump(InternalError("unexpected exception").ToJson()));
  }

  std::shared_ptr<net::HttpExchange> inner_;  // null once it has its response
  const std::string description_;
};

// JSON patches can copy, and YAML has aliases.
bool CanExpand(const net::HttpRequest& request) {
  const std::string type = Lower(request.headers.Get("content-type"));
  return Contains(type, "json-patch") || (Contains(type, "yaml") && Contains(request.body, "&"));
}

}  // namespace

WriteCost CostOfWrite(const Call& call) {
  const RequestInfo& info = call.info;
  if (IsRelayed(info.handler())) return {};
  if (info.verb != Verb::kCreate && info.verb != Verb::kUpdate && info.verb != Verb::kPatch &&
      info.verb != Verb::kDelete)
    return {};
  size_t bytes = call.request.body.size();
  if (!info.name.empty()) {
    const Result<kv::EncodedKeyValue> stored = ReadPair(
        *call.face.member.view(), StorageKey(*info.resource, {info.name_space, info.name}));
    if (stored.ok() && *stored != nullptr) bytes = std::max(bytes, (*stored)->size());
  }
  return {.text_bytes = bytes, .is_heavy = bytes >= kHeavyBytes || CanExpand(call.request)};
}

std::shared_ptr<net::HttpExchange> OffloadExchange(std::shared_ptr<net::HttpExchange> exchange,
                                                   net::Executor& worker, std::string description) {
  return std::make_shared<OffloadedExchange>(std::move(exchange), worker, std::move(description));
}

}  // namespace pintle::server::kube
