// A Raft snapshot of etcd's: member/snap/<term>-<index>.snap. etcd 3.8 no longer writes them.
//
// The file is a SnapFile of proto/etcd/files.proto. Source: etcd's package
// server/etcdserver/api/snap. Any thread.
#pragma once

#include <optional>
#include <string>

#include "raft/types.h"
#include "server/storage/file_system.h"

namespace pintle::server::takeover {

struct EtcdSnap {
  raft::ConfState conf_state;
  std::string v2_store;
};

// nullopt: it is missing or corrupt.
std::optional<EtcdSnap> ReadEtcdSnap(storage::FileSystem& files, const std::string& folder,
                                     raft::EntryId id);

}  // namespace pintle::server::takeover
