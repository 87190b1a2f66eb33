#include "client/controllers/framework/controller.h"

#include <algorithm>
#include <utility>

#include "base/log.h"

namespace pintle::client::controllers {

Controller::Controller(Context context, std::string name, int workers)
    : context_(context),
      name_(std::move(name)),
      workers_(workers),
      queue_(
          context.loop, {}, [this] { Work(); }, [this] { EnqueueAll(); }) {}

Controller::~Controller() = default;

Informer& Controller::Read(Informer& informer, InformerHandler handler) {
  needs_.push_back(&informer);
  registrations_.push_back(informer.AddHandler(std::move(handler)));
  return informer;
}

InformerHandler Controller::Each(std::function<void(const ObjectPtr&)> enqueue) {
  InformerHandler handler;
  handler.on_add = enqueue;
  handler.on_update = [enqueue](const ObjectPtr& old_object, const ObjectPtr& new_object) {
    enqueue(old_object);
    enqueue(new_object);
  };
  handler.on_delete = enqueue;
  return handler;
}

void Controller::Start() { WaitForCaches(); }

void Controller::WaitForCaches() {
  const bool synced = std::all_of(needs_.begin(), needs_.end(),
                                  [](const Informer* informer) { return informer->HasSynced(); });
  if (!synced) {
    timer_ = context_.loop.After(absl::Milliseconds(50), [this] { WaitForCaches(); });
    return;
  }
  started_ = true;
  OnStarted();
  Work();
}

void Controller::Work() {
  // Keys that finish at once must not starve the other controllers. Nor must slow ones delay the
  // Lease.
  constexpr int kMaxKeysPerCall = 256;
  const absl::Time until = context_.loop.monotonic_now() + absl::Milliseconds(10);
  for (int keys = 0; started_ && busy_ < workers_; ++keys) {
    if (keys == kMaxKeysPerCall || context_.loop.monotonic_now() > until) return WorkLater();
    std::optional<std::string> key = queue_.Get();
    if (!key) return;
    ++busy_;
    // Only the time on this thread counts, not the wait for responses.
    const absl::Time start = context_.loop.monotonic_now();
    const auto returned = std::make_shared<absl::Time>(absl::InfiniteFuture());
    SyncAsync(*key,
              [this, key = *key, start, returned](PlanResult result, absl::Duration requeue_after) {
                Release(key, std::min(*returned, context_.loop.monotonic_now()) - start);
                Finished(key, result, requeue_after);
              });
    *returned = context_.loop.monotonic_now();
  }
}

Plan Controller::Sync(const std::string&) { return {}; }

void Controller::SyncAsync(const std::string& key, SyncDone done) {
  Plan plan = Sync(key);
  const absl::Duration requeue_after = plan.requeue_after;
  RunPlan(context_.client, context_.events, std::move(plan),
          [requeue_after, done = std::move(done)](PlanResult result) mutable {
            done(std::move(result), requeue_after);
          });
}

// Each pod event queues its ReplicaSet and Service, whose syncs look at all their pods. Limiting a
// key to a tenth of the time keeps a large rollout linear in its pods.
void Controller::Release(const std::string& key, absl::Duration sync_time) {
  constexpr absl::Duration kSlowSync = absl::Milliseconds(1);
  constexpr absl::Duration kMaxRest = absl::Seconds(1);
  if (sync_time < kSlowSync) return queue_.Done(key);
  resting_[key] = context_.loop.After(std::min(9 * sync_time, kMaxRest), [this, key] {
    queue_.Done(key);
    resting_.erase(std::string(key));  // destroys this callback
  });
}

void Controller::Finished(const std::string& key, const PlanResult& result,
                          absl::Duration requeue_after) {
  --busy_;
  if (!result.ok) {
    if (!result.quiet) base::LogWarning("{}: {}: {}", name_, key, result.error);
    queue_.AddRateLimited(key);
  } else {
    queue_.Forget(key);
    if (requeue_after != absl::InfiniteDuration()) queue_.AddAfter(key, requeue_after);
  }
  WorkLater();
}

// Through the loop, so that many keys with nothing to do cannot nest.
void Controller::WorkLater() {
  if (work_posted_ || queue_.size() == 0) return;
  work_posted_ = true;
  std::weak_ptr<bool> alive = alive_;
  context_.loop.executor.Post([this, alive] {
    if (alive.expired()) return;
    work_posted_ = false;
    Work();
  });
}

}  // namespace pintle::client::controllers
