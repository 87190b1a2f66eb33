#include "server/undo/apply/object_check.h"

#include <algorithm>
#include <utility>

#include "base/status_macros.h"
#include "object/dotted_path.h"
#include "object/text.h"
#include "server/undo/plan/object_rules.h"

namespace pintle::server::undo {
namespace {

std::string TextOfReference(const ObjectReference& reference) {
  return StrCat(reference.api_version, " ", reference.kind, " ", reference.name_space, " ",
                reference.name);
}

}  // namespace

void ObjectCheck::ReadAhead(const std::vector<const PlannedObject*>& objects) {
  std::vector<absl::StatusOr<nlohmann::json>> live(objects.size());
  ForEachInParallel(api_, objects.size(), [&](size_t i) {
    live[i] = api_.GetOutline(ReferenceTo(objects[i]->outline()));
    return absl::OkStatus();
  }).IgnoreError();
  for (size_t i = 0; i < objects.size(); ++i)
    read_.emplace(TextOfReference(ReferenceTo(objects[i]->outline())), std::move(live[i]));
}

const absl::StatusOr<nlohmann::json>& ObjectCheck::Read(const ObjectReference& reference) {
  const auto [entry, is_new] = read_.try_emplace(TextOfReference(reference));
  if (is_new) entry->second = api_.GetOutline(reference);
  return entry->second;
}

bool ObjectCheck::IsGoneOrGoing(const ObjectReference& reference) {
  const absl::StatusOr<nlohmann::json>& live = Read(reference);
  return live.ok() && (live->is_null() || IsBeingDeleted(*live));
}

bool ObjectCheck::IsGarbage(const nlohmann::json& live) {
  // The early entry ends a cycle of owners.
  const auto [entry, is_new] = is_garbage_.emplace(Str(live, "metadata.uid"), false);
  const nlohmann::json& owners = Array(live, "metadata.ownerReferences");
  if (!is_new || owners.empty()) return entry->second;
  entry->second = std::ranges::all_of(owners, [&](const nlohmann::json& reference) {
    const ObjectReference name = ReferenceToOwner(reference, live);
    const absl::StatusOr<nlohmann::json>& owner = Read(name);
    // The garbage collector leaves an object alone whose owner's kind it does not know.
    if (!owner.ok() || !api_.Serves(name)) return false;
    if (At(*owner, "metadata.uid") != At(reference, "uid")) return true;
    if (!IsBeingDeleted(*owner)) return IsGarbage(*owner);
    return std::ranges::count(Array(*owner, "metadata.finalizers"), nlohmann::json("orphan")) == 0;
  });
  return entry->second;
}

absl::Status ObjectCheck::Verify(const PlannedObject& planned) {
  const ObjectReference reference = ReferenceTo(planned.outline());
  const absl::StatusOr<nlohmann::json>& live = Read(reference);
  PINTLE_RETURN_IF_ERROR(live.status());
  if (WasBeingDeletedAllAlong(*live, planned.outline())) return absl::OkStatus();
  if (IsGoneOrGoing(reference)) return absl::NotFoundError("it was deleted meanwhile");
  if (!reference.name_space.empty() && IsGoneOrGoing({"v1", "Namespace", "", reference.name_space}))
    return absl::NotFoundError("its namespace is being deleted");
  if (IsGarbage(*live))
    return absl::NotFoundError("its owners are deleted, so the garbage collector will delete it");
  const std::string volume(Str(planned.adjustments, "spec.volumeName"));
  if (planned.expects_volume && IsGoneOrGoing({"v1", "PersistentVolume", "", volume}))
    return absl::NotFoundError(StrCat("its volume ", volume, " is deleted"));
  return absl::OkStatus();
}

}  // namespace pintle::server::undo
