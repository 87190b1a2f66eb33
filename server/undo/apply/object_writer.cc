#include "server/undo/apply/object_writer.h"

#include <string>
#include <utility>

#include "base/status_macros.h"
#include "object/dotted_path.h"
#include "object/text.h"
#include "server/undo/apply/partitioned_set.h"
#include "server/undo/apply/volume_plan.h"
#include "server/undo/plan/object_rules.h"

namespace pintle::server::undo {

nlohmann::json WithEditsReversed(PlannedObject& planned, nlohmann::json live,
                                 const UndoRequest& request) {
  nlohmann::json before = planned.Wanted();
  nlohmann::json after = ForCreation(planned.basis.Unpack());
  for (nlohmann::json* each : {&before, &after}) {
    // A Service keeps its address. Unless a person is named, finalizers are controllers' work.
    if (IsKind(live, "Service")) ReleaseClusterIps(*each);
    if (!request.selection.names_authors()) (*each)["metadata"].erase("finalizers");
  }
  const bool forces = request.forces && !GrantsAccess(live);
  FieldNotes conflicts;
  ReverseEdit({before, after, planned.definition.Unpack(), nullptr, forces}, live, conflicts);
  for (const auto& [path, note] : conflicts)
    planned.conflicts[path] = note + (forces ? "; overwritten" : "; left alone");
  planned.is_partial |= !conflicts.empty() && !forces;
  return live;
}

absl::Status ObjectWriter::Advance(PlannedObject& planned) {
  if (planned.action == UndoAction::kDelete) return Delete(planned);
  if (planned.action == UndoAction::kCreate) PINTLE_RETURN_IF_ERROR(Create(planned));
  if (planned.action == UndoAction::kFinish) return Finish(planned);
  if (planned.action == UndoAction::kOverwrite) PINTLE_RETURN_IF_ERROR(Overwrite(planned));
  return planned.action == UndoAction::kAdopt ? Adopt(planned) : absl::OkStatus();
}

absl::Status ObjectWriter::Create(PlannedObject& planned) {
  // Quotas and allocators reject a second object before the server sees that it exists, and the
  // volume of an existing claim must stay bound.
  PINTLE_ASSIGN_OR_RETURN(planned.live, api_.Get(ReferenceTo(planned.outline())));
  if (!planned.live.is_null()) return TakeExisting(planned);
  planned.is_unread = false;
  PINTLE_RETURN_IF_ERROR(PrepareVolumeOf(planned, plan_, api_, console_));
  nlohmann::json object = planned.Wanted();
  if (!planned.held_revision.is_null()) {
    PINTLE_ASSIGN_OR_RETURN(object["spec"], SpecBeforeRollout(planned, api_));
  }
  CopyCustomStatus(planned.past.Unpack(), object);
  if (!planned.final_status.is_null()) object["status"] = planned.final_status;
  // At once where that is possible: a controller may ignore or replace what is not its own.
  const absl::StatusOr<nlohmann::json> owners = LiveOwners(planned, /*reports=*/false);
  if (owners.ok() && !owners->empty()) object["metadata"]["ownerReferences"] = *owners;
  // A Deployment's annotations are copied to its ReplicaSet, where this one would stay.
  if (!IsKind(object, "Deployment") || !owners.ok())
    object["metadata"]["annotations"][kUndoPending] = At(planned.outline(), "metadata.uid");
  absl::StatusOr<nlohmann::json> created = api_.Create(object);
  while (!created.ok() && ReleaseTaken(object, created.status())) created = api_.Create(object);
  if (absl::IsAlreadyExists(created.status()))
    return absl::UnavailableError("it was created meanwhile");
  PINTLE_ASSIGN_OR_RETURN(planned.live, std::move(created));
  planned.action = UndoAction::kFinish;
  return absl::OkStatus();
}

bool ObjectWriter::ReleaseTaken(nlohmann::json& object, const absl::Status& error) {
  const std::string message(error.message());
  if (!IsKind(object, "Service")) return false;
  const bool is_address = Contains(message, "spec.clusterIP") && ReleaseClusterIps(object);
  if (!is_address && !ReleaseNodePort(object, message)) return false;
  console_.Warn(StrCat(plan_.Label(object), " gets ",
                       is_address ? "another cluster IP: " : "another node port: ", message));
  return true;
}

absl::Status ObjectWriter::TakeExisting(PlannedObject& planned) {
  if (IsBeingDeleted(planned.live)) return absl::UnavailableError("it is still being deleted");
  const nlohmann::json wanted = planned.Wanted();
  if (IsPendingUndoOf(planned.live, planned.outline())) {  // by an attempt whose response was lost
    planned.action = UndoAction::kFinish;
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

absl::Status ObjectWriter::Finish(PlannedObject& planned) {
  if (!planned.held_revision.is_null()) PINTLE_RETURN_IF_ERROR(RepeatRollout(planned, api_));
  if (!planned.final_status.is_null() && At(planned.live, "status") != planned.final_status) {
    const absl::Status patched =
        api_.PatchStatus(ReferenceTo(planned.outline()), planned.final_status);
    if (absl::IsUnavailable(patched)) return patched;
    if (!patched.ok() && !absl::IsNotFound(patched))
      console_.Warn(StrCat(plan_.Label(planned.outline()),
                           " loses its status: ", std::string(patched.message())));
    planned.final_status = nullptr;
  }
  PINTLE_ASSIGN_OR_RETURN(const nlohmann::json owners, LiveOwners(planned, /*reports=*/true));
  nlohmann::json metadata = {{"annotations", {{kUndoPending, nullptr}}}};
  if (!owners.empty()) metadata["ownerReferences"] = owners;
  PINTLE_RETURN_IF_ERROR(PatchMetadata(planned, std::move(metadata)));
  planned.action = UndoAction::kKeep;
  return absl::OkStatus();
}

absl::Status ObjectWriter::PatchMetadata(PlannedObject& planned, nlohmann::json metadata) {
  metadata["uid"] = At(planned.live, "metadata.uid");
  // Or the next server-side apply would conflict with this command.
  if (const nlohmann::json managers = Array(planned.past.Unpack(), "metadata.managedFields");
      !managers.empty())
    metadata["managedFields"] = managers;
  absl::StatusOr<nlohmann::json> patched =
      api_.MergePatch(ReferenceTo(planned.outline()), {{"metadata", metadata}});
  if (!patched.ok() && api_.Get(ReferenceTo(planned.outline())).value_or(planned.live).is_null())
    return absl::AbortedError("it was deleted meanwhile");
  PINTLE_ASSIGN_OR_RETURN(planned.live, std::move(patched));
  return absl::OkStatus();
}

absl::Status ObjectWriter::Overwrite(PlannedObject& planned) {
  PINTLE_ASSIGN_OR_RETURN(const nlohmann::json live, api_.Get(ReferenceTo(planned.outline())));
  if (planned.needs_adoption && (live.is_null() || IsBeingDeleted(live))) return Adopt(planned);
  if (At(live, "metadata.uid") != At(planned.live, "metadata.uid"))
    return absl::AbortedError("it was deleted meanwhile");
  const size_t known = planned.conflicts.size();
  // The resourceVersion of `live` keeps whatever is written meanwhile.
  PINTLE_ASSIGN_OR_RETURN(planned.live,
                          api_.Replace(WithEditsReversed(planned, live, plan_.request)));
  if (planned.conflicts.size() > known)
    console_.Warn(StrCat(planned.label, " has fields that were changed since the plan was made"));
  PINTLE_RETURN_IF_ERROR(PatchMetadata(planned, nlohmann::json::object()));
  planned.action = planned.needs_adoption ? UndoAction::kAdopt : UndoAction::kKeep;
  return absl::OkStatus();
}

absl::Status ObjectWriter::Delete(PlannedObject& planned) {
  for (bool has_asked = false;; has_asked = true) {
    PINTLE_ASSIGN_OR_RETURN(planned.live, api_.Get(ReferenceTo(planned.outline())));
    if (At(planned.live, "metadata.uid") != At(planned.outline(), "metadata.uid")) break;
    if (has_asked || IsBeingDeleted(planned.live))
      return absl::UnavailableError("it is still being deleted");
    PINTLE_RETURN_IF_ERROR(api_.Delete(planned.live));
  }
  planned.action = UndoAction::kSkip;
  return absl::OkStatus();
}

absl::Status ObjectWriter::Adopt(PlannedObject& planned) {
  PINTLE_ASSIGN_OR_RETURN(planned.live, api_.Get(ReferenceTo(planned.outline())));
  if (planned.live.is_null() || IsBeingDeleted(planned.live)) {
    // A new plan has to say what becomes of its volume, or of its work.
    if (IsImmutable(planned.outline())) return absl::AbortedError("it was deleted meanwhile");
    planned.action = UndoAction::kCreate;
    return Advance(planned);
  }
  nlohmann::json owners = nlohmann::json::array();
  for (const nlohmann::json& reference : Array(planned.live, "metadata.ownerReferences")) {
    const PlannedObject* owner = plan_.OwnerOf(reference);
    if (owner == nullptr || !owner->is_replaced()) owners.push_back(reference);
  }
  for (nlohmann::json reference : Array(planned.outline(), "metadata.ownerReferences")) {
    const PlannedObject* owner = plan_.OwnerOf(reference);
    if (owner == nullptr || !owner->is_replaced()) continue;
    if (owner->action == UndoAction::kCreate)
      return absl::FailedPreconditionError("it waits for its owner " + LabelOf(owner->outline()));
    reference["uid"] = At(owner->live, "metadata.uid");
    if (!HasOwnerWithUid(planned.live, Str(reference, "uid")))
      owners.push_back(std::move(reference));
  }
  const nlohmann::json metadata = {
      {"resourceVersion", At(planned.live, "metadata.resourceVersion")},
      {"ownerReferences", owners}};
  PINTLE_ASSIGN_OR_RETURN(
      planned.live, api_.MergePatch(ReferenceTo(planned.outline()), {{"metadata", metadata}}));
  planned.action = UndoAction::kKeep;
  return absl::OkStatus();
}

// A reference to an owner that is gone would make the garbage collector delete the object.
absl::StatusOr<nlohmann::json> ObjectWriter::LiveOwners(const PlannedObject& planned,
                                                        bool reports) {
  nlohmann::json owners = nlohmann::json::array();
  for (nlohmann::json reference : Array(planned.outline(), "metadata.ownerReferences")) {
    const ObjectReference name = ReferenceToOwner(reference, planned.outline());
    const PlannedObject* restored = plan_.OwnerOf(reference);
    nlohmann::json owner;
    if (restored == nullptr || !restored->should_exist()) {
      PINTLE_ASSIGN_OR_RETURN(owner, api_.Get(name));
    } else if (restored->action == UndoAction::kCreate) {
      return absl::FailedPreconditionError("it waits for its owner " +
                                           LabelOf(restored->outline()));
    } else {
      owner = restored->live;
      reference["apiVersion"] = At(owner, "apiVersion");  // the old one may no longer be served
    }
    if (!owner.is_null() && !IsBeingDeleted(owner)) {
      reference["uid"] = At(owner, "metadata.uid");
      owners.push_back(std::move(reference));
    } else if (reports) {
      console_.Warn(StrCat(plan_.Label(planned.outline()), " loses its owner ", name.kind, "/",
                           name.name, ", which is gone"));
    }
  }
  return owners;
}

}  // namespace pintle::server::undo
