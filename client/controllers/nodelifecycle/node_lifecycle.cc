#include "client/controllers/nodelifecycle/node_lifecycle.h"

#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/log.h"
#include "client/controllers/framework/indexes.h"
#include "client/controllers/framework/pod_util.h"

namespace pintle::client::controllers {
namespace {

constexpr absl::Duration kMissingQuarantine = absl::Seconds(40);

}  // namespace

NodeLifecycle::NodeLifecycle(Context context, NodeLifecycleOptions options)
    : Controller(context, "nodelifecycle", kManyWorkers),
      options_(options),
      nodes_(context.informers.Of(Nodes())),
      leases_(context.informers.Of(Leases())),
      pods_(context.informers.Of(Pods())),
      limiter_(options.eviction, options.monitor_grace_period) {
  pods_.AddIndex(kByNode, NodeNameOf);
  InformerHandler nodes = Each([this](const ObjectPtr& node) { queue().Add(KeyOf(*node)); });
  nodes.on_delete = [this](const ObjectPtr& node) {
    signs_.erase(KeyOf(*node));
    taint_times_.erase(KeyOf(*node));
    deadlines_.erase(KeyOf(*node));
    queue().Add(KeyOf(*node));
  };
  Read(nodes_, std::move(nodes));
  Read(leases_, {});
  // A pod that lands on a silent or absent node.
  InformerHandler pods = Each([this](const ObjectPtr& pod) {
    const std::string node(Str(*pod, "spec.nodeName"));
    if (node.empty()) return;
    const ObjectPtr known = nodes_.Get(node);
    if (known == nullptr || !Array(*known, "spec.taints").empty()) queue().Add(node);
  });
  pods.on_delete = nullptr;
  Read(pods_, std::move(pods));
}

void NodeLifecycle::EnqueueAll() {
  for (const auto& [name, node] : nodes_.objects()) queue().Add(name);
}

void NodeLifecycle::OnStarted() { Monitor(); }

void NodeLifecycle::Monitor() {
  const absl::Time now = context().loop.monotonic_now();
  // While we could not see, or did not look, nobody was silent.
  const bool blind =
      !nodes_.live() || !leases_.live() || now - last_monitored_ > options_.monitor_period * 3;
  last_monitored_ = now;
  std::set<std::string> names;
  std::vector<EvictionLimiter::Observation> observed;
  for (const auto& [name, node] : nodes_.objects()) {
    names.insert(name);
    // Who has just come has been heard by that.
    const auto [it, is_new] = signs_.try_emplace(name);
    Sign& sign = it->second;
    std::string heartbeats = HeartbeatsOf(*node);
    if (is_new || blind || sign.heartbeats != heartbeats) sign = {std::move(heartbeats), now};
    if (Silent(*node) || !Array(*node, "spec.taints").empty()) queue().Add(name);
    observed.push_back(
        {node, Silent(*node), blind || now - sign.seen_at > options_.monitor_grace_period / 2});
  }
  LimitEvictions(observed, now);
  for (const auto& [key, pod] : pods_.objects()) {
    const std::string node(Str(*pod, "spec.nodeName"));
    if (!node.empty() && !names.contains(node)) queue().Add(node);
  }
  timer_ = context().loop.After(options_.monitor_period, [this] { Monitor(); });
}

void NodeLifecycle::LimitEvictions(const std::vector<EvictionLimiter::Observation>& nodes,
                                   absl::Time now) {
  const bool was_suspended = limiter_.any_suspended();
  limiter_.Observe(nodes, now, options_.monitor_period);
  if (limiter_.any_suspended() == was_suspended) return;
  if (was_suspended) return base::LogInfo("enough nodes are Ready again; resuming evictions");
  base::LogWarning(
      "most nodes in the cluster or in a zone are not Ready; suspending evictions from them");
}

std::string NodeLifecycle::HeartbeatsOf(const Json& node) const {
  const ObjectPtr lease = leases_.Get(MakeKey(kNodeLeaseNamespace, Name(node)));
  std::string times(lease == nullptr ? "" : Str(*lease, "spec.renewTime"));
  return times.append(
      Str(FindCondition(At(node, "status.conditions"), "Ready"), "lastHeartbeatTime"));
}

// A heartbeat since the last Monitor counts, or a node that has just returned would be marked
// again.
bool NodeLifecycle::Silent(const Json& node) {
  const auto sign = signs_.find(std::string(Name(node)));
  return sign != signs_.end() &&
         context().loop.monotonic_now() - sign->second.seen_at > options_.monitor_grace_period &&
         sign->second.heartbeats == HeartbeatsOf(node);
}

void NodeLifecycle::SyncAsync(const std::string& key, SyncDone done) {
  const ObjectPtr node = nodes_.Get(key);
  if (node == nullptr) return SyncMissingNode(key, std::move(done));
  missing_since_.erase(key);
  Run(SyncNode(node), std::move(done));
}

Plan NodeLifecycle::SyncNode(const ObjectPtr& node) {
  Plan plan;
  plan.independent = true;
  const absl::Time now = context().loop.now();
  if (Silent(*node)) {
    if (std::optional<Json> conditions = ConditionsWhenSilent(*node, now)) {
      Json changed = *node;
      changed["status"]["conditions"] = *std::move(conditions);
      Action action;
      action.request = UpdateSubresource(Nodes(), std::move(changed), "status");
      action.tolerated = {404, 409};
      action.on_success = EventNote{
          Nodes(), node, false, "NodeNotReady",
          absl::StrCat("Node ", std::string(Name(*node)), " status is now: NodeNotReady")};
      plan.actions.push_back(std::move(action));
      return plan;  // taints follow from the conditions, when the cache shows them
    }
  }
  if (std::optional<Json> taints = TaintsFor(*node, limiter_.For(*node), now)) {
    Action action;
    action.request =
        PatchObject(Nodes(), "", Name(*node), PatchType::kStrategicMerge,
                    {{"metadata", {{"resourceVersion", Str(*node, "metadata.resourceVersion")}}},
                     {"spec", {{"taints", *std::move(taints)}}}});
    action.tolerated = {404, 409};
    plan.actions.push_back(std::move(action));
    return plan;
  }
  if (!IsReady(*node)) MarkPodsNotReady(*node, plan);
  EvictPods(node, plan);
  return plan;
}

void NodeLifecycle::MarkPodsNotReady(const Json& node, Plan& plan) {
  const Json& conditions = At(node, "status.conditions");
  if (Str(FindCondition(conditions, "Ready"), "status") != "Unknown") return;
  for (const ObjectPtr& pod : pods_.ByIndex(kByNode, std::string(Name(node)))) {
    if (!IsReady(*pod)) continue;
    Json condition{{"type", "Ready"},
                   {"status", "False"},
                   {"lastTransitionTime", Rfc3339(context().loop.now())}};
    Action action;
    action.request =
        PatchObject(Pods(), Namespace(*pod), Name(*pod), PatchType::kStrategicMerge,
                    {{"status", {{"conditions", Json::array({std::move(condition)})}}}}, "status");
    action.tolerated = {404, 409};
    action.on_success = EventNote{Pods(), pod, true, "NodeNotReady", "Node is not ready"};
    plan.actions.push_back(std::move(action));
  }
}

void NodeLifecycle::EvictPods(const ObjectPtr& node, Plan& plan) {
  const absl::Time now = context().loop.now();
  TaintTimes& times = taint_times_[KeyOf(*node)];
  times = NoExecuteTimes(*node, times, now);
  if (times.empty()) deadlines_.erase(KeyOf(*node));
  // Without a watch the taint may be long gone. Monitor brings the node back.
  if (times.empty() || !nodes_.live()) return;
  const absl::Time monotonic_now = context().loop.monotonic_now();
  auto& deadlines = deadlines_[KeyOf(*node)];
  const auto known = std::exchange(deadlines, {});
  for (const ObjectPtr& pod : pods_.ByIndex(kByNode, std::string(Name(*node)))) {
    if (Deleting(*pod)) continue;
    const absl::Time when = EvictionTime(*pod, *node, times, options_.pod_eviction_timeout);
    if (when == absl::InfiniteFuture()) continue;
    deadlines[when] = known.contains(when) ? known.at(when) : monotonic_now + (when - now);
    if (deadlines[when] > monotonic_now) {
      plan.RequeueAfter(deadlines[when] - monotonic_now);
      continue;
    }
    Action action;
    action.request =
        DeleteObject(Pods(), Namespace(*pod), Name(*pod), {.uid = std::string(Uid(*pod))});
    action.tolerated = {404, 409};
    action.on_success = EventNote{Pods(), pod, false, "TaintManagerEviction",
                                  absl::StrCat("Marking for deletion Pod ", KeyOf(*pod))};
    plan.actions.push_back(std::move(action));
  }
}

void NodeLifecycle::SyncMissingNode(const std::string& name, SyncDone done) {
  if (pods_.ByIndex(kByNode, name).empty()) {
    missing_since_.erase(name);
    return done({}, absl::InfiniteDuration());
  }
  const absl::Time now = context().loop.monotonic_now();
  const auto [since, fresh] = missing_since_.emplace(name, now);
  if (const absl::Duration left = since->second + kMissingQuarantine - now;
      left > absl::ZeroDuration()) {
    return done({}, left);
  }
  context().client.Send(
      GetObject(Nodes(), "", name), [this, name, done = std::move(done)](ApiReply reply) mutable {
        if (!reply.NotFound()) {
          missing_since_.erase(name);
          return done({reply.ok(), false, reply.message}, absl::InfiniteDuration());
        }
        Run(RemovePodsOf(name), std::move(done));
      });
}

Plan NodeLifecycle::RemovePodsOf(const std::string& name) {
  Plan plan;
  plan.independent = true;
  for (const ObjectPtr& pod : pods_.ByIndex(kByNode, name)) {
    Action action;
    action.request = DeleteObject(Pods(), Namespace(*pod), Name(*pod),
                                  {.grace_period_seconds = 0, .uid = std::string(Uid(*pod))});
    action.tolerated = {404, 409};
    plan.actions.push_back(std::move(action));
  }
  return plan;
}

}  // namespace pintle::client::controllers
