#include "server/undo/apply/object_schedule.h"

#include <algorithm>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "base/check.h"
#include "object/dotted_path.h"
#include "object/text.h"
#include "server/undo/apply/backends.h"
#include "server/undo/apply/failure_report.h"
#include "server/undo/apply/object_check.h"
#include "server/undo/apply/object_task.h"
#include "server/undo/apply/schedule_pass.h"
#include "server/undo/plan/object_rules.h"

namespace pintle::server::undo {
namespace {

// How long later stages wait for an object that may yet succeed, as after its CRD was created.
constexpr absl::Duration kMaxWaitForEarlierStage = absl::Seconds(10);
// Admission and authorization read caches. For this long after the last write, a denial may come
// from one that lacks it.
constexpr absl::Duration kMaxCacheDelay = absl::Seconds(5);
// kube-apiserver loads new admission policies once a second.
constexpr absl::Duration kAdmissionDelay = absl::Milliseconds(1500);
// Waits are announced after a batch, so a larger one would keep the operator in the dark.
constexpr size_t kMaxBatchSize = 500;

TaskState StateAfter(const absl::Status& result) {
  if (result.ok()) return TaskState::kDone;
  if (absl::IsFailedPrecondition(result)) return TaskState::kBlocked;
  if (absl::IsUnavailable(result)) return TaskState::kUnavailable;
  return IsDenial(result) ? TaskState::kDenied : TaskState::kFailed;
}

// The batch at the front of `tasks`. A late webhook may reject the next one, so each is alone.
std::span<ObjectTask> FirstBatchOf(std::span<ObjectTask> tasks) {
  const PlannedObject& first = *tasks.front().planned;
  const size_t limit = IsLate(first) && first.stage != UndoStage::kDeletion
                           ? 1
                           : std::min(tasks.size(), kMaxBatchSize);
  size_t size = 1;
  while (size < limit && tasks[size].planned->stage == first.stage &&
         tasks[size].planned->depth == first.depth)
    ++size;
  return tasks.first(size);
}

class ObjectSchedule {
 public:
  ObjectSchedule(ObjectPlan& plan, const WriteDependencies& deps)
      : plan_(plan), deps_(deps), writer_(plan, deps) {
    for (PlannedObject& planned : plan.objects) {
      if (planned.action == UndoAction::kFail) {
        planned.result = absl::AbortedError(planned.note);
        tasks_.push_back({&planned, TaskState::kFailed});
      } else if (planned.needs_write() || planned.should_exist()) {
        tasks_.push_back({&planned, planned.needs_write() ? TaskState::kReady : TaskState::kDone});
      }
    }
    PINTLE_CHECK(std::ranges::is_sorted(tasks_, {},
                                        [](const ObjectTask& each) { return each.planned->stage; }),
                 "the plan is in the order of its stages");
  }

  absl::Status Run(absl::Duration timeout) {
    const absl::Time start = deps_.clock.Now();
    while (!deps_.console.IsInterrupted()) {
      const absl::Duration idle = deps_.clock.Now() - std::max(start, last_write_);
      const bool is_last = idle >= timeout;
      if (RunPass(is_last) || deps_.console.IsInterrupted()) continue;
      const auto may_succeed = [this](const ObjectTask& each) { return MaySucceed(each); };
      if (!is_last && std::ranges::any_of(tasks_, may_succeed)) {
        deps_.clock.Sleep(std::clamp(idle / 2, absl::Milliseconds(100), absl::Seconds(1)));
      } else if (!VerifyAndRequeue()) {
        return ReportFailures(Failed(), plan_, deps_.api);
      }
    }
    return absl::AbortedError("interrupted");
  }

 private:
  // Waiting may help it. A blocked task is not worth waiting for itself, only what blocks it is.
  bool MaySucceed(const ObjectTask& task) const {
    if (task.state == TaskState::kDenied) return task.tried_at < last_write_ + kMaxCacheDelay;
    return task.state == TaskState::kReady || task.state == TaskState::kDeferred ||
           task.state == TaskState::kUnavailable;
  }

  // True: some object has advanced, so another pass is due at once.
  bool RunPass(bool is_last) {
    SchedulePass pass(plan_, is_last);
    for (std::span<ObjectTask> rest = tasks_; !rest.empty() && !deps_.console.IsInterrupted();) {
      const std::span<ObjectTask> batch = FirstBatchOf(rest);
      RunBatch(batch, pass);
      rest = rest.subspan(batch.size());
    }
    return pass.has_advanced();
  }

  void RunBatch(std::span<ObjectTask> batch, SchedulePass& pass) {
    std::vector<UndoAction> actions_before;
    std::vector<ObjectTask*> due;
    for (ObjectTask& task : batch) {
      actions_before.push_back(task.planned->action);
      if (!MaySucceed(task) && task.state != TaskState::kBlocked) continue;
      if (pass.ShouldDefer(*task.planned)) {
        task.state = TaskState::kDeferred;
      } else if (absl::Status ready = CheckPrerequisites(*task.planned, pass); !ready.ok()) {
        NoteResult(task, std::move(ready));
      } else {
        due.push_back(&task);
      }
    }
    ForEachInParallel(deps_.api, due.size(), [&](size_t i) {
      if (!deps_.console.IsInterrupted()) NoteResult(*due[i], writer_.Advance(*due[i]->planned));
      return absl::OkStatus();
    }).IgnoreError();
    for (size_t i = 0; i < batch.size(); ++i) {
      if (batch[i].planned->action != actions_before[i]) NoteWrite(batch[i]);
    }
    for (size_t i = 0; i < batch.size(); ++i) {
      ObjectTask& task = batch[i];
      if (task.state == TaskState::kUnavailable && !task.is_wait_announced) BeginWait(task);
      pass.Add(*task.planned, {.has_advanced = task.planned->action != actions_before[i],
                               .may_succeed = MaySucceed(task),
                               .is_denied = IsDenial(task.planned->result),
                               .is_awaited = IsAwaited(task)});
    }
  }

