#include "server/kube/controlplane/bootstrap.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/log.h"
#include "server/kube/allocator/service_ranges.h"
#include "server/kube/controlplane/authentication_objects.h"
#include "server/kube/controlplane/default_objects.h"
#include "server/kube/controlplane/face_addresses.h"
#include "server/kube/meta/member_error.h"
#include "server/kube/meta/object_meta.h"
#include "server/kube/registry/server_write.h"

namespace pintle::server::kube {
namespace {

constexpr int kMostRounds = 8;  // three are enough unless others write the same at the same time
constexpr int kMaxLabelsPerRound = 200;

struct FirstObject {
  const Resource* row;
  std::string name_space;
  Json object;
};

Json SystemClass(const char* name, int64_t value, const char* description) {
  return {{"metadata", {{"name", name}}}, {"value", value}, {"description", description}};
}

// Without a selector: where it leads is written by the façades themselves.
Json KubernetesService(const FaceContext& face, const StoreView& view) {
  const ApiPort port = ApiPortOf(face.options);
  return {{"metadata",
           {{"name", "kubernetes"},
            {"namespace", "default"},
            {"labels", {{"component", "apiserver"}, {"provider", "kubernetes"}}}}},
          {"spec",
           {{"type", "ClusterIP"},
            {"clusterIP", face.addresses.FirstIp(view)},
            {"ipFamilyPolicy", "SingleStack"},
            {"ports", Json::array({{{"name", port.name},
                                    {"protocol", "TCP"},
                                    {"port", port.of_service},
                                    {"targetPort", port.number}}})}}}};
}

std::vector<FirstObject> FirstObjects(const FaceContext& face, const PublishedCas& cas,
                                      const StoreView& view) {
  const Resource* namespaces = FindResource("", "v1", "namespaces");
  const Resource* classes = FindResource("scheduling.k8s.io", "v1", "priorityclasses");
  std::vector<FirstObject> objects;
  for (const char* name : {"default", "kube-system", "kube-public", "kube-node-lease"})
    objects.push_back({namespaces, "", {{"metadata", {{"name", name}}}}});
  objects.push_back(
      {classes, "",
       SystemClass("system-cluster-critical", 2'000'000'000,
                   "For pods that are critical to the cluster but can move to another node.")});
  objects.push_back(
      {classes, "",
       SystemClass("system-node-critical", 2'000'001'000,
                   "For pods that are critical to their node; the highest priority.")});
  objects.push_back({FindResource("", "v1", "services"), "default", KubernetesService(face, view)});
  for (Json& map : AuthenticationConfigMaps(face, cas))
    objects.push_back({FindResource("", "v1", "configmaps"), "kube-system", std::move(map)});
  for (FirstObject& each : objects) {
    each.object["kind"] = each.row->kind;
    each.object["apiVersion"] = each.row->group_version();
    each.row->set_defaults(each.object);
  }
  return objects;
}

// Creates what is absent. What cannot be made is left out: its namespace comes first, or somebody
// else has its address.
std::vector<StoreTxn> PlanMissing(const FaceContext& face, const PublishedCas& cas,
                                  const StoreView& view) {
  std::vector<StoreTxn> txns;
  for (FirstObject& each : FirstObjects(face, cas, view)) {
    const ObjectKey key{each.name_space, Name(each.object)};
    const Result<StoredPair> there = ReadPair(view, StorageKey(*each.row, key));
    if (!there.ok() || *there) continue;
    const ServerWrite write(*each.row, key, face.addresses, face.options.now());
    Result<WritePlan> plan = write.Create(std::move(each.object), view);
    if (plan.ok()) txns.push_back(std::move(plan->txn));
  }
  return txns;
}

StoreTxn Joined(std::vector<StoreTxn> txns) {
  StoreTxn joined;
  for (StoreTxn& txn : txns) joined.Add(std::move(txn));
  return AsDefaultObjects(std::move(joined));
}

// Each on its own, so that a client that keeps writing one object cannot hold up the others.
StoreTxn CommitAllButLast(Store& store, std::vector<StoreTxn> txns) {
  for (size_t i = 0; i + 1 < txns.size(); ++i) store.Commit(AsDefaultObjects(txns[i]), nullptr);
  return AsDefaultObjects(std::move(txns.back()));
}

// The operator needs a ready member to delete objects from a full store, and a later round writes
// what is missing. A cluster that has never had its first namespace is of no use, though.
Result<Done> OutcomeOfFailedWrite(const absl::Status& status, const StoreView& view) {
  StatusError error = FromMember(status, true);
  const Result<StoredPair> first = ReadPair(
      view.WithMissingKeys(), StorageKey(*FindResource("", "v1", "namespaces"), {"", "default"}));
  if (error.reason == "InsufficientStorage" && first.ok() && *first) return Done{};
  return error;
}

}  // namespace

void Bootstrap::Ensure(net::Executor& executor, Finished next) {
  Make(executor, kMostRounds, [this, next = std::move(next)](Result<Done> made) mutable {
    if (made.ok()) done_.store(true, std::memory_order_release);
    next(std::move(made));
  });
}

void Bootstrap::Run(const RoundPtr& round) {
  const StoreView view = face_.store.view();
  WarnOfOtherServiceRange(view);
  LabelUsedTokens(round, view);
  // The plan lacks a rotation's record until Make has generated the key for it.
  if (!is_published() || !Plan(view, cas()).empty() ||
      face_.tokens->keys().LacksRecordOfRotation(view))
    Make(round->executor, kMostRounds, [round](const Result<Done>&) {});
}

void Bootstrap::Publish(PublishedCas cas) {
  const base::MutexLock lock(mutex_);
  cas_ = std::make_shared<const PublishedCas>(std::move(cas));
}

Bootstrap::CasPtr Bootstrap::cas() {
  const base::MutexLock lock(mutex_);
  return cas_;
}

bool Bootstrap::is_published() {
  const base::MutexLock lock(mutex_);
  return published_ == cas_;
}

// A Secret that is left out, or whose write fails, comes again with its token's next use.
void Bootstrap::LabelUsedTokens(const RoundPtr& round, const StoreView& view) {
  int left = kMaxLabelsPerRound;
  for (const std::string& key : face_.tokens->TakeUsedSecrets()) {
    if (left-- == 0) return;
    CommitIn(round, face_.store, PlanLastUsed(face_, key, view));
  }
}

void Bootstrap::WarnOfOtherServiceRange(const StoreView& view) {
  if (!is_published() || std::exchange(compared_ranges_, true)) return;
  const Result<ServiceRanges> stored = ServiceRanges::Read(view, face_.addresses.ranges);
  if (!stored.ok() || stored->defaults == face_.addresses.ranges) return;
  base::LogWarning(
      "--service-cluster-ip-range={} is ignored: the ServiceCIDR kubernetes has other ranges, and "
      "can only be widened",
      face_.options.service_cluster_ip_range);
}

std::vector<StoreTxn> Bootstrap::Plan(const StoreView& view, const CasPtr& cas) {
  std::vector<StoreTxn> txns = PlanMissing(face_, *cas, view);
  txns.push_back(PlanDefaultServiceCidr(
      view, face_.addresses.ranges, face_.options.service_range_is_explicit, face_.options.now()));
  if (!is_published()) txns.push_back(PlanChangedCas(face_, *cas, view));
  txns.push_back(compactor_.PlanMarker(view));
  Result<WritePlan> record = face_.tokens->keys().PlanRecordOfRotation(view, face_.options.now());
  if (record.ok()) txns.push_back(std::move(record->txn));
  for (StoreTxn& txn : flow_.Plan(view)) txns.push_back(std::move(txn));
  if (face_.authorizer != nullptr) txns.push_back(policy_.Plan(view));
  std::erase_if(txns, [](const StoreTxn& txn) { return txn.empty(); });
  return txns;
}

void Bootstrap::Make(net::Executor& executor, int rounds, Finished next) {
  face_.store.Read(ResumeOn(
      executor, [this, &executor, rounds, next = std::move(next)](const auto& view) mutable {
        if (!view.ok()) return next(FromMember(view.status(), false));
        PlanAndCommit(*view, executor, rounds, std::move(next));
      }));
}

// The executor also serves connections, which must not wait while an RSA key is generated.
void Bootstrap::MakeWithFirstKey(net::Executor& executor, int rounds, Finished next) {
  auto resume = ResumeOn(executor, [this, &executor, rounds, next = std::move(next)](Done) mutable {
    Make(executor, rounds, std::move(next));
  });
  net::Executor* const worker = face_.NextWorker(/*is_for_heavy_user=*/false);
  (worker != nullptr ? *worker : executor).Post([this, resume = std::move(resume)]() mutable {
    face_.tokens->keys().GenerateFirstKey();
    resume(Done{});
  });
}

void Bootstrap::PlanAndCommit(const StoreView& view, net::Executor& executor, int rounds,
                              Finished next) {
  if (face_.store.IsForeign()) return next(ServiceUnavailable(kForeignStoreMessage));
  if (face_.store.LeavesUpkeep(view)) return next(Done{});
  if (TokenKeys& keys = face_.tokens->keys();
      !keys.has_first_key() && keys.LacksRecordOfRotation(view))
    return MakeWithFirstKey(executor, rounds, std::move(next));
  const CasPtr planned = cas();
  const bool can_compare = CanReadPublishedCas(view);
  std::vector<StoreTxn> txns = Plan(view, planned);
  if (txns.empty() && can_compare) {
    const base::MutexLock lock(mutex_);
    published_ = planned;
  }
  if (txns.empty() || rounds == 0) return next(Done{});
  const bool contended = rounds <= kMostRounds / 2;
  face_.store.Commit(
      contended ? CommitAllButLast(face_.store, std::move(txns)) : Joined(std::move(txns)),
      ResumeOn(executor,
               [this, &executor, rounds, next = std::move(next)](const auto& outcome) mutable {
                 if (!outcome.ok())
                   return next(OutcomeOfFailedWrite(outcome.status(), face_.store.view()));
                 Make(executor, rounds - 1, std::move(next));
               }));
}

}  // namespace pintle::server::kube
