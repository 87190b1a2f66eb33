#include "server/undo/apply/object_schedule.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/time/clock.h"
#include "base/advice.h"
#include "base/monotonic_clock.h"
#include "object/dotted_path.h"
#include "object/text.h"
#include "server/undo/apply/backends.h"
#include "server/undo/apply/blockers.h"
#include "server/undo/apply/guards.h"
#include "server/undo/apply/kubectl_advice.h"
#include "server/undo/apply/object_check.h"
#include "server/undo/apply/object_writer.h"
#include "server/undo/plan/object_rules.h"

namespace pintle::server::undo {
namespace {

// How long later stages wait for an object that may yet succeed, as after its CRD was created.
constexpr absl::Duration kOrderPatience = absl::Seconds(10);
// How long after the last write a denial may still come from an outdated cache.
constexpr absl::Duration kDenialPatience = absl::Seconds(5);
// kube-apiserver loads new admission policies once a second.
constexpr absl::Duration kAdmissionDelay = absl::Milliseconds(1500);

class ObjectSchedule {
 public:
  ObjectSchedule(ObjectPlan& plan, LiveApi& api, Console& console)
      : plan_(plan), api_(api), console_(console), writer_(plan, api, console) {
    for (PlannedObject& planned : plan.objects) {
      if (planned.should_exist() || planned.needs_write()) work_.push_back({&planned});
      if (planned.action == UndoAction::kFail)
        work_.push_back({&planned, absl::AbortedError(planned.note)});
    }
  }

  absl::Status Run(absl::Duration patience) {
    const absl::Time start = base::MonotonicNow();
    while (!console_.IsInterrupted()) {
      const absl::Duration idle = base::MonotonicNow() - std::max(start, last_write_);
      const bool is_last = idle >= patience;
      if (TryAll(is_last)) continue;
      if (!is_last &&
          std::ranges::any_of(work_, [&](const Work& each) { return MaySucceed(each); })) {
        absl::SleepFor(std::clamp(idle / 2, absl::Milliseconds(100), absl::Seconds(1)));
      } else if (!console_.IsInterrupted() && VerifyAll()) {
        return Outcome();
      }
    }
    return absl::AbortedError("interrupted");
  }

 private:
  struct Work {
    PlannedObject* planned;
    absl::Status result{};
    absl::Time tried_at = absl::InfinitePast();
    absl::Time leads_until = absl::InfinitePast();  // later stages wait for it
    bool is_deferred = false;                       // for the order's sake
    bool is_announced = false;
    bool is_requeued = false;
  };

  // What the earlier objects of a pass mean for the later ones.
  struct Pass {
    bool has_written = false;
    bool has_open_work = false;
    bool has_failure = false;
    std::map<std::string_view, UndoStage> leading{};  // by namespace; "" stands for all
    std::set<std::string_view> denied_policies{};     // their namespaces, likewise
    std::map<std::string_view, std::vector<const Work*>> missing_data{};  // by namespace
    MissingGuards guards{};
  };

  static bool IsLate(const PlannedObject& planned) {
    return planned.stage >= UndoStage::kLateApiService;
  }

  static bool IsMissingPolicy(const PlannedObject& planned) {
    return planned.action == UndoAction::kCreate &&
           (planned.stage == UndoStage::kPolicy || planned.stage == UndoStage::kAdmission ||
            planned.stage == UndoStage::kLimit || planned.stage == UndoStage::kCustomPolicy);
  }

  static bool IsDenied(const Work& work) {
    return absl::IsInvalidArgument(work.result) || absl::IsPermissionDenied(work.result);
  }

  bool MaySucceed(const Work& work) const {
    return work.planned->needs_write() &&
           (work.result.ok() || work.is_deferred || absl::IsUnavailable(work.result) ||
            (IsDenied(work) && work.tried_at < last_write_ + kDenialPatience));
  }

