// EtcdMembers: who belongs to an etcd's cluster as of one entry of its log: from Raft's newest
// snapshot (etcd_snap.h) and the changes of members behind it, as etcd would apply them. The bucket
// `members` of its database may name members that were removed long ago, also after an upgrade to
// 3.6, so it decides only where there is no snapshot file. Source: etcd's package membership.
//
// A plain value, one thread at a time. Errors: DATA_LOSS, FAILED_PRECONDITION; one line.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "raft/types.h"
#include "server/replica/local_member.h"
#include "server/storage/file_system.h"

namespace pintle::server::takeover {

class EtcdMembers {
 public:
  // As of the newest snapshot in the folder that is one of `noted` (EtcdWal::snapshots); without
  // one, as of the log's beginning, where there is nobody.
  static absl::StatusOr<EtcdMembers> Load(storage::FileSystem& files, const std::string& folder,
                                          const std::vector<raft::EntryId>& noted);

  // From the database alone, which holds everything up to `as_of`. NoteStored adds the members.
  static EtcdMembers OfDatabase(raft::EntryId as_of);
  bool is_of_database() const { return is_of_database_; }

  // The snapshot's, or the database's.
  const raft::EntryId& as_of() const { return as_of_; }
  // An entry with a change: a raftpb.ConfChange. One that etcd refuses at apply changes nothing.
  // The log does not say which learners etcd rejected for exceeding --max-learners, so a learner
  // beyond `max_learners` counts if the database has named it or once it is promoted.
  absl::Status Apply(std::string_view conf_change, int64_t max_learners = 1);
  // A record of the database's bucket `members`, or of `members_removed`. `id` is in hexadecimal.
  void NoteStored(std::string_view id, std::string_view json);
  void NoteRemoved(std::string_view id);

  raft::ConfState conf_state() const;
  // Sorted by id. Names and client URLs are the database's, until each member publishes its own.
  std::vector<replica::ClusterMember> list() const;

 private:
  struct Member {
    std::vector<std::string> peer_urls;
    bool is_learner = false;
  };

  absl::Status ParseStore(std::string_view json);
  bool Uses(const std::vector<std::string>& peer_urls, uint64_t but_for) const;
  void Add(uint64_t id, const Member& member, int64_t max_learners);
  void Promote(uint64_t id);

  raft::EntryId as_of_;
  std::map<uint64_t, Member> members_;
  std::set<uint64_t> removed_;
  std::map<uint64_t, replica::ClusterMember> stored_;  // also the removed ones
  bool is_of_database_ = false;
  std::map<uint64_t, Member> over_limit_;
};

}  // namespace pintle::server::takeover