  absl::Status CheckPrerequisites(const PlannedObject& planned, const SchedulePass& pass) const {
    absl::Status ready = pass.CheckPrerequisites(planned);
    if (!ready.ok() || !IsLate(planned) || planned.action != UndoAction::kCreate) return ready;
    return CheckBackendHasReturned(planned.past.Unpack(), plan_, deps_.api);
  }

  // It runs on the thread that has written the object, and touches only that task.
  void NoteResult(ObjectTask& task, absl::Status result) const {
    PlannedObject& planned = *task.planned;
    task.state = StateAfter(result);
    task.tried_at = deps_.clock.Now();
    planned.result = std::move(result);
    planned.live = OutlineOf(planned.live);  // whole objects would take too much memory
    PINTLE_CHECK((task.state == TaskState::kDone) != planned.needs_write(),
                 "a task is done exactly when its object needs no write");
  }

  void NoteWrite(ObjectTask& task) {
    last_write_ = task.awaited_until = deps_.clock.Now();
    if (task.planned->stage == UndoStage::kAdmission) task.awaited_until += kAdmissionDelay;
    if (IsKind(task.planned->outline(), "ResourceQuota"))
      task.awaited_until += kMaxWaitForEarlierStage;
  }

  void BeginWait(ObjectTask& task) const {
    const PlannedObject& planned = *task.planned;
    task.is_wait_announced = true;
    deps_.console.ShowProgress(StrCat("Waiting for ", plan_.Label(planned.outline()), ": ",
                                      std::string(planned.result.message())));
    // A namespace, a CRD or a volume matters only to its own objects, which check for it.
    if (planned.action == UndoAction::kCreate &&
        !IsAnyKind(planned.outline(),
                   {"Namespace", "CustomResourceDefinition", "PersistentVolume"}))
      task.awaited_until = deps_.clock.Now() + kMaxWaitForEarlierStage;
  }

  bool IsAwaited(ObjectTask& task) const {
    if (deps_.clock.Now() >= task.awaited_until) return false;
    const PlannedObject& planned = *task.planned;
    if (planned.action == UndoAction::kCreate) return absl::IsUnavailable(planned.result);
    if (!IsKind(planned.outline(), "ResourceQuota")) return true;
    // kube-apiserver enforces a quota only once its controller has counted it.
    const nlohmann::json quota =
        deps_.api.Get(ReferenceTo(planned.outline())).value_or(nlohmann::json());
    if (quota.is_null() || At(quota, "status.hard") != At(quota, "spec.hard")) return true;
    task.awaited_until = absl::InfinitePast();
    return false;
  }

  // Checks that the objects that need no write exist, and will stay. The garbage collector may have
  // deleted a dependent after the plan found it, and before its owner was back. True: it has found
  // such a one, which is new work.
  bool VerifyAndRequeue() {
    std::vector<const PlannedObject*> kept;
    for (const ObjectTask& task : tasks_) {
      if (task.planned->action == UndoAction::kKeep) kept.push_back(task.planned);
    }
    ObjectCheck check(deps_.api);
    check.ReadAhead(kept);
    bool has_requeued = false;
    for (ObjectTask& task : tasks_) {
      PlannedObject& planned = *task.planned;
      if (planned.action != UndoAction::kKeep) continue;
      planned.result = check.Verify(planned);
      if (!absl::IsNotFound(planned.result) || task.is_requeued || !HasRestoredOwner(planned))
        continue;
      planned.action = UndoAction::kAdopt;
      planned.result = absl::OkStatus();
      task = {.planned = &planned, .is_requeued = true};
      has_requeued = true;
    }
    return has_requeued;
  }

  // A run that has written nothing was not confirmed by the operator, so it must not begin to.
  bool HasRestoredOwner(const PlannedObject& planned) const {
    const auto is_replaced = [this](const nlohmann::json& reference) {
      const PlannedObject* const owner = plan_.OwnerOf(reference);
      return owner != nullptr && owner->is_replaced();
    };
    return last_write_ != absl::InfinitePast() &&
           std::ranges::any_of(Array(planned.outline(), "metadata.ownerReferences"), is_replaced);
  }

  std::vector<const PlannedObject*> Failed() const {
    std::vector<const PlannedObject*> failed;
    for (const ObjectTask& task : tasks_) {
      PINTLE_CHECK(task.state == TaskState::kDone || !task.planned->result.ok(),
                   "an object that is given up has an error");
      if (!task.planned->result.ok()) failed.push_back(task.planned);
    }
    return failed;
  }

  const ObjectPlan& plan_;
  const WriteDependencies deps_;
  const ObjectWriter writer_;
  std::vector<ObjectTask> tasks_;  // in the plan's order
  absl::Time last_write_ = absl::InfinitePast();
};

}  // namespace

absl::Status WriteObjects(ObjectPlan& plan, const WriteDependencies& deps, absl::Duration timeout) {
  return ObjectSchedule(plan, deps).Run(timeout);
}

}  // namespace pintle::server::undo
