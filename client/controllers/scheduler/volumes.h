// VolumeFilter: where one pod's volumes can be mounted. Pure; valid until the pod or the cluster
// changes.
//
// Covers bound claims (node affinity, zone labels, ReadWriteOncePod), CSI attachment limits, and
// inline disks that cannot be shared. It binds and provisions nothing, so an unbound claim blocks
// the pod.
#pragma once

#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "client/controllers/scheduler/cluster_state.h"

namespace pintle::client::controllers {

class VolumeFilter {
 public:
  VolumeFilter(const Json& pod, const ClusterState& cluster);

  const std::string& blocked() const { return blocked_; }  // why no node will do, or empty
  std::string_view Reject(const NodeState& node) const;    // the reason, or empty

 private:
  using Attachments = std::map<std::string, std::set<std::string>>;  // volume handles by CSI driver

  std::string AddClaim(const Json& volume);
  bool InUse(const std::string& claim) const;
  bool HasDiskConflict(const NodeState& node) const;
  void AddAttachments(const Json& pod, Attachments& attachments) const;
  bool ExceedsAttachmentLimit(const NodeState& node) const;

  const Json& pod_;
  const ClusterState& cluster_;
  std::string blocked_;
  bool exclusive_claim_in_use_ = false;
  std::vector<ObjectPtr> persistent_volumes_;
  std::vector<const Json*> inline_disks_;
  Attachments attachments_;
};

}  // namespace pintle::client::controllers
