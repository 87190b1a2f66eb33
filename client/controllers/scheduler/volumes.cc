#include "client/controllers/scheduler/volumes.h"

#include <algorithm>

#include "absl/strings/str_split.h"
#include "client/controllers/scheduler/matching.h"

namespace pintle::client::controllers {
namespace {

// In-tree volume sources that a CSI driver attaches.
struct MigratedSource {
  const char* handle_path;
  const char* driver;
};
constexpr MigratedSource kMigratedSources[] = {
    {"awsElasticBlockStore.volumeID", "ebs.csi.aws.com"},
    {"azureDisk.diskURI", "disk.csi.azure.com"},
    {"cinder.volumeID", "cinder.csi.openstack.org"},
    {"gcePersistentDisk.pdName", "pd.csi.storage.gke.io"},
    {"portworxVolume.volumeID", "pxd.portworx.com"},
    {"vsphereVolume.volumePath", "csi.vsphere.vmware.com"}};

// Inline disks that two pods of one node cannot both mount.
struct ExclusiveDisk {
  const char* source;
  const char* id;
  bool readers_may_share;
};
constexpr ExclusiveDisk kExclusiveDisks[] = {{"awsElasticBlockStore", "volumeID", false},
                                             {"gcePersistentDisk", "pdName", true},
                                             {"iscsi", "iqn", true},
                                             {"rbd", "image", true}};

struct TopologyLabel {
  const char* current;
  const char* deprecated;
};
constexpr TopologyLabel kVolumeTopologyLabels[] = {
    {"topology.kubernetes.io/zone", "failure-domain.beta.kubernetes.io/zone"},
    {"topology.kubernetes.io/region", "failure-domain.beta.kubernetes.io/region"}};

// Empty for a volume without a claim.
std::string ClaimNameOf(const Json& pod, const Json& volume) {
  if (At(volume, "ephemeral").is_null())
    return std::string(Str(volume, "persistentVolumeClaim.claimName"));
  return std::string(Name(pod)).append("-").append(Str(volume, "name"));
}

bool DisksConflict(const Json& one, const Json& other) {
  return std::ranges::any_of(kExclusiveDisks, [&](const ExclusiveDisk& kind) {
    const Json& a = At(one, kind.source);
    const Json& b = At(other, kind.source);
    if (a.is_null() || Str(a, kind.id) != Str(b, kind.id) || Str(a, "pool") != Str(b, "pool"))
      return false;
    return !(kind.readers_may_share && Bool(a, "readOnly") && Bool(b, "readOnly"));
  });
}

bool InVolumeZone(const Json& persistent_volume, const NodeState& node) {
  bool node_has_labels = false;  // a cluster of one zone need not label its nodes
  bool matches = true;
  for (const auto& [current, deprecated] : kVolumeTopologyLabels) {
    const std::string* value = node.FindLabel(current);
    if (value == nullptr) value = node.FindLabel(deprecated);
    node_has_labels |= value != nullptr;
    for (const char* key : {current, deprecated}) {
      const std::string label(Label(persistent_volume, key));
      const std::set<std::string> allowed = absl::StrSplit(label, "__", absl::SkipEmpty());
      matches &= allowed.empty() || (value != nullptr && allowed.contains(*value));
    }
  }
  return matches || !node_has_labels;
}

}  // namespace

VolumeFilter::VolumeFilter(const Json& pod, const ClusterState& cluster)
    : pod_(pod), cluster_(cluster) {
  for (const Json& volume : Array(pod, "spec.volumes")) {
    if (blocked_.empty()) blocked_ = AddClaim(volume);
    const auto is_kind = [&](const ExclusiveDisk& kind) { return volume.contains(kind.source); };
    if (std::ranges::any_of(kExclusiveDisks, is_kind)) inline_disks_.push_back(&volume);
  }
  AddAttachments(pod, attachments_);
}

// Returns why the claim cannot be used.
std::string VolumeFilter::AddClaim(const Json& volume) {
  const std::string name = ClaimNameOf(pod_, volume);
  if (name.empty()) return {};
  const std::string subject = "persistentvolumeclaim \"" + name + "\"";
  const bool ephemeral = !At(volume, "ephemeral").is_null();
  const ObjectPtr claim = cluster_.Find(PersistentVolumeClaims(), MakeKey(Namespace(pod_), name));
  if (claim == nullptr) {
    return ephemeral ? "waiting for ephemeral volume controller to create the " + subject
                     : subject + " not found";
  }
  if (Deleting(*claim)) return subject + " is being deleted";
  if (ephemeral && Str(ControllerRef(*claim), "uid") != Uid(pod_)) {
    return "PVC " + KeyOf(*claim) + " was not created for pod " + KeyOf(pod_) +
           " (pod is not owner)";
  }
  const std::string volume_name(Str(*claim, "spec.volumeName"));
  const std::string_view phase = Str(*claim, "status.phase");
  if (phase == "Lost")
    return subject + " bound to non-existent persistentvolume \"" + volume_name + "\"";
  const bool bound =
      phase == "Bound" || !Annotation(*claim, "pv.kubernetes.io/bind-completed").empty();
  if (!bound || volume_name.empty()) {
    const ObjectPtr storage_class =
        cluster_.Find(StorageClasses(), std::string(Str(*claim, "spec.storageClassName")));
    const bool late = storage_class != nullptr &&
                      Str(*storage_class, "volumeBindingMode") == "WaitForFirstConsumer";
    return late && volume_name.empty()
               ? subject + " is waiting for its first consumer, which requires kube-scheduler"
               : "pod has unbound immediate PersistentVolumeClaims";
  }
  ObjectPtr persistent_volume = cluster_.Find(PersistentVolumes(), volume_name);
  if (persistent_volume == nullptr) return "persistentvolume \"" + volume_name + "\" not found";
  persistent_volumes_.push_back(std::move(persistent_volume));
  for (const Json& mode : Array(*claim, "spec.accessModes")) {
    exclusive_claim_in_use_ |= mode == "ReadWriteOncePod" && InUse(name);
  }
  return {};
}

bool VolumeFilter::InUse(const std::string& claim) const {
  bool used = false;
  cluster_.ForEachNode([&](const NodeState& node) {
    for (const auto& [key, other] : node.pods) {
      if (Namespace(*other.object) != Namespace(pod_)) continue;
      for (const Json& volume : Array(*other.object, "spec.volumes"))
        used |= ClaimNameOf(*other.object, volume) == claim;
    }
  });
  return used;
}

bool VolumeFilter::HasDiskConflict(const NodeState& node) const {
  for (const Json* disk : inline_disks_) {
    for (const auto& [key, other] : node.pods) {
      for (const Json& volume : Array(*other.object, "spec.volumes")) {
        if (DisksConflict(*disk, volume)) return true;
      }
    }
  }
  return false;
}

void VolumeFilter::AddAttachments(const Json& pod, Attachments& attachments) const {
  const auto add = [&](const Json& source) {
    const std::string_view handle = Str(source, "csi.volumeHandle");
    if (!handle.empty()) attachments[std::string(Str(source, "csi.driver"))].emplace(handle);
    for (const auto& [path, driver] : kMigratedSources) {
      if (!Str(source, path).empty()) attachments[driver].emplace(Str(source, path));
    }
  };
  for (const Json& volume : Array(pod, "spec.volumes")) {
    add(volume);
    const ObjectPtr claim =
        cluster_.Find(PersistentVolumeClaims(), MakeKey(Namespace(pod), ClaimNameOf(pod, volume)));
    if (claim == nullptr) continue;
    const ObjectPtr bound =
        cluster_.Find(PersistentVolumes(), std::string(Str(*claim, "spec.volumeName")));
    if (bound != nullptr) add(At(*bound, "spec"));
  }
}

bool VolumeFilter::ExceedsAttachmentLimit(const NodeState& node) const {
  if (attachments_.empty()) return false;
  const ObjectPtr csi_node = cluster_.Find(CsiNodes(), KeyOf(*node.object));
  if (csi_node == nullptr) return false;
  Attachments attached;
  for (const auto& [key, other] : node.pods) AddAttachments(*other.object, attached);
  for (const Json& driver : Array(*csi_node, "spec.drivers")) {
    const auto wanted = attachments_.find(std::string(Str(driver, "name")));
    const int64_t limit = Int(driver, "allocatable.count", -1);
    if (wanted == attachments_.end() || limit < 0) continue;
    std::set<std::string>& handles = attached[wanted->first];
    const size_t before = handles.size();
    handles.insert(wanted->second.begin(), wanted->second.end());
    if (handles.size() > before && std::ssize(handles) > limit) return true;
  }
  return false;
}

std::string_view VolumeFilter::Reject(const NodeState& node) const {
  if (HasDiskConflict(node)) return "node(s) had no available disk";
  if (exclusive_claim_in_use_) {
    return "node(s) unavailable due to PersistentVolumeClaim with ReadWriteOncePod access mode "
           "already in-use by another pod";
  }
  if (ExceedsAttachmentLimit(node)) return "node(s) exceed max volume count";
  for (const ObjectPtr& volume : persistent_volumes_) {
    if (!MatchesNodeSelector(At(*volume, "spec.nodeAffinity.required"), node)) {
      return "node(s) didn't match PersistentVolume's node affinity";
    }
    if (!InVolumeZone(*volume, node)) return "node(s) had no available volume zone";
  }
  return {};
}

}  // namespace pintle::client::controllers
