#include "server/cli/undo/object_writer.h"

#include <algorithm>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "base/monotonic_clock.h"
#include "base/status_macros.h"
#include "object/dotted_path.h"
#include "server/cli/core/plan.h"
#include "server/cli/core/terminal.h"
#include "server/cli/undo/object_rules.h"

namespace pintle::server::cli {
namespace {

class ObjectWriter {
 public:
  ObjectWriter(ObjectPlan& plan, LiveApi& api) : api_(api) {
    for (PlannedObject& planned : plan.objects) {
      if (planned.action == Action::kSkip) continue;
      by_old_uid_[std::string(Str(planned.past, "metadata.uid"))] = &planned;
      if (planned.action != Action::kKeep) work_.push_back({&planned});
    }
  }

  absl::Status Run(absl::Duration patience) {
    for (absl::Time deadline = base::MonotonicNow() + patience; !Interrupted();) {
      if (TryAll()) {
        deadline = base::MonotonicNow() + patience;
      } else if (base::MonotonicNow() < deadline &&
                 std::ranges::any_of(work_, &Work::may_succeed_later)) {
        absl::SleepFor(absl::Seconds(1));
      } else {
        break;
      }
    }
    std::string failures;
    for (const Work& work : work_) {
      if (work.planned->action != Action::kKeep)
        absl::StrAppend(&failures, "\n  ", LabelOf(work.planned->past), ": ",
                        work.result.message());
    }
    if (failures.empty()) return absl::OkStatus();
    return absl::AbortedError(Interrupted() ? "interrupted"
                                            : "some objects are not restored:" + failures);
  }

 private:
  using Action = PlannedObject::Action;

  // Each ends as kKeep.
  struct Work {
    PlannedObject* planned;
    absl::Status result{};
    bool waits = false;  // for another object

    bool may_succeed_later() const { return absl::IsUnavailable(result); }
  };

  // True: something has succeeded.
  bool TryAll() {
    bool has_progressed = false;
    bool lacks_data = false;
    for (Work& work : work_) {
      PlannedObject& planned = *work.planned;
      const bool has_failed = !work.result.ok() && !work.waits && !work.may_succeed_later();
      const Action before = planned.action;
      if (before != Action::kKeep && !has_failed && !Interrupted()) {
        const absl::Status earlier = std::exchange(work.result, Advance(planned, lacks_data));
        work.waits = absl::IsFailedPrecondition(work.result);
        if (work.may_succeed_later() && !absl::IsUnavailable(earlier))
          PrintProgress(
              absl::StrCat(LabelOf(planned.past), " is tried again: ", work.result.message()));
      }
      has_progressed = has_progressed || planned.action != before;
      lacks_data = lacks_data || (planned.action == Action::kCreate && PrecedesOwner(planned.past));
    }
    return has_progressed;
  }

  absl::Status Advance(PlannedObject& planned, bool lacks_data) {
    if (planned.action == Action::kOverwrite) return Overwrite(planned);
    if (planned.action == Action::kCreate) {
      if (lacks_data && NeedsData(planned.past))
        return absl::FailedPreconditionError("it waits for a claim, Secret or ConfigMap");
      PINTLE_RETURN_IF_ERROR(Create(planned));
    }
    return planned.action == Action::kFinish ? Finish(planned) : absl::OkStatus();
  }

  absl::Status Create(PlannedObject& planned) {
    if (!planned.released_volume.is_null()) PINTLE_RETURN_IF_ERROR(ReleaseVolume(planned));
    nlohmann::json object = planned.wanted;
    CopyCustomStatus(planned.past, object);
    // At once where that is possible: a controller may ignore or replace what is not its own.
    const absl::StatusOr<nlohmann::json> owners = LiveOwners(planned, /*reports=*/false);
    if (owners.ok() && !owners->empty()) object["metadata"]["ownerReferences"] = *owners;
    // A Deployment's annotations are copied to its ReplicaSet, where this one would stay.
    if (IsKind(object, "Deployment")) {
      PINTLE_RETURN_IF_ERROR(owners.status());
    } else {
      object["metadata"]["annotations"][kUndoPending] = At(planned.past, "metadata.uid");
    }
    absl::StatusOr<nlohmann::json> created = api_.Create(object);
    while (!created.ok() && ReleaseTaken(object, created.status())) created = api_.Create(object);
    if (absl::IsAlreadyExists(created.status())) return TakeExisting(planned);
    PINTLE_ASSIGN_OR_RETURN(planned.live, std::move(created));
    planned.action = Action::kFinish;
    return absl::OkStatus();
  }

  // The volume stays reserved for the claim's name, and the binder then writes the new UID.
  absl::Status ReleaseVolume(PlannedObject& claim) {
    const ObjectReference reference = ReferenceTo(claim.released_volume);
    PINTLE_ASSIGN_OR_RETURN(const nlohmann::json volume, api_.Get(reference));
    const std::string_view holder = Str(volume, "spec.claimRef.uid");
    if (volume.is_null() ||
        (!holder.empty() && holder != Str(claim.released_volume, "spec.claimRef.uid")))
      return absl::AbortedError(
          absl::StrCat("its volume ", reference.name, " has changed meanwhile"));
    const nlohmann::json patch = {
        {"metadata", {{"resourceVersion", At(volume, "metadata.resourceVersion")}}},
        {"spec", {{"claimRef", {{"uid", nullptr}, {"resourceVersion", nullptr}}}}}};
    PINTLE_RETURN_IF_ERROR(api_.MergePatch(reference, patch).status());
    claim.released_volume = nullptr;
    return absl::OkStatus();
  }

