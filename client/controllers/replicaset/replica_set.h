// ReplicaSetController: ReplicaSets → pods. Decisions are in replica_set_reconcile.h; this reads
// and writes.
//
// Pods are created under names chosen here. If a create's outcome is unknown and its pod does not
// appear, the next pod takes that name, so at most one of the two exists. Expectations keep a stale
// cache from creating or deleting again.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "client/controllers/framework/controller.h"
#include "client/controllers/framework/expectations.h"
#include "client/controllers/replicaset/replica_set_reconcile.h"

namespace pintle::client::controllers {

class ReplicaSetController final : public Controller {
 public:
  explicit ReplicaSetController(Context context);

 protected:
  void SyncAsync(const std::string& key, SyncDone done) override;

 private:
  void EnqueueOwnersOf(const ObjectPtr& pod);
  void OnPodAdded(const ObjectPtr& pod);
  void OnPodUpdated(const ObjectPtr& old_pod, const ObjectPtr& pod);
  void OnPodDeleted(const ObjectPtr& pod);
  Plan ManagePods(const std::string& key, const ReplicaSetView& view);
  Action CreatePod(const std::string& key, const ObjectPtr& set);
  Action DeletePod(const std::string& key, const ObjectPtr& set, const ObjectPtr& pod);
  void WriteStatus(const ReplicaSetView& view, PlanResult managed,
                   const std::string& failure_reason, SyncDone done);
  std::map<std::string, int64_t> RelatedByNode(const Json& set);

  Informer& sets_;
  Informer& pods_;
  Expectations expectations_;
  std::map<std::string, std::set<std::string>> unknown_pods_;  // their keys, by the set's uid
};

}  // namespace pintle::client::controllers