  // True: something has succeeded. The last pass defers nothing.
  bool TryAll(bool is_last) {
    Pass pass;
    for (Work& work : work_) {
      if (console_.IsInterrupted()) break;
      const PlannedObject& planned = *work.planned;
      if (MaySucceed(work) || absl::IsFailedPrecondition(work.result)) {
        work.is_deferred =
            (IsLate(planned) && planned.stage != UndoStage::kDeletion && pass.has_written) ||
            (!is_last && ShouldDefer(planned, pass));
        if (!work.is_deferred) Try(work, pass);
      }
      const bool governs_all = planned.stage == UndoStage::kParameter;
      if (Leads(work))
        pass.leading.emplace(governs_all ? "" : Str(planned.outline(), "metadata.namespace"),
                             planned.stage);
      if (IsMissingPolicy(planned) && IsDenied(work) && MaySucceed(work))
        pass.denied_policies.insert(Str(planned.outline(), "metadata.namespace"));
      if (!IsLate(planned) && MaySucceed(work)) pass.has_open_work = true;
      if (planned.stage == UndoStage::kData && planned.action == UndoAction::kCreate)
        pass.missing_data[Str(planned.outline(), "metadata.namespace")].push_back(&work);
      pass.guards.Add(planned, plan_);
      pass.has_failure |=
          planned.stage != UndoStage::kDeletion && planned.action != UndoAction::kKeep;
    }
    return pass.has_written;
  }

  bool ShouldDefer(const PlannedObject& planned, const Pass& pass) const {
    if (IsLate(planned)) return pass.has_open_work;
    if (planned.action != UndoAction::kCreate && planned.action != UndoAction::kOverwrite)
      return false;
    for (const std::string_view scope :
         {std::string_view(), Str(planned.outline(), "metadata.namespace")}) {
      if (pass.leading.contains(scope) && pass.leading.at(scope) < planned.stage) return true;
      // Any other object may be what the policy lacks.
      if (planned.stage > UndoStage::kCustom && pass.denied_policies.contains(scope)) return true;
    }
    // An operator would make up a Secret that it does not find.
    return FindMissingData(planned, pass, [&](const nlohmann::json& object, const Work& data) {
             return MaySucceed(data) && MayGenerate(object, data.planned->outline());
           }) != nullptr;
  }

  static const PlannedObject* FindMissingData(
      const PlannedObject& planned, const Pass& pass,
      absl::FunctionRef<bool(const nlohmann::json& object, const Work& data)> is_needed) {
    const auto found = pass.missing_data.find(Str(planned.outline(), "metadata.namespace"));
    if (planned.stage <= UndoStage::kOther || found == pass.missing_data.end() ||
        (IsBuiltInObject(planned.outline()) && !IsKind(planned.outline(), "StatefulSet")))
      return nullptr;
    const nlohmann::json object = planned.past.Unpack();
    for (const Work* data : found->second) {
      if (is_needed(object, *data)) return data->planned;
    }
    return nullptr;
  }

  bool Leads(Work& work) {
    if (base::MonotonicNow() >= work.leads_until) return false;
    const PlannedObject& planned = *work.planned;
    if (planned.action == UndoAction::kCreate) return absl::IsUnavailable(work.result);
    // kube-apiserver enforces a quota only once it is counted.
    if (!IsKind(planned.outline(), "ResourceQuota")) return true;
    const nlohmann::json quota =
        api_.Get(ReferenceTo(planned.outline())).value_or(nlohmann::json());
    if (quota.is_null() || At(quota, "status.hard") != At(quota, "spec.hard")) return true;
    work.leads_until = absl::InfinitePast();
    return false;
  }

  void Try(Work& work, Pass& pass) {
    PlannedObject& planned = *work.planned;
    const UndoAction before = planned.action;
    work.tried_at = base::MonotonicNow();
    work.result = CheckPrerequisites(planned, pass);
    if (work.result.ok()) work.result = writer_.Advance(planned);
    if (planned.action != UndoAction::kFinish) planned.live = OutlineOf(planned.live);
    planned.result = work.result;
    const absl::Time now = base::MonotonicNow();
    if (planned.action != before) {
      pass.has_written = true;
      work.leads_until = last_write_ = now;
      if (planned.stage == UndoStage::kAdmission) work.leads_until += kAdmissionDelay;
      if (IsKind(planned.outline(), "ResourceQuota")) work.leads_until += kOrderPatience;
    }
    if (!absl::IsUnavailable(work.result) || std::exchange(work.is_announced, true)) return;
    console_.ShowProgress(StrCat("Waiting for ", plan_.Label(planned.outline()), ": ",
                                 std::string(work.result.message())));
    // These matter only to their own objects.
    if (planned.action == UndoAction::kCreate &&
        !IsAnyKind(planned.outline(),
                   {"Namespace", "CustomResourceDefinition", "PersistentVolume"}))
      work.leads_until = now + kOrderPatience;
  }

