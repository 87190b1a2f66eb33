// Scheduler: binds pending pods of schedulerName default-scheduler to nodes, highest priority
// first. Decisions are in scheduling.h. It never preempts.
//
// A pod that fits nowhere gets the condition PodScheduled=False (Unschedulable) and an Event, and
// is parked. Parked pods are retried after a change that may help, once the queue is empty, so that
// they cannot keep other pods waiting; and every minute. Before a pod is bound, parked pods of a
// higher priority are offered its node.
#pragma once

#include <map>
#include <set>
#include <string>

#include "client/controllers/framework/controller.h"
#include "client/controllers/scheduler/cluster_state.h"

namespace pintle::client::controllers {

class Scheduler final : public Controller {
 public:
  explicit Scheduler(Context context);

 protected:
  void SyncAsync(const std::string& key, SyncDone done) override;
  void EnqueueAll() override;

 private:
  // Orders pods as they are to be served.
  struct Rank {
    int64_t negated_priority;
    absl::Time created;
    std::string key;

    explicit Rank(const Json& pod);
    bool operator<(const Rank& other) const;
  };
  struct Parked {
    uint64_t tried_at_change = 0;
    absl::Time last_event = absl::InfinitePast();
  };

  void OnPod(const ObjectPtr& before, const ObjectPtr& pod);
  void OnPodGone(const Json& pod);
  void OnClusterChanged();
  void RetryParked();
  const std::string* ParkedPodWithPrecedence(const Json& pod, const std::string& node) const;
  Plan Park(const ObjectPtr& pod, const std::string& message);
  void Bind(const ObjectPtr& pod, const std::string& node, SyncDone done);
  void ResolveBinding(const ObjectPtr& pod, PlanResult failure, SyncDone done);
  bool StillPending(const Json& pod) const;

  Informer& pods_;
  std::map<std::string, Informer*> lookups_;  // by resource name
  // Also holds the pods that are being bound, so that each decision sees the ones before it.
  ClusterState cluster_;
  std::set<std::string> in_doubt_;  // a binding failed, but may have been applied
  std::map<Rank, Parked> parked_;
  uint64_t changes_ = 0;
  Loop::Timer retry_timer_;
  bool retry_due_ = false;
};

}  // namespace pintle::client::controllers
