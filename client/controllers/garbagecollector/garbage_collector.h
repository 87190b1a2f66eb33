// GarbageCollector: deletes what belongs to owners that are gone, and carries out foreground and
// orphan deletion.
//
// Caches of different resources are never of the same moment. So a dependent is deleted only after
// a live GET of its owners, and on the condition that its ownerReferences are unchanged; and an
// owner's finalizer goes only after a fresh discovery, with all caches current. Decisions are in
// garbage_reconcile.h, the caches in resource_monitors.h.
#pragma once

#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "client/controllers/framework/controller.h"
#include "client/controllers/garbagecollector/recent_uids.h"
#include "client/controllers/garbagecollector/resource_monitors.h"

namespace pintle::client::controllers {

class GarbageCollector final : public Controller {
 public:
  explicit GarbageCollector(Context context);

 protected:
  // Keys: "<resource id> <namespace/name>".
  void SyncAsync(const std::string& key, SyncDone done) override;
  void EnqueueAll() override;
  void OnStarted() override;

 private:
  struct Job;

  void OnObject(const ResourceType& type, const ObjectPtr& before, const ObjectPtr& after);
  void Examine(const Dependent& item);
  bool EnqueueDependents(const Dependent& owner);  // returns whether there are any
  void EnqueueWaitingOwners(const Json& object);
  std::optional<Dependent> Lookup(const std::string& key) const;
  int64_t PriorityOf(const std::string& key) const;

  void Finalize(const Dependent& item, SyncDone done);
  bool MayRelease(const Dependent& owner) const;
  // UIDs of the direct and indirect owners whose foreground deletion waits for `object`.
  std::set<std::string_view> OwnersBlockedBy(const Json& object) const;

  void NextOwner(const std::shared_ptr<Job>& job);
  void FetchOwner(const std::shared_ptr<Job>& job, const ResourceType& type);
  OwnerState StateOfMissingOwner(const Json& reference, const Json& dependent) const;

  ResourceMonitors monitors_;
  RecentUids deleted_;   // owners seen to go: a GET cannot tell once their CRD is gone too
  RecentUids orphaned_;  // owners, with their deletionTimestamp: a dependent may show up late
  RecentUids large_;     // owners of so many objects that other cascades go first
};

}  // namespace pintle::client::controllers
