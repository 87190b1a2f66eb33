#include "server/undo/apply/object_writer.h"

#include <optional>
#include <string>
#include <utility>

#include "base/check.h"
#include "base/status_macros.h"
#include "object/dotted_path.h"
#include "object/text.h"
#include "server/undo/apply/edit_reversal.h"
#include "server/undo/apply/owner_references.h"
#include "server/undo/apply/partitioned_set.h"
#include "server/undo/apply/volume_plan.h"
#include "server/undo/plan/object_rules.h"

namespace pintle::server::undo {
namespace {

absl::Status ErrDeletedMeanwhile() { return absl::AbortedError("it was deleted meanwhile"); }
absl::Status ErrStillBeingDeleted() { return absl::UnavailableError("it is still being deleted"); }

// Usually the plan has just found the name free, and it is cheaper to look only if the creation
// fails. But an attempt to create a claim frees its volume, and one to create a Service gives up an
// address that is taken, and both are wrong if the object exists.
bool MustLookBeforeCreating(const PlannedObject& planned) {
  return planned.is_unread || !planned.live.is_null() ||
         IsAnyKind(planned.outline(), {"PersistentVolumeClaim", "Service"});
}

// The server gives all fields of a new object to the manager that creates it. So if one manager had
// written the whole object with ordinary requests, creating it under that name restores its
// managedFields. Empty: it had no manager. nullopt: they have to be patched in afterwards.
std::optional<std::string> SoleManagerOf(const nlohmann::json& object) {
  std::string manager;
  for (const nlohmann::json& entry : Array(object, "metadata.managedFields")) {
    if (!manager.empty() || Str(entry, "manager").empty() || Str(entry, "operation") != "Update" ||
        !Str(entry, "subresource").empty())
      return std::nullopt;
    manager = Str(entry, "manager");
  }
  return manager;
}

}  // namespace

absl::Status ObjectWriter::Advance(PlannedObject& planned) const {
  PINTLE_CHECK(planned.needs_write(), "only an object with work left is advanced");
  // The steps can form a circle, but only while others keep deleting and creating the object.
  constexpr int kMaxSteps = 8;
  for (int step = 0; planned.needs_write(); ++step) {
    if (step == kMaxSteps) return absl::UnavailableError("it keeps being deleted and created");
    const UndoAction before = planned.action;
    PINTLE_RETURN_IF_ERROR(TakeStep(planned));
    PINTLE_CHECK(planned.action != before, "a step that succeeds sets the next one");
  }
  return absl::OkStatus();
}

absl::Status ObjectWriter::TakeStep(PlannedObject& planned) const {
  if (planned.action == UndoAction::kCreate) return Create(planned);
  if (planned.action == UndoAction::kFinish) return Finish(planned);
  if (planned.action == UndoAction::kOverwrite) return Overwrite(planned);
  if (planned.action == UndoAction::kAdopt) return Adopt(planned);
  return Delete(planned);
}

absl::Status ObjectWriter::Create(PlannedObject& planned) const {
  const ObjectReference reference = ReferenceTo(planned.outline());
  if (MustLookBeforeCreating(planned)) {
    PINTLE_ASSIGN_OR_RETURN(planned.live, api_.Get(reference));
    if (!planned.live.is_null()) return AcceptExisting(planned);
    planned.is_unread = false;
  }
  absl::Status created = SendCreation(planned);
  if (created.ok()) return created;
  // A quota or a policy may reject the object before the server notices that it exists, so any
  // error may mean that.
  planned.live = api_.Get(reference).value_or(nlohmann::json());
  if (!planned.live.is_null()) return AcceptExisting(planned);
  return absl::IsAlreadyExists(created) ? absl::UnavailableError("it was created meanwhile")
                                        : created;
}

absl::Status ObjectWriter::SendCreation(PlannedObject& planned) const {
  PINTLE_RETURN_IF_ERROR(PrepareVolumeOf(planned, plan_, api_, console_));
  nlohmann::json past = planned.past.Unpack();
  const std::optional<std::string> manager = SoleManagerOf(past);
  const nlohmann::json status =
      planned.final_status.is_null() ? CustomStatusOf(past) : planned.final_status;
  nlohmann::json object = planned.WantedFrom(std::move(past));
  if (!status.is_null()) object["status"] = status;
  if (!planned.held_revision.is_null()) {
    PINTLE_ASSIGN_OR_RETURN(object["spec"], SpecBeforeRollout(planned, api_));
  }
  // A controller may ignore or replace an object that is not its own, so the object gets its owners
  // at once if they are there. Data comes before its owners, and gets them when it is finished.
  const absl::StatusOr<RestoredOwners> owners = OwnersForCreation(planned, plan_, api_);
  if (owners.ok() && !owners->references.empty())
    object["metadata"]["ownerReferences"] = owners->references;

  const bool is_complete = planned.is_author_recorded && manager && owners.ok() &&
                           owners->gone.empty() && planned.held_revision.is_null() &&
                           planned.final_status.is_null();
  // A Deployment's controller would copy the mark to the ReplicaSet, where it would stay. So a
  // Deployment is marked only if an interruption could leave it without its owners.
  if (!is_complete && !(IsKind(object, "Deployment") && owners.ok()))
    object["metadata"]["annotations"][kUndoPending] = At(planned.outline(), "metadata.uid");

  const std::string field_manager = is_complete ? *manager : "";
  absl::StatusOr<nlohmann::json> created = api_.Create(object, field_manager);
  while (!created.ok() && GiveUpTakenAddress(object, created.status()))
    created = api_.Create(object, field_manager);
  PINTLE_ASSIGN_OR_RETURN(planned.live, std::move(created));
  planned.action = is_complete ? UndoAction::kKeep : UndoAction::kFinish;
  return absl::OkStatus();
}

// True: `error` is about a Service's cluster IP or node port, which `object` now lacks.
bool ObjectWriter::GiveUpTakenAddress(nlohmann::json& object, const absl::Status& error) const {
  if (!IsKind(object, "Service")) return false;
  const std::string message(error.message());
  const bool is_address = Contains(message, "spec.clusterIP") && ReleaseClusterIps(object);
  if (!is_address && !ReleaseNodePort(object, message)) return false;
  console_.Warn(StrCat(plan_.Label(object), " gets ",
                       is_address ? "another cluster IP: " : "another node port: ", message));
  return true;
}

// The plan was to create it, but `planned.live` has its name.
absl::Status ObjectWriter::AcceptExisting(PlannedObject& planned) const {
  if (IsBeingDeleted(planned.live)) return ErrStillBeingDeleted();
  const nlohmann::json wanted = planned.Wanted();
  if (IsPendingUndoOf(planned.live, planned.outline())) {
    planned.action = UndoAction::kFinish;  // an attempt whose response was lost has created it
  } else if (ForCreation(planned.live) == wanted) {
    planned.action = UndoAction::kKeep;
  } else if (planned.is_unread) {
    return absl::AbortedError("it exists and differs, which the plan could not show");
  } else if (planned.expects_volume &&
             At(planned.live, "spec.volumeName") != At(wanted, "spec.volumeName")) {
    return absl::AbortedError(StrCat("it was created again meanwhile, without its volume ",
                                     Str(wanted, "spec.volumeName"),
                                     RebindingAdvice(planned, plan_)));
  } else if (IsUntouchedDefaultAccount(planned.live)) {
    // A controller makes this one as soon as its namespace is back, and nobody has used it yet.
    planned.basis = PackedObject(planned.live);
    planned.action = UndoAction::kOverwrite;
  } else {
    console_.Warn(StrCat(plan_.Label(planned.outline()),
                         " was created by someone else meanwhile, and is kept"));
    planned.is_partial = true;
    planned.action = UndoAction::kKeep;
  }
  planned.is_unread = false;
  return absl::OkStatus();
}

absl::Status ObjectWriter::Finish(PlannedObject& planned) const {
  if (!planned.held_revision.is_null())
    PINTLE_RETURN_IF_ERROR(RepeatRollout(planned, api_, clock_));
  if (!planned.final_status.is_null()) PINTLE_RETURN_IF_ERROR(RestoreStatus(planned));
  PINTLE_ASSIGN_OR_RETURN(const RestoredOwners owners, OwnersForCreation(planned, plan_, api_));
  for (const ObjectReference& owner : owners.gone)
    console_.Warn(StrCat(plan_.Label(planned.outline()), " loses its owner ", owner.kind, "/",
                         owner.name, ", which is gone"));
  nlohmann::json metadata = {{"annotations", {{kUndoPending, nullptr}}}};
  if (!owners.references.empty()) metadata["ownerReferences"] = owners.references;
  PINTLE_RETURN_IF_ERROR(PatchWithOldManagers(planned, std::move(metadata)));
  planned.action = UndoAction::kKeep;
  return absl::OkStatus();
}

// If the CRD has the status subresource, the server has ignored the status of the new object.
// Otherwise it has kept it, and this request finds nothing to patch.
absl::Status ObjectWriter::RestoreStatus(PlannedObject& planned) const {
  absl::Status patched = api_.PatchStatus(ReferenceTo(planned.outline()), planned.final_status);
  if (absl::IsUnavailable(patched)) return patched;
  if (!patched.ok() && !absl::IsNotFound(patched))
    console_.Warn(StrCat(plan_.Label(planned.outline()),
                         " loses its status: ", std::string(patched.message())));
  planned.final_status = nullptr;
  return absl::OkStatus();
}

absl::Status ObjectWriter::Overwrite(PlannedObject& planned) const {
  PINTLE_ASSIGN_OR_RETURN(const nlohmann::json live, api_.Get(ReferenceTo(planned.outline())));
  if (planned.needs_adoption && (live.is_null() || IsBeingDeleted(live))) {
    planned.action = UndoAction::kAdopt;  // which decides whether to create it again
    return absl::OkStatus();
  }
  if (At(live, "metadata.uid") != At(planned.live, "metadata.uid")) return ErrDeletedMeanwhile();
  const size_t known_conflicts = planned.conflicts.size();
  // The object keeps the resourceVersion of `live`, so the server rejects this request if somebody
  // writes in between. The next attempt then starts from that write.
  PINTLE_ASSIGN_OR_RETURN(planned.live,
                          api_.Replace(WithEditsReversed(planned, live, plan_.request)));
  if (planned.conflicts.size() > known_conflicts)
    console_.Warn(StrCat(plan_.Label(planned.outline()),
                         " has fields that were changed since the plan was made"));
  PINTLE_RETURN_IF_ERROR(PatchWithOldManagers(planned, nlohmann::json::object()));
  planned.action = planned.needs_adoption ? UndoAction::kAdopt : UndoAction::kKeep;
  return absl::OkStatus();
}

absl::Status ObjectWriter::Adopt(PlannedObject& planned) const {
  const ObjectReference reference = ReferenceTo(planned.outline());
  PINTLE_ASSIGN_OR_RETURN(planned.live, api_.Get(reference));
  if (planned.live.is_null() || IsBeingDeleted(planned.live)) {
    // A new claim may lack its volume, and a new pod or Job repeats its work. The plan that the
    // operator has confirmed did not say so, and therefore only a new plan may create those.
    if (IsImmutable(planned.outline())) return ErrDeletedMeanwhile();
    planned.action = UndoAction::kCreate;
    return absl::OkStatus();
  }
  PINTLE_ASSIGN_OR_RETURN(const nlohmann::json owners,
                          OwnersForAdoption(planned, planned.live, plan_));
  const nlohmann::json metadata = {
      {"resourceVersion", At(planned.live, "metadata.resourceVersion")},
      {"ownerReferences", owners}};
  PINTLE_ASSIGN_OR_RETURN(planned.live, api_.MergePatch(reference, {{"metadata", metadata}}));
  planned.action = UndoAction::kKeep;
  return absl::OkStatus();
}

absl::Status ObjectWriter::Delete(PlannedObject& planned) const {
  const ObjectReference reference = ReferenceTo(planned.outline());
  const auto is_gone = [&planned] {
    return At(planned.live, "metadata.uid") != At(planned.outline(), "metadata.uid");
  };
  PINTLE_ASSIGN_OR_RETURN(planned.live, api_.GetOutline(reference));
  if (!is_gone() && !IsBeingDeleted(planned.live)) {
    PINTLE_RETURN_IF_ERROR(api_.Delete(planned.live));
    PINTLE_ASSIGN_OR_RETURN(planned.live, api_.GetOutline(reference));
  }
  if (!is_gone()) return ErrStillBeingDeleted();
  planned.action = UndoAction::kSkip;
  return absl::OkStatus();
}

// Undo's writes make it the manager of the fields that it has set, and the next server-side apply
// would conflict with it. So its last patch gives the fields back to their former managers.
absl::Status ObjectWriter::PatchWithOldManagers(PlannedObject& planned,
                                                nlohmann::json metadata) const {
  const ObjectReference reference = ReferenceTo(planned.outline());
  metadata["uid"] = At(planned.live, "metadata.uid");  // the patch fails for another of that name
  if (nlohmann::json managers = Array(planned.past.Unpack(), "metadata.managedFields");
      !managers.empty())
    metadata["managedFields"] = std::move(managers);
  absl::StatusOr<nlohmann::json> patched =
      api_.MergePatch(reference, {{"metadata", std::move(metadata)}});
  if (!patched.ok() && api_.GetOutline(reference).value_or(planned.live).is_null())
    return ErrDeletedMeanwhile();
  PINTLE_ASSIGN_OR_RETURN(planned.live, std::move(patched));
  return absl::OkStatus();
}

}  // namespace pintle::server::undo
