#include "server/kube/controlplane/availability.h"

#include <utility>

#include "object/path.h"
#include "object/text.h"
#include "server/kube/handlers/aggregation/proxy.h"
#include "server/kube/meta/object_meta.h"
#include "server/kube/metrics/api_metrics.h"
#include "server/kube/openapi/json_limits.h"
#include "server/kube/registry/server_write.h"
#include "server/kube/storage/server_leases.h"

namespace pintle::server::kube {
namespace {

constexpr absl::Duration kAnswerWithin = absl::Seconds(4);

const Resource& ApiServiceRowOfTable() {
  static const Resource& row = *FindResource("apiregistration.k8s.io", "v1", "apiservices");
  return row;
}

std::string DiscoveryPath(const RemoteApi& api) {
  return StrCat("/apis/", api.group, "/", api.version);
}

}  // namespace

void Availability::KeepUp(net::Executor& executor) {
  keeper_ = &executor;
  executor.Post([this] { Look(); });
}

void Availability::Look() {
  timer_ = keeper_->After(kLookAgain, [this] { Look(); });
  if (!face_.member.Serves(replica::Access::kObjects)) return;
  for (const std::shared_ptr<const RemoteApi>& api : face_.apis.All()) {
    if (api->is_local) {
      Tell(*api, true, "Local", "Local APIServices are always available");
    } else {
      Ask(api, *keeper_, [] {});
    }
  }
}

void Availability::EnsureKnown(const std::shared_ptr<const RemoteApi>& api, net::Executor& executor,
                               absl::AnyInvocable<void()> done) {
  if (face_.apis.Knows(api->name)) return done();
  Ask(api, executor, std::move(done));
}

void Availability::Ask(const std::shared_ptr<const RemoteApi>& api, net::Executor& executor,
                       absl::AnyInvocable<void()> done) {
  static const User& self = *new User{"system:kube-aggregator", {}, {std::string(kMastersGroup)}};
  net::HttpClientRequest request{.target = DiscoveryPath(*api), .timeout = kAnswerWithin};
  request.headers.Add("accept", "application/json");
  AddRemoteUser(self, request.headers);
  face_.callees.Send(
      api->callee, /*shows_certificate=*/true, std::move(request), *face_.member.view(), executor,
      [this, api,
       done = std::move(done)](const absl::StatusOr<net::HttpClientResponse>& response) mutable {
        TakeResponse(*api, response);
        done();
      });
}

void Availability::TakeResponse(const RemoteApi& api,
                                const absl::StatusOr<net::HttpClientResponse>& response) {
  const absl::Status& status = response.status();
  std::string why(status.message());
  if (absl::IsNotFound(status)) return Tell(api, false, "ServiceNotFound", why);
  const bool is_silent = absl::IsUnavailable(status) || absl::IsDeadlineExceeded(status);
  if (!status.ok() && !is_silent) return Tell(api, false, "ServiceAccessError", why);
  if (status.ok() && response->status != 200)
    why = StrCat("bad status from ", DiscoveryPath(api), ": ", response->status);
  if (!why.empty())
    return Tell(api, false, "FailedDiscoveryCheck", StrCat("failing or missing response: ", why));
  face_.apis.Learn(api.name, KindsOf(api, ParseBoundedJson(response->body)));
  Tell(api, true, "Passed", "all checks passed");
}

void Availability::Tell(const RemoteApi& api, bool available, const std::string& reason,
                        const std::string& message) {
  const Resource& row = ApiServiceRowOfTable();
  const absl::Time now = face_.options.now();
  ServerWrite write(row, {"", api.name}, face_.addresses, now);
  write.set_subresource(row.FindSubresource("status"));
  const auto change = [&](const Json& old) -> Result<Json> {
    // kube-apiserver words its reasons differently, and the two would take turns writing them.
    if (!available && !HasCondition(old, "Available") &&
        !At(old, {"status", "conditions"}).empty() && HasKubeApiServer(*face_.member.view()))
      return old;
    Json object = old;
    SetCondition(object, "Available", available, reason, message, now);
    return object;
  };
  const Result<WritePlan> plan = write.Update(change, *face_.member.view());
  if (!plan.ok() || plan->txn.empty()) return;
  if (!available) face_.metrics->RecordUnavailableApi(api.name, reason);
  // If another one was faster, the next look will tell.
  face_.member.Propose(replica::RequestKind::kTxn, EncodeTxn(plan->txn),
                       [](const absl::StatusOr<replica::Applied>&) {});
}

}  // namespace pintle::server::kube
