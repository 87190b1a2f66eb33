// EtcdTail: the committed entries of a running etcd's WAL, each once. One thread.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "server/convert/takeover/etcd_wal.h"
#include "server/convert/takeover/layout.h"

namespace pintle::server::takeover {

class EtcdTail {
 public:
  static absl::StatusOr<EtcdTail> Open(storage::FileSystem& files, const Place& etcd);

  const EtcdWal& wal() const { return *wal_; }
  void SkipTo(raft::Index last) { next_ = last + 1; }
  // The normal entries since the last call. Those that etcd has deleted meanwhile are left out.
  absl::Status Read(absl::FunctionRef<void(raft::Index, std::string_view data)> visit);

 private:
  EtcdTail(storage::FileSystem& files, std::string folder)
      : files_(&files), folder_(std::move(folder)) {}
  absl::Status Reopen();

  storage::FileSystem* files_;
  std::string folder_;
  std::unique_ptr<EtcdWal> wal_;
  raft::Index next_;
};

}  // namespace pintle::server::takeover
