// ExportMember: converts a stopped member's data to etcd's formats, the inverse of TakeOver.
//
// What is committed becomes etcd's database and a raft snapshot; later entries become etcd's
// log. IDs, term and vote are kept, so members that stopped at different entries converge by raft.
//
// One thread. The member's files are only read. Memory: the key index and the log's tail. Errors
// are one line and say what to do.
#pragma once

#include <string>

#include "absl/status/status.h"
#include "server/convert/offline/stopped_member.h"
#include "server/storage/file_system.h"

namespace pintle::server::takeover {

// Creates both directories. Their content is durable when it returns OK.
absl::Status ExportMember(storage::FileSystem& files, offline::StoppedMember& stopped,
                          const std::string& snap_dir, const std::string& wal_dir);

}  // namespace pintle::server::takeover
