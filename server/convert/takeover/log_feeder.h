// LogFeeder: passes etcd's WAL to a standby member, as a leader would pass its log.
//
// One thread, not the member's. Errors: ABORTED or FAILED_PRECONDITION if the log cannot be
// followed; the copy is then of no use.
#pragma once

#include <memory>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "server/convert/takeover/etcd_entry.h"
#include "server/convert/takeover/etcd_wal.h"
#include "server/convert/takeover/v2_keys.h"
#include "server/replica/member/member.h"

namespace pintle::server::takeover {

class LogFeeder {
 public:
  // `position`: the last entry in the member's store.
  LogFeeder(replica::Member& member, std::unique_ptr<EtcdWal> wal, raft::EntryId position,
            const EtcdSettings& settings)
      : member_(member), wal_(std::move(wal)), settings_(settings), fed_(position) {}

  // Feeds one batch of committed entries. True: there are no more for now.
  absl::StatusOr<bool> Step();
  // etcd is dead. When this returns, the member durably has etcd's whole log, and a term in which
  // etcd has not voted.
  absl::Status Finish();
  // Those that the entries so far have created.
  const V2Keys& v2_keys() const { return v2_keys_; }

 private:
  raft::Term Term() const;
  void Send(raft::Term term, raft::MessageBody body);
  absl::Status FeedBatch(raft::Index last);
  absl::Status WaitUntilStored(raft::Index applied);

  replica::Member& member_;
  const std::unique_ptr<EtcdWal> wal_;
  const EtcdSettings settings_;
  raft::EntryId fed_;
  V2Keys v2_keys_{""};
  std::vector<std::vector<Login>> logins_;  // of the entries that are being applied
};

}  // namespace pintle::server::takeover
