#include "server/undo/plan/volume_storage.h"

#include <string_view>

#include "object/dotted_path.h"
#include "server/undo/plan/object_rules.h"

namespace pintle::server::undo {

VolumeStorage StorageOf(const Life& volume, bool has_gaps) {
  if (!volume.last->problem.ok()) return VolumeStorage::kUnknown;
  const nlohmann::json last = volume.last->object.Unpack();
  if (Str(last, kReclaimPolicy) == "Retain" || Str(last, "spec.claimRef.uid").empty())
    return VolumeStorage::kIntact;
  // The past ends before the volume did, as a backup does.
  if (!volume.deletion || volume.removed == INT64_MAX) return VolumeStorage::kUnknown;
  const std::string_view before_deletion = Str(last, "status.phase");
  const std::string_view phase = volume.final_phase.empty() ? before_deletion : volume.final_phase;
  // A provisioner deletes only the storage of a volume that is marked as released. So the storage
  // survives if the volume is removed while it is still bound, as by `etcdctl del` or by a person
  // who removes its finalizers.
  if (phase != "Released" && phase != "Failed")
    return has_gaps ? VolumeStorage::kUnknown : VolumeStorage::kIntact;
  // The provisioner deletes the object after the storage. If a person has deleted the released
  // volume instead, or the provisioner has failed, nothing tells how far it had come.
  const bool is_by_hand =
      before_deletion == "Released" && volume.deletion->author.role() == AuthorRole::kPerson;
  return phase == "Failed" || is_by_hand ? VolumeStorage::kUnknown : VolumeStorage::kReclaimed;
}

}  // namespace pintle::server::undo
