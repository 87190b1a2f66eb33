#include "server/kube/handlers/filters/offload.h"

#include <algorithm>
#include <stdexcept>
#include <string>
#include <utility>

#include "net/io/guarded_executor.h"
#include "object/text.h"
#include "server/kube/admission/quota/quota_usage.h"
#include "server/kube/handlers/await.h"
#include "server/kube/metrics/measured_exchange.h"

namespace pintle::server::kube {
namespace {

// Nodes and controllers often write objects of between these sizes, but never contrived ones.
constexpr size_t kHeavyBytes = size_t{64} << 10, kHeavyBytesOfTenant = size_t{16} << 10;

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
  void OnClose(absl::AnyInvocable<void()> /*callback*/) override {}  // it runs to its end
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

struct RequestCost {
  size_t text_bytes = 0;  // of its body or of the stored object, whichever is larger
  bool is_heavy = false;
};

size_t StoredBytes(const Call& call) {
  const RequestInfo& info = call.info;
  if (info.name.empty()) return 0;
  const Result<StoredPair> stored =
      ReadPair(call.face.store.view(), StorageKey(*info.resource, {info.name_space, info.name}));
  return stored.ok() && *stored ? stored->encoded->size() : 0;
}

bool ReadsLargeRules(const Call& call) {
  const RequestInfo& info = call.info;
  FaceContext& face = call.face;
  if (info.name_space.empty() || !IsCounted(*info.resource)) return false;
  if (info.handler() == SubresourceHandler::kEviction && face.large_budgets.AreIn(info.name_space))
    return true;
  const bool is_update = info.verb == Verb::kUpdate || info.verb == Verb::kPatch;
  if (is_update && (info.scope() == UpdateScope::kStatus || CountsObjectsOnly(*info.resource)))
    return false;
  return face.large_quotas.AreIn(info.name_space) ||
         (!CountsObjectsOnly(*info.resource) && face.large_limit_ranges.AreIn(info.name_space));
}

// Nothing for what streams, or sends the stored bytes.
RequestCost CostOf(const Call& call) {
  const RequestInfo& info = call.info;
  const CpuHistory* const tenant = call.ticket->cpu().get();
  if (IsRelayed(info.handler()) || info.verb == Verb::kList || info.verb == Verb::kWatch) return {};
  if (info.verb == Verb::kGet) {
    if (tenant == nullptr || (!NeedsDocuments(call.form) && info.subresource == nullptr)) return {};
    const size_t bytes = StoredBytes(call);
    return {bytes, bytes >= kHeavyBytes};
  }
  const size_t bytes = std::max(call.request.body.size(), StoredBytes(call));
  // On a busy worker, a Service would hold the lock on the addresses for long.
  const bool is_suspect =
      call.ticket->has_long_steps() && !ServiceAddresses::Concerns(*info.resource);
  // The work of these depends on objects that the request does not name.
  const bool is_unbounded =
      info.verb == Verb::kDeleteCollection || info.resource->group == "rbac.authorization.k8s.io";
  return {bytes,
          bytes >= kHeavyBytes || ReadsLargeRules(call) || CanExpand(call.request) ||
              (tenant != nullptr && (bytes >= kHeavyBytesOfTenant || is_unbounded || is_suspect))};
}

void OffloadIf(bool is_heavy, const PassPtr& pass) {
  Call& call = *pass->call;
  if (call.measured->is_terminated()) return;
  call.has_documents = true;
  net::Executor* const worker = is_heavy ? call.face.NextWorker(call.ticket->is_heavy()) : nullptr;
  if (worker == nullptr) return Continue(pass);
  call.reply.exchange = std::make_shared<OffloadedExchange>(
      std::move(call.reply.exchange), *worker, StrCat(call.request.method, " ", call.request.path));
  call.executor().ChargeTo(call.ticket->MakeMeter(/*is_on_worker=*/true));
  Yield(pass->call, [pass] {
    if (!pass->call->measured->is_terminated()) Recheck(pass->call, [pass] { Continue(pass); });
  });
}

}  // namespace

void ReserveAndOffload(const PassPtr& pass) {
  Call& call = *pass->call;
  if (!call.has_resource() || call.has_documents) return Continue(pass);
  const RequestCost cost = CostOf(call);
  // A worker cannot wait for the client.
  if (call.info.verb == Verb::kGet && cost.is_heavy &&
      !call.reply.exchange->HasRoom(cost.text_bytes))
    return AwaitRoom(pass->call, cost.text_bytes, [pass] { ReserveAndOffload(pass); });
  if (call.ticket->TryReserveDocuments(cost.text_bytes)) return OffloadIf(cost.is_heavy, pass);
  Await<Result<Done>>(
      pass->call, Wait::kShare,
      [&](auto resume) {
        call.ticket->ReserveDocuments(call.executor(), cost.text_bytes, std::move(resume));
      },
      [pass, cost](const Result<Done>& reserved) {
        reserved.ok() ? OffloadIf(cost.is_heavy, pass) : pass->call->Fail(reserved.error());
      });
}

}  // namespace pintle::server::kube
