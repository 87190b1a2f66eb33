// EtcdMembers: who belongs to an etcd's cluster as of one entry of its log: from raft's newest
// snapshot (member/snap/<term>-<index>.snap) and the changes of members behind it, as etcd would
// apply them. (The bucket `members` of its database may name members that were removed long ago.)
//
// A .snap file is a snappb.Snapshot: CRC-32C 1, data 2; the data is a raftpb.Snapshot: etcd's v2
// store in JSON 1, metadata 2 {configuration 1, index 2, term 3}. Source: etcd's packages
// server/etcdserver/api/snap and membership.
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

  // The snapshot's.
  const raft::EntryId& as_of() const { return as_of_; }
  // An entry with a change: a raftpb.ConfChange. One that etcd refuses at apply changes nothing.
  // The log does not say which learners etcd rejected for exceeding --max-learners, so a learner
  // beyond `max_learners` counts if NoteAccepted has named it or once it is promoted.
  absl::Status Apply(std::string_view conf_change, int64_t max_learners = 1);
  // `id`, in hexadecimal, is or was a member according to etcd's database.
  void NoteAccepted(std::string_view id);

  raft::ConfState conf_state() const;
  // With ids, peer URLs, and whether they learn; sorted by id. Each says its name when it starts.
  std::vector<replica::ClusterMember> list() const;

 private:
  struct Member {
    std::vector<std::string> peer_urls;
    bool is_learner = false;
  };

  absl::Status Parse(std::string_view file);
  absl::Status ParseMetadata(std::string_view metadata);
  absl::Status ParseStore(std::string_view json);
  bool Uses(const std::vector<std::string>& peer_urls, uint64_t but_for) const;
  void Add(uint64_t id, const Member& member, int64_t max_learners);
  void Promote(uint64_t id);

  raft::EntryId as_of_;
  std::map<uint64_t, Member> members_;
  std::set<uint64_t> removed_;
  std::set<uint64_t> accepted_;
  std::map<uint64_t, Member> over_limit_;
};

}  // namespace pintle::server::takeover
