#include "server/undo/apply/owner_references.h"

#include <utility>

#include "base/status_macros.h"
#include "object/dotted_path.h"
#include "server/undo/plan/object_rules.h"

namespace pintle::server::undo {
namespace {

absl::Status CheckOwnerIsCreated(const PlannedObject& owner) {
  if (owner.action != UndoAction::kCreate) return absl::OkStatus();
  return absl::FailedPreconditionError("it waits for its owner " + LabelOf(owner.outline()));
}

}  // namespace

absl::StatusOr<RestoredOwners> OwnersForCreation(const PlannedObject& planned,
                                                 const ObjectPlan& plan, LiveApi& api) {
  RestoredOwners owners;
  for (nlohmann::json reference : Array(planned.outline(), "metadata.ownerReferences")) {
    const ObjectReference name = ReferenceToOwner(reference, planned.outline());
    const PlannedObject* const restored = plan.OwnerOf(reference);
    nlohmann::json owner;
    if (restored != nullptr && restored->should_exist()) {
      PINTLE_RETURN_IF_ERROR(CheckOwnerIsCreated(*restored));
      owner = restored->live;
      reference["apiVersion"] = At(owner, "apiVersion");  // the old one may no longer be served
    } else {
      PINTLE_ASSIGN_OR_RETURN(owner, api.GetOutline(name));
    }
    if (owner.is_null() || IsBeingDeleted(owner)) {
      owners.gone.push_back(name);
      continue;
    }
    reference["uid"] = At(owner, "metadata.uid");
    owners.references.push_back(std::move(reference));
  }
  return owners;
}

absl::StatusOr<nlohmann::json> OwnersForAdoption(const PlannedObject& planned,
                                                 const nlohmann::json& live,
                                                 const ObjectPlan& plan) {
  const auto replacement_of = [&plan](const nlohmann::json& reference) {
    const PlannedObject* const owner = plan.OwnerOf(reference);
    return owner != nullptr && owner->is_replaced() ? owner : nullptr;
  };
  nlohmann::json references = nlohmann::json::array();
  for (const nlohmann::json& reference : Array(live, "metadata.ownerReferences")) {
    if (replacement_of(reference) == nullptr) references.push_back(reference);
  }
  for (nlohmann::json reference : Array(planned.outline(), "metadata.ownerReferences")) {
    const PlannedObject* const owner = replacement_of(reference);
    if (owner == nullptr) continue;
    PINTLE_RETURN_IF_ERROR(CheckOwnerIsCreated(*owner));
    reference["uid"] = At(owner->live, "metadata.uid");
    if (!HasOwnerWithUid(live, Str(reference, "uid"))) references.push_back(std::move(reference));
  }
  return references;
}

}  // namespace pintle::server::undo
