#include "client/controllers/framework/controller.h"

#include <algorithm>
#include <utility>

#include "base/log.h"
#include "client/controllers/framework/owned_objects.h"
#include "net/io/guarded_executor.h"

namespace pintle::client::controllers {
namespace {

constexpr std::string_view kActiveWorkers = "controller_runtime_active_workers";
constexpr std::string_view kReconcileErrors = "controller_runtime_reconcile_errors_total";
constexpr std::string_view kReconcilePanics = "controller_runtime_reconcile_panics_total";
constexpr absl::Duration kWatchLag = absl::Seconds(1);
constexpr absl::Duration kMaxWaitForWatches = absl::Seconds(10);  // exceeds an informer's backoff

double& ReconcileCount(Loop& loop, const std::string& label, const char* result) {
  return loop.metrics.Counter("controller_runtime_reconcile_total",
                              label + "," + LoopMetrics::Label("result", result));
}

}  // namespace

// Ends exactly once, whatever the subclass does with its SyncDone.
class Controller::SyncInProgress {
 public:
  static void Run(Controller& controller, const std::string& key) {
    const auto sync = std::make_shared<SyncInProgress>(controller, key);
    // After an exception, it ends with its last request, even if the subclass has kept `done`.
    const std::shared_ptr<KubeClient::Trace> trace(&sync->trace_, [sync](const auto* ended) {
      if (ended->threw) sync->AbortLater();
    });
    controller.context_.client.RunTraced(trace, controller.name_, [&] {
      controller.SyncAsync(key, [sync](PlanResult result, absl::Duration requeue_after) {
        sync->End(std::move(result), requeue_after);
      });
    });
    sync->returned_ = controller.context_.loop.monotonic_now();
  }

  SyncInProgress(Controller& controller, std::string key)
      : controller_(controller),
        open_(controller.alive_),
        key_(std::move(key)),
        start_(controller.context_.loop.monotonic_now()) {}

  ~SyncInProgress() { AbortLater(); }

 private:
  // Through the loop, because the controller's own destruction may be the cause.
  void AbortLater() {
    if (open_.expired()) return;
    trace_.threw = true;
    controller_.context_.loop.executor.Post(
        [controller = &controller_, open = std::exchange(open_, {}), key = key_, trace = trace_] {
          if (open.expired()) return;
          SyncInProgress aborted(*controller, key);
          aborted.trace_ = trace;
          aborted.End({}, {});
        });
  }

  void End(PlanResult result, absl::Duration requeue_after) {
    if (std::exchange(open_, {}).expired()) return;
    if (trace_.threw)
      result = {false, false, "the reconcile threw, or dropped its callback", true,
                result.unknown_create};
    if (trace_.has_unknown_name) result.unknown_create = PlanResult::UnknownCreate::kUnnamed;
    Loop& loop = controller_.context_.loop;
    const absl::Time now = loop.monotonic_now();
    const std::string& label = controller_.metric_label_;
    const char* outcome = !result.ok                                  ? "error"
                          : requeue_after == absl::InfiniteDuration() ? "success"
                                                                      : "requeue_after";
    ++ReconcileCount(loop, label, outcome);
    if (!result.ok) ++loop.metrics.Counter(kReconcileErrors, label);
    if (result.threw) ++loop.metrics.Counter(kReconcilePanics, label);
    loop.metrics.Observe("workqueue_work_duration_seconds", controller_.queue_.metric_labels(),
                         now - start_);
    loop.metrics.Observe("controller_runtime_reconcile_time_seconds", label, now - start_);
    // Only the time on this thread counts, not the wait for responses.
    controller_.Release(key_, result, std::min(returned_, now) - start_);
    controller_.Finished(key_, result, requeue_after);
  }

