#include "server/convert/takeover/etcd_tail.h"

#include <algorithm>

#include "base/status_macros.h"
#include "server/convert/takeover/etcd_member.h"

namespace pintle::server::takeover {

absl::StatusOr<EtcdTail> EtcdTail::Open(storage::FileSystem& files, const Place& etcd) {
  EtcdTail tail(files, EtcdWalFolder(etcd));
  PINTLE_RETURN_IF_ERROR(tail.Reopen());
  return tail;
}

absl::Status EtcdTail::Reopen() {
  PINTLE_ASSIGN_OR_RETURN(wal_,
                          EtcdWal::Read(*files_, folder_, Unreported, EtcdWal::Writer::kRunning));
  return absl::OkStatus();
}

absl::Status EtcdTail::Read(absl::FunctionRef<void(raft::Index, std::string_view)> visit) {
  if (!wal_->ReadMore(EtcdWal::Writer::kRunning).ok()) PINTLE_RETURN_IF_ERROR(Reopen());
  const raft::Index committed = std::min(wal_->hard_state().commit_index, wal_->last());
  for (next_ = std::max(next_, wal_->first()); next_ <= committed; next_ = next_ + 1) {
    if (wal_->At(next_).type != EtcdEntryType::kNormal) continue;
    PINTLE_ASSIGN_OR_RETURN(const std::string data, wal_->DataOf(next_));
    visit(next_, data);
  }
  wal_->DropBefore(committed);
  return absl::OkStatus();
}

}  // namespace pintle::server::takeover