  // Without these, it cannot return, or would do harm.
  absl::Status CheckPrerequisites(const PlannedObject& planned, const Pass& pass) {
    if (planned.action == UndoAction::kDelete && pass.has_failure)
      return absl::FailedPreconditionError("it is deleted only once the others have returned");
    if (planned.action != UndoAction::kCreate && planned.action != UndoAction::kOverwrite)
      return absl::OkStatus();
    if (const PlannedObject* guard = pass.guards.Of(planned))
      return absl::FailedPreconditionError(
          StrCat("it waits for ", guard->label, ", which guards it"));
    if (planned.action != UndoAction::kCreate) return absl::OkStatus();
    for (const PlannedObject* container : plan_.ContainersOf(planned.outline())) {
      if (container->action == UndoAction::kCreate && !container->is_unread)
        return absl::FailedPreconditionError("it waits for " + LabelOf(container->outline()));
    }
    const auto is_its_claim = [](const nlohmann::json& object, const Work& data) {
      return data.planned->expects_volume && IsClaimOf(object, data.planned->outline());
    };
    if (const PlannedObject* claim = FindMissingData(planned, pass, is_its_claim))
      return absl::FailedPreconditionError(
          StrCat("it waits for ", claim->label, ", which it would replace with an empty one"));
    return IsLate(planned) ? CheckBackendHasReturned(planned.past.Unpack(), plan_, api_)
                           : absl::OkStatus();
  }

  // False: the garbage collector has come further since the plan was made, so there is new work.
  bool VerifyAll() {
    const auto is_replaced = [&](const nlohmann::json& reference) {
      const PlannedObject* owner = plan_.OwnerOf(reference);
      return owner != nullptr && owner->is_replaced();
    };
    ObjectCheck check(api_);
    bool is_final = true;
    for (Work& work : work_) {
      PlannedObject& planned = *work.planned;
      if (planned.action != UndoAction::kKeep) continue;
      work.result = check.Verify(planned);
      if (absl::IsNotFound(work.result) && !work.is_requeued &&
          last_write_ != absl::InfinitePast() &&
          std::ranges::any_of(Array(planned.outline(), "metadata.ownerReferences"), is_replaced)) {
        planned.action = UndoAction::kAdopt;
        work = {.planned = &planned, .is_requeued = true};
        is_final = false;
      }
    }
    return is_final;
  }

  absl::Status Outcome() {
    std::string failures;
    std::set<std::string> missing_namespaces;
    for (const Work& work : work_) {
      if (work.result.ok()) continue;
      const nlohmann::json& object = work.planned->outline();
      StrAppend(&failures, "\n  ", plan_.Label(object), ": ", std::string(work.result.message()));
      work.planned->result = work.result;
      if (work.planned->action == UndoAction::kFail)
        missing_namespaces.emplace(Str(object, "metadata.namespace"));
    }
    if (failures.empty()) return absl::OkStatus();
    const std::string blockers = DescribeBlockers(plan_, api_);
    std::vector<std::string> advice = {blockers, AdviseOnWebhooks(failures + blockers, api_)};
    if (std::ranges::any_of(work_, IsDenied)) {
      advice.emplace_back(
          "Change the quota, policy or permission that rejects an object, or leave the object out "
          "with --exclude.");
    }
    for (const std::string& name : missing_namespaces) {
      if (!plan_.namespaces.contains(name) || !plan_.namespaces.at(name).is_null()) continue;
      advice.push_back(StrCat("Undo the deletion of the namespace ", name, ", or create it empty:",
                              AdvisedKubectl(api_, {"create", "namespace", name})));
    }
    std::erase(advice, "");
    return base::WithAdvice(absl::AbortedError("some objects are not restored:" + failures),
                            object::Join(advice, "\n"));
  }

  ObjectPlan& plan_;
  LiveApi& api_;
  Console& console_;
  ObjectWriter writer_;
  std::vector<Work> work_;
  absl::Time last_write_ = absl::InfinitePast();
};

}  // namespace

absl::Status WriteObjects(ObjectPlan& plan, LiveApi& api, Console& console,
                          absl::Duration patience) {
  return ObjectSchedule(plan, api, console).Run(patience);
}

}  // namespace pintle::server::undo
