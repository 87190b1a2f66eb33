#include "server/replica/cluster/downgrade_check.h"

#include <algorithm>
#include <string>
#include <string_view>

#include "absl/strings/str_cat.h"
#include "base/advice.h"
#include "base/byte_codec.h"
#include "raft/membership.h"
#include "server/replica/cluster/cluster.h"
#include "server/replica/codec/proposal_codec.h"

namespace pintle::server::replica {
namespace {

// The highest of any state that the member passes through: it may lead before it has applied all.
struct DowngradeFacts {
  uint32_t cluster_level = 0;
  uint32_t own_level = 0;
  bool begins_timeline = false;

  void Add(uint64_t self, std::string_view payload) {
    DecodedProposal proposal;
    if (!DecodeProposal(payload, proposal)) return;
    if (proposal.kind == RequestKind::kTimeline) begins_timeline = true;
    uint32_t level = 0;
    if (proposal.kind == RequestKind::kFeatureLevel &&
        base::ByteReader(proposal.body).TakeFixed32(level))
      cluster_level = std::max(cluster_level, level);
    ClusterMember member;
    if (proposal.kind == RequestKind::kMemberAttributes &&
        DecodeAttributes(proposal.body, member) && member.id == self)
      own_level = std::max(own_level, member.feature_level);
  }
};

absl::Status MustServeFirst(const std::string& why) {
  return base::WithAdvice(absl::FailedPreconditionError(why),
                          "Start the member with this release, and wait until it has served for a "
                          "few seconds. Then stop it normally, and run this command again.");
}

}  // namespace

absl::Status CheckDowngrade(uint64_t self, const MemberList& list, const Timeline& timeline,
                            std::span<const raft::Entry> unapplied) {
  DowngradeFacts facts{.cluster_level = list.feature_level};
  if (const ClusterMember* own = list.Find(self)) facts.own_level = own->feature_level;
  for (const raft::Entry& entry : unapplied) {
    raft::ConfChange change;
    if (entry.kind == raft::EntryKind::kNormal) facts.Add(self, entry.bytes());
    if (entry.kind == raft::EntryKind::kConfChange && raft::DecodeConfChange(entry.bytes(), change))
      facts.Add(self, change.context);
  }
  if (facts.cluster_level > kMaxDowngradeFeatureLevel) {
    return base::WithAdvice(absl::FailedPreconditionError(absl::StrCat(
                                "the cluster uses feature level ", facts.cluster_level,
                                ", and release 1.0.0 supports only ", kMaxDowngradeFeatureLevel)),
                            "To return to that release, restore a backup with it.");
  }
  // Only its own level stays as it is while the member is stopped (LevelToPublish).
  if (facts.own_level > kMaxDowngradeFeatureLevel) {
    return MustServeFirst(absl::StrCat("this member has published feature level ", facts.own_level,
                                       ", which would stop release 1.0.0 once it leads"));
  }
  // A later leader of this release would begin the timeline, and so stop the members of 1.0.0.
  if (timeline.is_pending() && !WasSkipped(timeline, list)) {
    return MustServeFirst(
        "the restore has not raised the revision or begun its timeline yet, and release 1.0.0 "
        "would not");
  }
  if (!facts.begins_timeline) return absl::OkStatus();
  return MustServeFirst(
      "the WAL has the entry of a recovery or a restore, which release 1.0.0 cannot apply");
}

}  // namespace pintle::server::replica
