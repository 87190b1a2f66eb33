// Controller: a work queue of keys, a few workers, and a Sync that each controller gives.
//
// Sync looks at the caches and returns a Plan; the base carries it out and brings the key back:
// rate-limited after a failure, after plan.requeue_after if that is given. A key is never worked on
// twice at the same time. Work starts when every informer the controller reads has synced. Thread:
// the Loop's. Owner: ControllerSet, which drops the client (and so all answers under way) before
// controllers.
//
// An exception in Sync, SyncAsync or the callback of one of their requests fails the reconcile, as
// does destroying `done` without a call. So let a timer that continues a reconcile own `done`.
//
// After a create with an unknown outcome, the key waits until the caches can show the object. With
// generateName, that is the server's timeout, and then until all watches are open. With a name it
// is one second, because a second create of that name cannot make a second object.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "client/controllers/framework/plan.h"
#include "client/informer_set.h"
#include "client/work_queue.h"

namespace pintle::client::controllers {

struct Context {
  Loop& loop;
  KubeClient& client;
  EventRecorder& events;
  InformerSet& informers;
};

class Controller {
 public:
  // A worker is a key in progress, not a thread. With this many, keys that are large or stuck
  // behind a slow webhook do not keep the others waiting.
  static constexpr int kManyWorkers = 64;

  Controller(Context context, std::string name, int workers);
  virtual ~Controller();
  Controller(const Controller&) = delete;
  Controller& operator=(const Controller&) = delete;

  void Start();
  const std::string& name() const { return name_; }
  size_t queued() const { return queue_.size(); }
  bool has_live_caches() const;  // all have synced, and not all watches are down

 protected:
  virtual Plan Sync(const std::string& key);
  // For controllers that must ask the server before they can decide; `done` exactly once. The
  // default runs Sync's plan.
  using SyncDone = absl::AnyInvocable<void(PlanResult, absl::Duration requeue_after)>;
  virtual void SyncAsync(const std::string& key, SyncDone done);
  virtual void EnqueueAll();  // after an overflow; by default, the objects of ReadPrimary
  virtual void OnStarted() {}
  // Ends a SyncAsync with a plan.
  void Run(Plan plan, SyncDone done);

  // Reads an informer: work waits for it, and the handler lives as long as the controller.
  Informer& Read(Informer& informer, InformerHandler handler);
  // Reads the objects that are reconciled: a change queues the object's key.
  Informer& ReadPrimary(Informer& informer);
  // Reads objects that they own: a change queues the key of the object's controller of that type.
  Informer& ReadOwned(Informer& informer, const ResourceType& owner_type);
  // A handler that calls `enqueue` for each object that came, changed or went.
  static InformerHandler Each(std::function<void(const ObjectPtr&)> enqueue);

  WorkQueue& queue() { return queue_; }
  Context& context() { return context_; }
  bool started() const { return started_; }

 private:
  class SyncInProgress;

  void WaitForCaches(absl::Time patience);
  void Work();
  void WorkLater();
  void Finished(const std::string& key, const PlanResult& result, absl::Duration requeue_after);
  void Release(const std::string& key, const PlanResult& result, absl::Duration sync_time);
  void ReleaseKeyAfter(const std::string& key, absl::Duration delay, bool needs_watches);

  Context context_;
  const std::string name_;
  const std::string metric_label_;
  const int workers_;
  int busy_ = 0;
  bool started_ = false;
  bool work_posted_ = false;
  WorkQueue queue_;
  std::vector<Informer*> needs_;
  std::vector<Informer*> primaries_;
  std::vector<std::unique_ptr<Informer::Registration>> registrations_;
  Loop::Timer timer_;
  std::map<std::string, Loop::Timer> resting_;  // keys that the queue still counts as in progress
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace pintle::client::controllers
