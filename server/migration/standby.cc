#include "server/migration/standby.h"

#include <string>
#include <utility>

#include "absl/time/clock.h"
#include "base/log.h"
#include "base/status_macros.h"
#include "net/io/listen.h"
#include "server/backup/guard_file.h"
#include "server/migration/directory.h"
#include "server/migration/log_feeder.h"
#include "server/storage/log/checked_text.h"
#include "server/takeover/take_over.h"

namespace pintle::server::migration {
namespace {

using Writer = takeover::EtcdWal::Writer;

constexpr absl::Duration kPollInterval = absl::Milliseconds(20);
constexpr absl::Duration kPollIntervalAtSwitch = absl::Milliseconds(1);
constexpr absl::Duration kKeepSockets = absl::Seconds(10);

}  // namespace

Standby::Standby(Options options)
    : options_(std::move(options)), files_(storage::MakePosixFileSystem()) {}

absl::StatusOr<std::unique_ptr<Standby>> Standby::Prepare(Options options) {
  std::unique_ptr<Standby> standby(new Standby(std::move(options)));
  storage::FileSystem& files = *standby->files_;
  const takeover::Place& etcd = standby->options_.etcd;
  const bool wanted = files.Exists(etcd.data_dir + kDirectory);
  if (wanted) {
    PINTLE_ASSIGN_OR_RETURN(standby->own_lock_, files.Lock(etcd.data_dir + kLockFile));
  }
  PINTLE_RETURN_IF_ERROR(Recover(files, etcd));
  if (!wanted || IsMigrated(files, etcd.data_dir) || standby->EtcdHasEnded()) return nullptr;
  const absl::StatusOr<bool> copied = standby->MakeCopy();
  PINTLE_RETURN_IF_ERROR(standby->Report(copied.status()));
  if (!*copied) return nullptr;
  return standby;
}

absl::StatusOr<bool> Standby::MakeCopy() {
  const takeover::Place& etcd = options_.etcd;
  base::LogInfo("standing by for pintle migrate; etcd still serves");
  PINTLE_ASSIGN_OR_RETURN(wal_, takeover::EtcdWal::Read(*files_, takeover::EtcdWalFolder(etcd),
                                                        takeover::Unreported, Writer::kRunning));
  PINTLE_ASSIGN_OR_RETURN(control_, ControlListener::Open(etcd.data_dir));
  status_ = {{"stage", "waiting"}};
  while (!has_snapshot_) {
    if (EtcdHasEnded()) return false;
    PINTLE_RETURN_IF_ERROR(wal_->ReadMore(Writer::kRunning));
    PINTLE_RETURN_IF_ERROR(Pause(kPollInterval));
  }
  PINTLE_ASSIGN_OR_RETURN(
      takeover::EtcdMember member,
      takeover::OpenRunningEtcdMember(*files_, etcd.data_dir, std::move(wal_),
                                      etcd.data_dir + kSnapshotFile, options_.settings));
  const auto progress = [&](const char*, uint64_t done, uint64_t all) {
    status_ = {{"stage", "converting"}, {"done", done}, {"all", all}};
    PINTLE_RETURN_IF_ERROR(member.wal->ReadMore(Writer::kRunning));
    return Pause(absl::ZeroDuration());
  };
  const auto mark = [this](const std::string& own_dir) {
    return storage::WriteDurably(*files_, own_dir + kCopyMarker, "");
  };
  PINTLE_RETURN_IF_ERROR(
      takeover::Convert(*files_, etcd, member, options_.new_id, progress, mark).status());
  wal_ = std::move(member.wal);
  position_ = member.position;
  PINTLE_RETURN_IF_ERROR(files_->Remove(etcd.data_dir + kSnapshotFile));
  return true;
}

absl::Status Standby::TakeOver(replica::Member& member) {
  member_ = &member;
  return Report(Follow());
}

absl::Status Standby::Follow() {
  // The member's log may already show later entries to be committed, and ignores what is older.
  const raft::Index committed(member_->status().committed_index);
  if (committed > position_.index) position_ = {raft::Term(wal_->At(committed).term), committed};
  LogFeeder feeder(*member_, std::move(wal_), position_, options_.settings);
  base::LogInfo("following etcd's WAL from entry {}", position_.index.value());
  while (!EtcdHasEnded()) {
    PINTLE_ASSIGN_OR_RETURN(const bool caught_up, feeder.Step());
    status_ = {{"stage", "following"},
               {"revision", member_->view()->revision()},
               {"caught_up", caught_up}};
    if (member_->auth_enabled()) status_["auth_revision"] = member_->view()->auth().revision();
    const bool switching = close_sockets_at_ != absl::InfiniteFuture();
    const absl::Duration interval = switching ? kPollIntervalAtSwitch : kPollInterval;
    PINTLE_RETURN_IF_ERROR(Pause(caught_up ? interval : absl::ZeroDuration()));
  }
  base::LogInfo("etcd has ended; taking its place");
  PINTLE_RETURN_IF_ERROR(feeder.Finish());
  PINTLE_RETURN_IF_ERROR(Commit(*files_, options_.etcd));
  return member_->Activate();
}

absl::Status Standby::Pause(absl::Duration time) {
  if (!options_.wait(time)) return absl::CancelledError("Pintle was stopped");
  if (absl::Now() > close_sockets_at_) {
    close_sockets_at_ = absl::InfiniteFuture();
    net::CloseInheritedSockets();
  }
  std::optional<ControlRequest> request = control_.Take();
  return request ? Handle(*std::move(request)) : absl::OkStatus();
}

absl::Status Standby::Handle(ControlRequest request) {
  const std::string action = request.body["do"];
  if (action == "hash" && member_ != nullptr && request.body["revision"].is_number_integer()) {
    const int64_t revision = request.body["revision"];
    member_->HashKv(revision, [request = std::move(request)](const auto& answer) {
      if (!answer.ok()) return request.Respond({{"error", std::string(answer.status().message())}});
      request.Respond({{"hash", answer->hash},
                       {"compact_revision", answer->compact_revision},
                       {"hash_revision", answer->hash_revision}});
    });
    return absl::OkStatus();
  }
  // At another revision, a password change may have withdrawn them. The next copy makes up for it.
  if (action == "adopt" && status_.contains("auth_revision") &&
      status_["auth_revision"] == request.body["auth_revision"]) {
    for (const auto& [token, user] : request.body["tokens"].items()) {
      if (user.is_string()) member_->AdoptToken(token, user);
    }
  }
  if (action == "convert" && !std::exchange(has_snapshot_, true))
    status_ = {{"stage", "converting"}, {"done", 0}, {"all", 0}};
  if (action == "inherit") {
    net::CloseInheritedSockets();
    for (Descriptor& socket : request.sockets) net::InheritListeningSocket(socket.Release());
    close_sockets_at_ = absl::Now() + kKeepSockets;
  }
  request.Respond(status_);
  return action == "quit" ? absl::CancelledError("the migration was aborted") : absl::OkStatus();
}

// Without the fence, etcd may only be restarting.
bool Standby::EtcdHasEnded() {
  const std::string& data_dir = options_.etcd.data_dir;
  if (!IsFenced(*files_, data_dir)) return false;
  absl::StatusOr<std::unique_ptr<storage::FileLock>> lock =
      takeover::LockOutEtcd(*files_, data_dir, takeover::EtcdWalFolder(options_.etcd));
  if (lock.ok()) etcd_lock_ = *std::move(lock);
  return etcd_lock_ != nullptr;
}

absl::Status Standby::Report(absl::Status status) const {
  if (!status.ok()) {
    storage::WriteDurably(*files_, options_.etcd.data_dir + kErrorFile,
                          std::string(status.message()))
        .IgnoreError();
  }
  return status;
}

}  // namespace pintle::server::migration
