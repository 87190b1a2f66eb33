#include "server/kube/controlplane/availability.h"

#include <algorithm>
#include <utility>

#include "object/model/document/json_limits.h"
#include "object/model/document/path.h"
#include "object/text.h"
#include "server/kube/handlers/aggregation/proxy.h"
#include "server/kube/meta/object_meta.h"
#include "server/kube/metrics/api_metrics.h"
#include "server/kube/registry/server_write.h"
#include "server/kube/request/resource_discovery.h"
#include "server/kube/storage/server_leases.h"

namespace pintle::server::kube {
namespace {

constexpr absl::Duration kAnswerWithin = absl::Seconds(5);
// As in kube-apiserver, so that one bad replica does not take an API out of discovery.
constexpr int kAttemptsAfterFailure = 5;
constexpr const char* kAcceptAggregated =
    "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList,"
    "application/json;g=apidiscovery.k8s.io;v=v2beta1;as=APIGroupDiscoveryList";

const Resource& ApiServiceRowOfTable() {
  static const Resource& row = *FindResource("apiregistration.k8s.io", "v1", "apiservices");
  return row;
}

std::string DiscoveryPath(const RemoteApi& api) {
  return StrCat("/apis/", api.group, "/", api.version);
}

bool PassesCheck(const absl::StatusOr<net::HttpClientResponse>& response) {
  return response.ok() && response->status / 100 == 2;
}

}  // namespace

void Availability::Run(const RoundPtr& round) {
  const RemoteApis::List apis = face_.apis.All();
  for (const std::shared_ptr<const RemoteApi>& api : apis) {
    if (api->is_local()) {
      Tell(*api, true, "Local", "Local APIServices are always available");
      DropIfUnserved(round, *api);
    } else {
      Ask(api, face_.apis.IsCurrent(*api) ? 1 : kAttemptsAfterFailure, round->executor, [round] {});
    }
  }
  const base::MutexLock lock(mutex_);
  std::erase_if(hung_, [&](const std::string& backend) {
    return std::ranges::count(apis, backend, &RemoteApi::backend) == 0;
  });
}

bool Availability::IsHung(const RemoteApi& api) {
  const base::MutexLock lock(mutex_);
  return hung_.contains(api.backend);
}

void Availability::SetHung(const RemoteApi& api, bool is_hung) {
  const base::MutexLock lock(mutex_);
  hung_.erase(api.backend);
  if (is_hung) hung_.insert(api.backend);
}

// kube-apiserver registers the group versions of CRDs like this, and would remove them again.
void Availability::DropIfUnserved(const RoundPtr& round, const RemoteApi& api) {
  const auto serves = [&](const Resource* each) { return each->version == api.version; };
  const StoreView view = face_.store.view();  // the registry is at least as new
  const RegistryPtr registry = face_.kinds.registry();
  if (!registry->is_complete() || std::ranges::any_of(registry->ResourcesOf(api.group), serves) ||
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

void Availability::Check(RemoteApis::List apis, net::Executor& executor,
                         absl::AnyInvocable<void()> done) {
  std::erase_if(apis, [this](const auto& api) { return IsHung(*api); });
  if (apis.empty()) return done();
  const auto left = std::make_shared<size_t>(apis.size());
  const auto finish = std::make_shared<absl::AnyInvocable<void()>>(std::move(done));
  for (const auto& api : apis) {
    Ask(api, /*attempts=*/1, executor, [left, finish] {
      if (--*left == 0) (*finish)();
    });
  }
}

// As in kube-apiserver, the group version's own page decides availability, but its content counts
// only if the server has no aggregated discovery.
void Availability::Ask(const std::shared_ptr<const RemoteApi>& api, int attempts,
                       net::Executor& executor, absl::AnyInvocable<void()> done) {
  auto take_plain = [=, this, &executor, done = std::move(done)](const Response& plain) mutable {
    if (!PassesCheck(plain) && attempts == 1 && face_.apis.IsCurrent(*api))
      return Ask(api, kAttemptsAfterFailure, executor, std::move(done));
    SetHung(*api, absl::IsDeadlineExceeded(plain.status()));
    if (!plain.ok()) {
      face_.apis.Record(*api, std::nullopt);
      TakeFailure(*api, plain);
      return done();
    }
    Get(*api, "/apis", kAcceptAggregated, /*attempts=*/1, executor,
        [this, api, plain, done = std::move(done)](const Response& all) mutable {
          std::optional<Json> resources;
          if (all.ok() && all->status == 200)
            resources =
                ResourcesOfAggregatedList(ParseBoundedJson(all->body), api->group, api->version);
          if (!resources && plain->status == 200)
            resources = ResourcesOfPlainList(ParseBoundedJson(plain->body));
          face_.apis.Record(*api, std::move(resources));
          PassesCheck(plain) ? Tell(*api, true, "Passed", "all checks passed")
                             : TakeFailure(*api, plain);
          done();
        });
  };
  Get(*api, DiscoveryPath(*api), "application/json", attempts, executor, std::move(take_plain));
}

void Availability::Get(const RemoteApi& api, const std::string& path, const char* accept,
                       int attempts, net::Executor& executor,
                       absl::AnyInvocable<void(const Response&)> done) {
  static const User& self = *new User{"system:kube-aggregator", {}, {std::string(kMastersGroup)}};
  net::HttpClientRequest request{.target = path, .timeout = kAnswerWithin};
  request.headers.Add("accept", accept);
  AddRemoteUser(self, request.headers);
  const auto take =
      [left = std::make_shared<int>(attempts),
       finish = std::make_shared<decltype(done)>(std::move(done))](const Response& response) {
        if (*finish != nullptr && (--*left == 0 || PassesCheck(response)))
          std::exchange(*finish, nullptr)(response);
      };
  for (int i = 0; i < attempts; ++i)
    face_.callees.Send(api.callee, /*shows_certificate=*/true, request, face_.store.view(),
                       executor, take);
}

void Availability::TakeFailure(const RemoteApi& api, const Response& response) {
  const absl::Status& status = response.status();
  std::string why(status.message());
  if (IsOverload(status) && api.is_available) return;  // this member lacks a key or memory
  if (absl::IsNotFound(status)) return Tell(api, false, "ServiceNotFound", why);
  const bool is_silent = absl::IsUnavailable(status) || absl::IsDeadlineExceeded(status);
  if (!status.ok() && !is_silent) return Tell(api, false, "ServiceAccessError", why);
  if (status.ok()) why = StrCat("bad status from ", DiscoveryPath(api), ": ", response->status);
  Tell(api, false, "FailedDiscoveryCheck", StrCat("failing or missing response: ", why));
}

void Availability::Tell(const RemoteApi& api, bool available, const std::string& reason,
                        const std::string& message) {
  const Resource& row = ApiServiceRowOfTable();
  const absl::Time now = face_.options.now();
  ServerWrite write(row, {"", api.name}, face_.addresses, now);
  write.set_subresource(row.FindSubresource("status"));
  bool was_available = false;
  const auto change = [&](const Json& old) -> Result<Json> {
    was_available = HasCondition(old, "Available");
    // kube-apiserver words its reasons differently, and the two would take turns writing them.
    if (!available && !was_available && !At(old, {"status", "conditions"}).empty() &&
        HasKubeApiServer(face_.store.view()))
      return old;
    Json object = old;
    SetCondition(object, "Available", available, reason, message, now);
    return object;
  };
  const Result<WritePlan> plan = write.Update(change, face_.store.view());
  if (!plan.ok() || plan->txn.empty()) return;
  if (was_available && !available) face_.metrics->RecordUnavailableApi(api.name, reason);
  // If another one was faster, the next look will tell.
  face_.store.Commit(plan->txn, nullptr);
}

}  // namespace pintle::server::kube
