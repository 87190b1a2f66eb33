// MemberList: who belongs to the cluster, as a plain value: the part of the replicated state that
// the log's changes of members make. Pure functions, any thread; member_codec.h reads it.
//
// What is in it is the same on every member at the same position of the log.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "raft/types.h"
#include "server/replica/local_member.h"

namespace pintle::server::replica {

// The list (ReadMemberList). A store that has one always has kMembersMeta.
inline constexpr std::string_view kMembersMeta = "members";
inline constexpr std::string_view kMemberListMeta = "member_list";
inline constexpr std::string_view kRestoredMeta = "restored";
// The configuration as of the last applied entry (raft::EncodeConfChange without a context).
inline constexpr std::string_view kConfStateMeta = "conf_state";
// And the version that operators want to go back to: its text. Absent: none.
inline constexpr std::string_view kDowngradeMeta = "downgrade";
// There until a cluster that was an etcd's has begun its hash chain (RequestKind::kTakenOver).
inline constexpr std::string_view kTakenOverMeta = "taken_over";

struct MemberList {
  static constexpr size_t kMaxRemoved = 100000;  // 800 kB: a record of the store takes 1 MiB

  std::vector<ClusterMember> members;  // sorted by id
  std::vector<uint64_t> removed;       // for ever; in the order of removal
  uint32_t feature_level = 0;
  // A change that went with a joint configuration: counts once that one is left.
  struct Pending {
    uint64_t request_id = 0;
    MemberChange change;
  };
  std::optional<Pending> pending;

  const ClusterMember* Find(uint64_t id) const;
  bool WasRemoved(uint64_t id) const;
};

// What somebody who wants to join is told.
struct JoinFacts {
  uint64_t cluster_id = 0;
  raft::Index applied;  // the list is as of this entry, or of a later one
  MemberList list;
};

// The member with exactly these peer URLs, in whatever order; nullptr: none.
const ClusterMember* FindByPeerUrls(const MemberList& list,
                                    const std::vector<std::string>& peer_urls);

void Apply(const MemberChange& change, MemberList& list);

// What raft is asked for. The change has passed CheckMemberChange (member_rules.h).
raft::ConfState TargetOf(const MemberChange& change, const ClusterMember* member,
                         raft::ConfState conf_state);

}  // namespace pintle::server::replica
