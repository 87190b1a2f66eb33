// Standby: a member's side of a live migration. It runs beside etcd, converts a snapshot, follows
// etcd's WAL, and takes over once etcd is fenced and dead (docs/decisions/0022-live-migration.md).
//
// Both steps block the thread that starts the member. Errors end the start; they are also left in
// the migration's directory for `pintle migrate`.
#pragma once

#include <functional>
#include <memory>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "server/convert/takeover/control_socket.h"
#include "server/convert/takeover/etcd_entry.h"
#include "server/convert/takeover/etcd_wal.h"
#include "server/convert/takeover/layout.h"
#include "server/convert/takeover/standby_proofs.h"
#include "server/replica/member/member.h"
#include "server/storage/data_dir.h"

namespace pintle::server::takeover {

class Standby {
 public:
  struct Options {
    Place etcd;
    Place target;  // for the migration's files and the copy: the same, except in a rehearsal
    storage::DataDirId new_id;
    EtcdSettings settings;
    StandbyTls tls;
    std::string ports;                         // on which it will listen
    std::function<bool(absl::Duration)> wait;  // false: a signal has come
    bool drops_v2_keys = false;                // also if the command has not said so
  };

  // Creates Pintle's copy of the data. Null: no migration is under way, or etcd has ended for good
  // before that, and its files must be converted as they are.
  static absl::StatusOr<std::unique_ptr<Standby>> Prepare(Options options);
  // `member` was opened on the copy, with MemberOptions::standby. Returns when it is active.
  absl::Status TakeOver(replica::Member& member);

 private:
  explicit Standby(Options options);

  absl::StatusOr<bool> MakeCopy();
  absl::Status Follow();
  absl::Status Pause(absl::Duration time);
  absl::Status Handle(ControlRequest request);
  absl::StatusOr<nlohmann::json> Prove(const std::string& action, ControlRequest& request) const;
  bool EtcdHasEnded();
  absl::Status Report(absl::Status status) const;

  Options options_;
  const std::unique_ptr<storage::FileSystem> files_;
  std::unique_ptr<storage::FileLock> own_lock_;
  std::unique_ptr<storage::FileLock> etcd_lock_;
  ControlListener control_;
  nlohmann::json status_;
  bool has_snapshot_ = false;
  // If etcd is not killed after all, it may need its ports again.
  absl::Time close_sockets_at_ = absl::InfiniteFuture();
  std::unique_ptr<EtcdWal> wal_;
  raft::EntryId position_;
  std::vector<int64_t> empty_records_;
  replica::Member* member_ = nullptr;
};

}  // namespace pintle::server::takeover