  Controller& controller_;
  std::weak_ptr<bool> open_;  // until it ends, or the controller does
  const std::string key_;
  const absl::Time start_;
  KubeClient::Trace trace_;
  absl::Time returned_ = absl::InfiniteFuture();
};

Controller::Controller(Context context, std::string name, int workers)
    : context_(context),
      name_(std::move(name)),
      metric_label_(LoopMetrics::Label("controller", name_)),
      workers_(workers),
      queue_(
          context.loop, {}, [this] { Work(); }, [this] { EnqueueAll(); }) {
  queue_.SetMetricLabels(metric_label_ + "," + LoopMetrics::Label("name", name_));
}

Controller::~Controller() {
  context_.loop.metrics.Gauge(kActiveWorkers, metric_label_) = 0;
  context_.loop.metrics.Gauge("workqueue_depth", queue_.metric_labels()) = 0;
}

bool Controller::has_live_caches() const {
  return started_ && (needs_.empty() || std::ranges::any_of(needs_, &Informer::live));
}

Informer& Controller::Read(Informer& informer, InformerHandler handler) {
  needs_.push_back(&informer);
  registrations_.push_back(informer.AddHandler(std::move(handler)));
  return informer;
}

Informer& Controller::ReadPrimary(Informer& informer) {
  primaries_.push_back(&informer);
  return Read(informer, Each([this](const ObjectPtr& object) { queue_.Add(KeyOf(*object)); }));
}

Informer& Controller::ReadOwned(Informer& informer, const ResourceType& owner_type) {
  return Read(informer, Each([this, owner_type](const ObjectPtr& object) {
                if (const std::string key = ControllerKey(owner_type, *object); !key.empty())
                  queue_.Add(key);
              }));
}

void Controller::EnqueueAll() {
  for (const Informer* informer : primaries_) {
    for (const auto& [key, object] : informer->objects()) queue_.Add(key);
  }
}

InformerHandler Controller::Each(std::function<void(const ObjectPtr&)> enqueue) {
  InformerHandler handler;
  handler.on_add = enqueue;
  handler.on_update = [enqueue](const ObjectPtr& old_object, const ObjectPtr& new_object) {
    // The update may repair what made it throw.
    net::InvokeGuarded("an event handler", [&] { enqueue(old_object); });
    enqueue(new_object);
  };
  handler.on_delete = enqueue;
  return handler;
}

void Controller::Start() {
  // A counter that first appears as 1 shows no increase.
  Loop& loop = context_.loop;
  for (const char* result : {"error", "requeue_after", "success"})
    ReconcileCount(loop, metric_label_, result);
  for (const std::string_view name : {kReconcileErrors, kReconcilePanics})
    loop.metrics.Counter(name, metric_label_);
  loop.metrics.Gauge(kActiveWorkers, metric_label_);
  loop.metrics.Gauge("workqueue_depth", queue_.metric_labels());
  loop.metrics.Gauge("controller_runtime_max_concurrent_reconciles", metric_label_) = workers_;
  WaitForCaches(loop.monotonic_now() + kMaxWaitForWatches);
}

// After an outage the Lease can come back before the watches do, and the caches then lack what the
// last leader created. But a watch that always fails must not stop the controller.
void Controller::WaitForCaches(absl::Time patience) {
  if (!std::ranges::all_of(needs_, &Informer::HasSynced) ||
      (std::ranges::any_of(needs_, &Informer::lags) && context_.loop.monotonic_now() < patience)) {
    timer_ =
        context_.loop.After(absl::Milliseconds(50), [this, patience] { WaitForCaches(patience); });
    return;
  }
  started_ = true;
  net::InvokeGuarded(name_, [this] { OnStarted(); });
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
    context_.loop.metrics.Gauge(kActiveWorkers, metric_label_) = ++busy_;
    SyncInProgress::Run(*this, *key);
  }
}

Plan Controller::Sync(const std::string&) { return {}; }

void Controller::SyncAsync(const std::string& key, SyncDone done) {
  Run(Sync(key), std::move(done));
}

void Controller::Run(Plan plan, SyncDone done) {
  const absl::Duration requeue_after = plan.requeue_after;
  RunPlan(context_.client, context_.events, std::move(plan),
          [requeue_after, done = std::move(done)](PlanResult result) mutable {
            done(std::move(result), requeue_after);
          });
}

// Each pod event queues its ReplicaSet and Service, whose syncs look at all their pods. Limiting a
// key to a tenth of the time keeps a large rollout linear in its pods.
void Controller::Release(const std::string& key, const PlanResult& result,
                         absl::Duration sync_time) {
  constexpr absl::Duration kSlowSync = absl::Milliseconds(1);
  constexpr absl::Duration kMaxRest = absl::Seconds(1);
  if (result.unknown_create == PlanResult::UnknownCreate::kUnnamed)
    return ReleaseKeyAfter(key, KubeClientOptions().attempt_timeout, /*needs_watches=*/true);
  if (result.unknown_create == PlanResult::UnknownCreate::kNamed)
    return ReleaseKeyAfter(key, kWatchLag, /*needs_watches=*/false);
  if (sync_time < kSlowSync) return queue_.Done(key);
  ReleaseKeyAfter(key, std::min(9 * sync_time, kMaxRest), /*needs_watches=*/false);
}

void Controller::ReleaseKeyAfter(const std::string& key, absl::Duration delay, bool needs_watches) {
  resting_[key] = context_.loop.After(delay, [this, key, needs_watches] {
    const auto fired = resting_.extract(key);
    if (needs_watches && std::ranges::any_of(needs_, &Informer::lags))
      return ReleaseKeyAfter(key, kWatchLag, true);
    queue_.Done(key);
  });
}

void Controller::Finished(const std::string& key, const PlanResult& result,
                          absl::Duration requeue_after) {
  context_.loop.metrics.Gauge(kActiveWorkers, metric_label_) = --busy_;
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
