#include "server/kube/controlplane/availability.h"

#include <algorithm>
#include <utility>

#include "object/text.h"
#include "server/kube/document/path.h"
#include "server/kube/handlers/aggregation/proxy.h"
#include "server/kube/meta/object_meta.h"
#include "server/kube/metrics/api_metrics.h"
#include "server/kube/openapi/json_limits.h"
#include "server/kube/registry/server_write.h"
#include "server/kube/storage/server_leases.h"

namespace pintle::server::kube {
namespace {

constexpr absl::Duration kAnswerWithin = absl::Seconds(4);
constexpr const char* kAutoManagedLabel = "kube-aggregator.kubernetes.io/automanaged";

const Resource& ApiServiceRowOfTable() {
  static const Resource& row = *FindResource("apiregistration.k8s.io", "v1", "apiservices");
  return row;
}

std::string DiscoveryPath(const RemoteApi& api) {
  return StrCat("/apis/", api.group, "/", api.version);
}

}  // namespace

void Availability::Run(const RoundPtr& round) {
  for (const std::shared_ptr<const RemoteApi>& api : face_.apis.All()) {
    if (api->is_local) {
      Tell(*api, true, "Local", "Local APIServices are always available");
      DropIfUnserved(round, *api);
    } else {
      Ask(api, round->executor, [round] {});
    }
  }
}

// kube-apiserver registers the group versions of CRDs like this, and would remove them again.
void Availability::DropIfUnserved(const RoundPtr& round, const RemoteApi& api) {
  const auto serves = [&](const Resource* each) {
    return each->group == api.group && each->version == api.version;
  };
  const StoreView view = face_.store.view();  // the registry is at least as new
  const RegistryPtr registry = face_.kinds.registry();
  if (!registry->is_complete() || std::ranges::any_of(registry->resources(), serves) ||
      HasKubeApiServer(view))
    return;
  const Resource& row = ApiServiceRowOfTable();
  const Result<std::optional<Stored>> found = ReadObject(view, row, {"", api.name});
  if (!found.ok() || !*found ||
      At((*found)->object, {"metadata", "labels", kAutoManagedLabel}) != "true")
    return;
  const std::string key = StorageKey(row, {"", api.name});
  CommitIn(round, face_.store,
           {.guards = {{key, (*found)->mod_revision}}, .puts = {}, .deletes = {key}});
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
      api->callee, /*shows_certificate=*/true, std::move(request), face_.store.view(), executor,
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
  if (FromMember(status, false).lacks_key) return;  // that says nothing about the Service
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
        !At(old, {"status", "conditions"}).empty() && HasKubeApiServer(face_.store.view()))
      return old;
    Json object = old;
    SetCondition(object, "Available", available, reason, message, now);
    return object;
  };
  const Result<WritePlan> plan = write.Update(change, face_.store.view());
  if (!plan.ok() || plan->txn.empty()) return;
  if (!available) face_.metrics->RecordUnavailableApi(api.name, reason);
  // If another one was faster, the next look will tell.
  face_.store.Commit(plan->txn, nullptr);
}

}  // namespace pintle::server::kube
