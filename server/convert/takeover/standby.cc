#include "server/convert/takeover/standby.h"

#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/log.h"
#include "base/monotonic_clock.h"
#include "base/status_macros.h"
#include "net/io/listen.h"
#include "server/convert/backup/guard_file.h"
#include "server/convert/takeover/auth_listing.h"
#include "server/convert/takeover/live_files.h"
#include "server/convert/takeover/log_feeder.h"
#include "server/convert/takeover/take_over.h"
#include "server/storage/log/checked_text.h"

namespace pintle::server::takeover {
namespace {

using Writer = EtcdWal::Writer;

constexpr absl::Duration kPollInterval = absl::Milliseconds(20);
constexpr absl::Duration kPollIntervalAtSwitch = absl::Milliseconds(1);
constexpr absl::Duration kKeepSockets = absl::Seconds(10);

}  // namespace

Standby::Standby(Options options)
    : options_(std::move(options)), files_(storage::MakePosixFileSystem()) {}

absl::StatusOr<std::unique_ptr<Standby>> Standby::Prepare(Options options) {
  std::unique_ptr<Standby> standby(new Standby(std::move(options)));
  storage::FileSystem& files = *standby->files_;
  const Place& target = standby->options_.target;
  const bool wanted = files.Exists(target.data_dir + kDirectory);
  if (wanted) {
    PINTLE_ASSIGN_OR_RETURN(standby->own_lock_, files.Lock(target.data_dir + kLockFile));
  }
  PINTLE_RETURN_IF_ERROR(Recover(files, target));
  if (!wanted || IsMigrated(files, target.data_dir) || standby->EtcdHasEnded()) return nullptr;
  const absl::StatusOr<bool> copied = standby->MakeCopy();
  PINTLE_RETURN_IF_ERROR(standby->Report(copied.status()));
  if (!*copied) return nullptr;
  return standby;
}

absl::StatusOr<bool> Standby::MakeCopy() {
  const Place& etcd = options_.etcd;
  const Place& target = options_.target;
  base::LogInfo("standing by for pintle migrate; etcd still serves");
  PINTLE_ASSIGN_OR_RETURN(
      wal_, EtcdWal::Read(*files_, EtcdWalFolder(etcd), Unreported, Writer::kRunning));
  PINTLE_ASSIGN_OR_RETURN(control_, ControlListener::Open(target.data_dir));
  status_ = {{"stage", "waiting"}};
  while (!has_snapshot_) {
    if (EtcdHasEnded()) return false;
    PINTLE_RETURN_IF_ERROR(wal_->ReadMore(Writer::kRunning));
    PINTLE_RETURN_IF_ERROR(Pause(kPollInterval));
  }
  options_.settings.version = NotedVersion(*files_, target.data_dir);
  PINTLE_ASSIGN_OR_RETURN(
      EtcdMember member, OpenRunningEtcdMember(*files_, etcd.data_dir, std::move(wal_),
                                               target.data_dir + kSnapshotFile, options_.settings));
  const auto progress = [&](const char*, uint64_t done, uint64_t all) {
    status_ = {{"stage", "converting"}, {"done", done}, {"all", all}};
    PINTLE_RETURN_IF_ERROR(member.wal->ReadMore(Writer::kRunning));
    return Pause(absl::ZeroDuration());
  };
  const auto mark = [this](const std::string& own_dir) {
    return storage::WriteDurably(*files_, own_dir + kCopyMarker, "");
  };
  PINTLE_ASSIGN_OR_RETURN(TakenOver converted,
                          Convert(*files_, target, member, options_.new_id, progress, mark));
  empty_records_ = std::move(converted.content.empty_records);
  wal_ = std::move(member.wal);
  position_ = member.position;
  PINTLE_RETURN_IF_ERROR(files_->Remove(target.data_dir + kSnapshotFile));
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
  // A client may have written one after the command's last comparison.
  if (!options_.drops_v2_keys && !files_->Exists(options_.etcd.data_dir + kDropsV2File))
    PINTLE_RETURN_IF_ERROR(feeder.v2_keys().CheckNone(absl::Now()));
  PINTLE_RETURN_IF_ERROR(Commit(*files_, options_.etcd));
  return member_->Activate();
}

absl::Status Standby::Pause(absl::Duration time) {
  if (!options_.wait(time)) return absl::CancelledError("Pintle was stopped");
  if (base::MonotonicNow() > close_sockets_at_) {
    close_sockets_at_ = absl::InfiniteFuture();
    net::CloseInheritedSockets();
  }
  std::optional<ControlRequest> request = control_.Take();
  return request ? Handle(*std::move(request)) : absl::OkStatus();
}

absl::StatusOr<nlohmann::json> Standby::Prove(const std::string& action,
                                              ControlRequest& request) const {
  if (member_ == nullptr) return absl::UnavailableError("the copy is not complete");
  if (action == "hash" && request.body["revision"].is_number_integer())
    return HashAsEtcd(*member_, request.body["revision"], empty_records_);
  absl::Status done = absl::InvalidArgumentError("malformed request");
  if (action == "peers") done = ProvePeerConnections(*member_, options_.tls);
  if (action == "client" && request.sockets.size() == 1)
    done = ProveClientConnection(request.sockets.front(), options_.tls);
  if (action == "leases") {
    std::string ids;
    for (const kv::LeaseInfo& lease : member_->view()->Leases())
      absl::StrAppend(&ids, lease.id.value(), "\n");
    done = storage::WriteDurably(*files_, options_.target.data_dir + kLeasesFile, ids);
  }
  if (action == "auth") {
    done =
        storage::WriteDurably(*files_, options_.target.data_dir + kAuthFile,
                              absl::StrJoin(AuthListing::Of(member_->view()->auth()).lines, "\n"));
  }
  PINTLE_RETURN_IF_ERROR(done);
  return status_;
}

absl::Status Standby::Handle(ControlRequest request) {
  const std::string action = request.body["do"];
  if (action == "hash" || action == "leases" || action == "auth" || action == "peers" ||
      action == "client") {
    const absl::StatusOr<nlohmann::json> proof = Prove(action, request);
    request.Respond(proof.ok() ? *proof
                               : nlohmann::json{{"error", std::string(proof.status().message())}});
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
    for (storage::Descriptor& socket : request.sockets)
      net::InheritListeningSocket(socket.Release());
    close_sockets_at_ = base::MonotonicNow() + kKeepSockets;
  }
  status_["network"] = NetworkOf("self");
  status_["ports"] = options_.ports;
  request.Respond(status_);
  return action == "quit" ? absl::CancelledError("the migration was aborted") : absl::OkStatus();
}

// Without the fence, etcd may only be restarting.
bool Standby::EtcdHasEnded() {
  const std::string& data_dir = options_.etcd.data_dir;
  if (!IsFenced(*files_, options_.target.data_dir)) return false;
  absl::StatusOr<std::unique_ptr<storage::FileLock>> lock =
      LockOutEtcd(*files_, data_dir, EtcdWalFolder(options_.etcd));
  if (lock.ok()) etcd_lock_ = *std::move(lock);
  return etcd_lock_ != nullptr;
}

absl::Status Standby::Report(absl::Status status) const {
  if (!status.ok()) {
    storage::WriteDurably(*files_, options_.target.data_dir + kErrorFile,
                          std::string(status.message()))
        .IgnoreError();
  }
  return status;
}

}  // namespace pintle::server::takeover