  static bool ReleaseTaken(nlohmann::json& object, const absl::Status& error) {
    const std::string message(error.message());
    if (!IsKind(object, "Service")) return false;
    const bool is_address =
        absl::StrContains(message, "spec.clusterIP") && ReleaseClusterIps(object);
    if (!is_address && !ReleaseNodePort(object, message)) return false;
    PrintProgress(
        absl::StrCat("warning: ", LabelOf(object), " gets ",
                     is_address ? "another cluster IP: " : "another node port: ", message));
    return true;
  }

  absl::Status TakeExisting(PlannedObject& planned) {
    PINTLE_ASSIGN_OR_RETURN(planned.live, api_.Get(ReferenceTo(planned.past)));
    if (planned.live.is_null()) return absl::UnavailableError("it was deleted meanwhile");
    if (IsPendingUndoOf(planned.live, planned.past)) {  // by an attempt whose response was lost
      planned.action = Action::kFinish;
      return absl::OkStatus();
    }
    if (IsUntouchedDefaultAccount(planned.live) && ForCreation(planned.live) != planned.wanted)
      return Overwrite(planned);
    if (ForCreation(planned.live) != planned.wanted)
      PrintProgress(LabelOf(planned.past) + " was created by someone else meanwhile, and is kept");
    planned.action = Action::kKeep;
    return absl::OkStatus();
  }

  absl::Status Finish(PlannedObject& planned) {
    PINTLE_ASSIGN_OR_RETURN(const nlohmann::json owners, LiveOwners(planned, /*reports=*/true));
    nlohmann::json metadata = {{"annotations", {{kUndoPending, nullptr}}}};
    if (!owners.empty()) metadata["ownerReferences"] = owners;
    return PatchMetadata(planned, std::move(metadata));
  }

  absl::Status PatchMetadata(PlannedObject& planned, nlohmann::json metadata) {
    metadata["uid"] = At(planned.live, "metadata.uid");
    // Or the next server-side apply would conflict with this command.
    if (const nlohmann::json& managers = Array(planned.past, "metadata.managedFields");
        !managers.empty())
      metadata["managedFields"] = managers;
    PINTLE_ASSIGN_OR_RETURN(planned.live,
                            api_.MergePatch(ReferenceTo(planned.past), {{"metadata", metadata}}));
    planned.action = Action::kKeep;
    return absl::OkStatus();
  }

  absl::Status Overwrite(PlannedObject& planned) {
    // Its status may have changed since the plan; nothing else may.
    PINTLE_ASSIGN_OR_RETURN(const nlohmann::json live, api_.Get(ReferenceTo(planned.past)));
    if (live.is_null() || ForCreation(live) != ForCreation(planned.live))
      return absl::AbortedError("it has changed since the plan was made");
    nlohmann::json object = planned.wanted;
    CopyCustomStatus(live, object);
    if (IsKind(object, "Service")) ReleaseClusterIps(object);  // it keeps those that it has
    for (const char* field : {"uid", "resourceVersion", "ownerReferences", "finalizers"}) {
      object["metadata"].erase(field);
      if (live["metadata"].contains(field)) object["metadata"][field] = live["metadata"][field];
    }
    PINTLE_ASSIGN_OR_RETURN(planned.live, api_.Replace(object));
    return PatchMetadata(planned, nlohmann::json::object());
  }

  // A reference to an owner that is gone would make the garbage collector delete the object.
  absl::StatusOr<nlohmann::json> LiveOwners(const PlannedObject& planned, bool reports) {
    nlohmann::json owners = nlohmann::json::array();
    for (nlohmann::json reference : Array(planned.past, "metadata.ownerReferences")) {
      ObjectReference name{std::string(Str(reference, "apiVersion")),
                           std::string(Str(reference, "kind")),
                           std::string(Str(planned.past, "metadata.namespace")),
                           std::string(Str(reference, "name"))};
      const auto restored = by_old_uid_.find(std::string(Str(reference, "uid")));
      nlohmann::json owner;
      if (restored == by_old_uid_.end()) {
        PINTLE_ASSIGN_OR_RETURN(owner, api_.Get(name));
      } else if (owner = restored->second->live; owner.is_null()) {
        return absl::FailedPreconditionError(
            absl::StrCat("it waits for its owner ", name.kind, "/", name.name));
      }
      if (!owner.is_null() && At(owner, "metadata.deletionTimestamp").is_null()) {
        reference["uid"] = At(owner, "metadata.uid");
        owners.push_back(std::move(reference));
      } else if (reports) {
        PrintProgress(absl::StrCat("warning: ", LabelOf(planned.past), " loses its owner ",
                                   name.kind, "/", name.name, ", which is gone"));
      }
    }
    return owners;
  }

  LiveApi& api_;
  std::vector<Work> work_;
  std::map<std::string, const PlannedObject*> by_old_uid_;
};

}  // namespace

absl::Status WriteObjects(ObjectPlan& plan, LiveApi& api, absl::Duration patience) {
  return ObjectWriter(plan, api).Run(patience);
}

}  // namespace pintle::server::cli
