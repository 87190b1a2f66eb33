// Encodes the write-ahead log and the raft snapshot of an etcd member: the inverse of etcd_wal.h
// and etcd_members.h, which describe the formats. Pure functions, any thread.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "raft/types.h"
#include "server/replica/membership/member_list.h"

namespace pintle::server::takeover {

struct EtcdRaftState {
  struct Entry {
    raft::EntryId id;
    std::string request;  // an InternalRaftRequest; empty: a no-op
  };

  uint64_t cluster_id = 0;
  uint64_t member_id = 0;
  raft::HardState hard_state;
  raft::EntryId position;       // of the database
  replica::MemberList members;  // as of `position`
  std::vector<Entry> entries;   // after `position`
};

inline constexpr char kFirstEtcdWalName[] = "0000000000000000-0000000000000000.wal";
std::string EncodeEtcdWal(const EtcdRaftState& state);

std::string EtcdSnapName(const raft::EntryId& position);
std::string EncodeEtcdSnap(const EtcdRaftState& state);

}  // namespace pintle::server::takeover
