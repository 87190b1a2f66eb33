#include "client/controllers/scheduler/scheduler.h"

#include <tuple>
#include <utility>

#include "client/controllers/framework/pod_util.h"
#include "client/controllers/framework/taints.h"
#include "client/controllers/scheduler/scheduling.h"

namespace pintle::client::controllers {
namespace {

constexpr absl::Duration kRetryUnschedulable = absl::Minutes(1);
constexpr absl::Duration kRetryAfterChange = absl::Milliseconds(100);
constexpr absl::Duration kMaxBindBackoff = absl::Seconds(10);

// Everything of a node that scheduling looks at; heartbeats leave it as it is.
Json Schedulability(const Json& node) {
  return Json::array({StateTaintKeys(node), At(node, "spec.taints"), At(node, "metadata.labels"),
                      At(node, "status.allocatable"), IsReady(node)});
}

bool IsPending(const Json& pod) {
  const std::string_view scheduler = Str(pod, "spec.schedulerName");
  return Str(pod, "spec.nodeName").empty() && IsActive(pod) &&
         Array(pod, "spec.schedulingGates").empty() &&
         (scheduler.empty() || scheduler == "default-scheduler");
}

ApiRequest BindingRequest(const Json& pod, const std::string& node) {
  ApiRequest request;
  request.method = "POST";
  request.path = ObjectPath(Pods(), Namespace(pod), Name(pod), "binding");
  request.body = {
      {"apiVersion", "v1"},
      {"kind", "Binding"},
      {"metadata", {{"name", Name(pod)}, {"namespace", Namespace(pod)}, {"uid", Uid(pod)}}},
      {"target", {{"apiVersion", "v1"}, {"kind", "Node"}, {"name", node}}}};
  return request;
}

Action MarkUnschedulable(const Json& pod, const std::string& message, absl::Time now) {
  Json condition{{"type", "PodScheduled"},
                 {"status", "False"},
                 {"reason", "Unschedulable"},
                 {"message", message},
                 {"lastProbeTime", nullptr}};
  if (Str(FindCondition(At(pod, "status.conditions"), "PodScheduled"), "status") != "False") {
    condition["lastTransitionTime"] = Rfc3339(now);
  }
  // The resourceVersion keeps the condition off a pod that has been bound meanwhile.
  return {.request = PatchObject(
              Pods(), Namespace(pod), Name(pod), PatchType::kStrategicMerge,
              {{"metadata", {{"resourceVersion", Str(pod, "metadata.resourceVersion")}}},
               {"status", {{"conditions", Json::array({std::move(condition)})}}}},
              "status"),
          .tolerated = {404}};
}

}  // namespace

Scheduler::Rank::Rank(const Json& pod)
    : negated_priority(-Int(pod, "spec.priority")), created(CreationTime(pod)), key(KeyOf(pod)) {}

bool Scheduler::Rank::operator<(const Rank& other) const {
  return std::tie(negated_priority, created, key) <
         std::tie(other.negated_priority, other.created, other.key);
}

Scheduler::Scheduler(Context context)
    : Controller(context, "scheduler", kManyWorkers),
      pods_(context.informers.Of(Pods())),
      cluster_([this](const ResourceType& type, const std::string& key) {
        return lookups_.at(type.resource)->Get(key);
      }) {
  queue().SetPriority([this](const std::string& key) {
    const ObjectPtr pod = pods_.Get(key);
    return pod == nullptr ? 0 : Int(*pod, "spec.priority");
  });
  Read(pods_,
       {.on_add = [this](const ObjectPtr& pod) { OnPod(nullptr, pod); },
        .on_update = [this](const ObjectPtr& before, const ObjectPtr& pod) { OnPod(before, pod); },
        .on_delete = [this](const ObjectPtr& pod) { OnPodGone(*pod); }});
  InformerHandler nodes;
  nodes.on_update = [this](const ObjectPtr& before, const ObjectPtr& node) {
    cluster_.SetNode(node);
    if (before == nullptr || Schedulability(*before) != Schedulability(*node)) OnClusterChanged();
  };
  nodes.on_add = [update = nodes.on_update](const ObjectPtr& node) { update(nullptr, node); };
  nodes.on_delete = [this](const ObjectPtr& node) {
    cluster_.RemoveNode(KeyOf(*node));
    OnClusterChanged();
  };
  Read(context.informers.Of(Nodes()), std::move(nodes));
  for (const ResourceType* type : {&Namespaces(), &PersistentVolumeClaims(), &PersistentVolumes(),
                                   &StorageClasses(), &CsiNodes()}) {
    lookups_[type->resource] =
        &Read(context.informers.Of(*type), Each([this](const ObjectPtr&) { OnClusterChanged(); }));
  }
}

void Scheduler::EnqueueAll() {
  for (const auto& [key, pod] : pods_.objects()) {
    if (IsPending(*pod)) queue().Add(key);
  }
}

void Scheduler::OnPod(const ObjectPtr& before, const ObjectPtr& pod) {
  const std::string key = KeyOf(*pod);
  const std::string node(Str(*pod, "spec.nodeName"));
  if (IsPending(*pod)) {
    // Not for a new status: that is the echo of our own write.
    if (before == nullptr || At(*before, "spec") != At(*pod, "spec") ||
        At(*before, "metadata.labels") != At(*pod, "metadata.labels")) {
      queue().Add(key);
    }
  } else if (node.empty() || IsFinished(*pod)) {
    OnPodGone(*pod);
  } else {
    in_doubt_.erase(key);
    if (before != nullptr && IsPending(*before)) parked_.erase(Rank(*pod));
    if (cluster_.SetPod(pod, node)) OnClusterChanged();
  }
}

void Scheduler::OnPodGone(const Json& pod) {
  in_doubt_.erase(KeyOf(pod));
  parked_.erase(Rank(pod));
  if (cluster_.RemovePod(KeyOf(pod))) OnClusterChanged();
}

void Scheduler::OnClusterChanged() {
  ++changes_;
  if (parked_.empty() || std::exchange(retry_due_, true)) return;
  // The more there are, the less often: retries must not take all of the CPU in a busy cluster.
  const absl::Duration delay = kRetryAfterChange + absl::Milliseconds(parked_.size());
  retry_timer_ = context().loop.After(delay, [this] { RetryParked(); });
}

void Scheduler::RetryParked() {
  if (queued() > 0) {
    retry_timer_ = context().loop.After(kRetryAfterChange, [this] { RetryParked(); });
    return;
  }
  retry_due_ = false;
  for (const auto& [rank, parked] : parked_) {
    if (parked.tried_at_change != changes_) queue().Add(rank.key);
  }
}

const std::string* Scheduler::ParkedPodWithPrecedence(const Json& pod,
                                                      const std::string& node) const {
  for (const auto& [rank, parked] : parked_) {
    if (-rank.negated_priority <= Int(pod, "spec.priority")) break;
    if (parked.tried_at_change == changes_) continue;
    if (FitsOn(*pods_.Get(rank.key), cluster_.node(node), cluster_)) return &rank.key;
  }
  return nullptr;
}

bool Scheduler::StillPending(const Json& pod) const {
  const ObjectPtr cached = pods_.Get(KeyOf(pod));
  return cached != nullptr && Uid(*cached) == Uid(pod) && IsPending(*cached);
}

void Scheduler::SyncAsync(const std::string& key, SyncDone done) {
  const ObjectPtr pod = pods_.Get(key);
  if (pod == nullptr || !IsPending(*pod)) return done({}, absl::InfiniteDuration());
  if (in_doubt_.contains(key))
    return ResolveBinding(pod, {.ok = false, .quiet = true}, std::move(done));
  if (cluster_.NodeOfPod(key) != nullptr) return done({}, absl::InfiniteDuration());
  const Placement placement = PlacePod(*pod, cluster_);
  if (placement.node.empty()) {
    return Run(Park(pod, placement.message), std::move(done));
  }
  if (const std::string* first = ParkedPodWithPrecedence(*pod, placement.node)) {
    queue().Add(*first);
    return done({}, kRetryAfterChange);
  }
  parked_.erase(Rank(*pod));
  Bind(pod, placement.node, std::move(done));
}

Plan Scheduler::Park(const ObjectPtr& pod, const std::string& message) {
  const absl::Time now = context().loop.monotonic_now();
  Parked& parked = parked_[Rank(*pod)];
  parked.tried_at_change = changes_;
  const Json& current = FindCondition(At(*pod, "status.conditions"), "PodScheduled");
  const EventNote note{Pods(), pod, true, "FailedScheduling", message};
  Plan plan;
  plan.requeue_after = kRetryUnschedulable;
  if (Str(current, "reason") != "Unschedulable" || Str(current, "message") != message) {
    plan.actions.push_back(MarkUnschedulable(*pod, message, context().loop.now()));
    plan.actions.back().on_success = note;
    parked.last_event = now;
  } else if (now - parked.last_event >= kRetryUnschedulable) {
    context().events.Record(note);
    parked.last_event = now;
  }
  return plan;
}

void Scheduler::Bind(const ObjectPtr& pod, const std::string& node, SyncDone done) {
  cluster_.SetPod(pod, node);
  OnClusterChanged();  // it may be what a pod's affinity or spread waits for
  context().client.Send(BindingRequest(*pod, node), [this, pod, node, done = std::move(done)](
                                                        const ApiReply& reply) mutable {
    if (reply.ok()) {
      context().events.Record({Pods(), pod, false, "Scheduled",
                               "Successfully assigned " + KeyOf(*pod) + " to " + node});
      return done({}, absl::InfiniteDuration());
    }
    const bool stale = reply.NotFound() || reply.Conflict();
    if (!stale)
      context().events.Record(
          {Pods(), pod, true, "FailedScheduling", "binding rejected: " + reply.message});
    ResolveBinding(pod, {.ok = false, .quiet = stale, .error = reply.message}, std::move(done));
  });
}

// A binding without a good response may still have been applied. The pod keeps its place until the
// server says that it is unbound, or the place could be given out twice.
void Scheduler::ResolveBinding(const ObjectPtr& pod, PlanResult failure, SyncDone done) {
  context().client.Send(GetObject(Pods(), Namespace(*pod), Name(*pod)),
                        [this, pod, failure = std::move(failure),
                         done = std::move(done)](const ApiReply& reply) mutable {
                          if (!StillPending(*pod)) return done({}, absl::InfiniteDuration());
                          const std::string key = KeyOf(*pod);
                          if (!reply.ok()) {
                            in_doubt_.insert(key);
                          } else {
                            in_doubt_.erase(key);
                            const std::string node(Str(reply.body, "spec.nodeName"));
                            if (node.empty() ? cluster_.RemovePod(key) : cluster_.SetPod(pod, node))
                              OnClusterChanged();
                            if (!node.empty()) return done({}, absl::InfiniteDuration());
                          }
                          queue().AddAfter(key, kMaxBindBackoff);
                          done(std::move(failure), absl::InfiniteDuration());
                        });
}

}  // namespace pintle::client::controllers
