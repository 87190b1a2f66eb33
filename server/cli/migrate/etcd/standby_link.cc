#include "server/cli/migrate/etcd/standby_link.h"

#include <sys/socket.h>
#include <sys/stat.h>

#include <array>
#include <cerrno>
#include <future>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "base/monotonic_clock.h"
#include "net/tls/blocking_handshake.h"
#include "proto/etcd/rpc.pb.h"
#include "server/cli/client/download.h"
#include "server/cli/core/terminal.h"
#include "server/convert/takeover/control_socket.h"
#include "server/convert/takeover/live_files.h"
#include "server/convert/takeover/standby_proofs.h"
#include "server/storage/layout.h"
#include "server/storage/log/checked_text.h"

namespace pintle::server::cli {
namespace {

absl::Status StandbyRestarted() { return absl::AbortedError("Pintle has restarted: see its log"); }

}  // namespace

void StandbyLink::Tell(const std::string& text) const {
  if (!is_quiet_) Say(text);
}

absl::Status StandbyLink::MakeDirectory() {
  PINTLE_RETURN_IF_ERROR(storage::MakeFolders(*files_, directory_ + takeover::kDirectory));
  PINTLE_RETURN_IF_ERROR(GiveToStandby(takeover::kDirectory));
  files_->Remove(directory_ + takeover::kErrorFile).IgnoreError();
  return files_->SyncFolder(directory_);
}

absl::Status StandbyLink::NoteVersion(Client& etcd) {
  PINTLE_ASSIGN_OR_RETURN(const auto status, etcd.MemberStatus());
  PINTLE_RETURN_IF_ERROR(
      storage::WriteDurably(*files_, directory_ + takeover::kVersionFile, status.version()));
  return GiveToStandby(takeover::kVersionFile);
}

absl::Status StandbyLink::GiveToStandby(const char* name) const {
  struct stat owner {};
  if (stat((etcd_.directory.path() + storage::kEtcdDatabasePath).c_str(), &owner) == 0 &&
      lchown((directory_ + name).c_str(), owner.st_uid, owner.st_gid) == 0)
    return absl::OkStatus();
  return absl::ErrnoToStatus(errno,
                             absl::StrCat("cannot give ", etcd_.data_dir, name, " to etcd's user"));
}

// The standby does not respond while it starts, and while it opens its store.
absl::StatusOr<nlohmann::json> StandbyLink::Status() {
  for (const absl::Time deadline = base::MonotonicNow() + absl::Minutes(5);
       base::MonotonicNow() < deadline; absl::SleepFor(kStandbyPoll)) {
    PINTLE_RETURN_IF_ERROR(CheckStillWanted());
    absl::StatusOr<nlohmann::json> status = takeover::AskStandby(directory_, {{"do", "status"}});
    if (!status.ok()) continue;
    has_started_ = true;
    return status;
  }
  return absl::DeadlineExceededError("Pintle does not start beside etcd: see its log");
}

absl::Status StandbyLink::Convert(Client& etcd) {
  PINTLE_ASSIGN_OR_RETURN(const nlohmann::json status, Status());
  if (!SharesNetwork(status)) {
    return absl::FailedPreconditionError(
        "etcd has a network namespace of its own, whose addresses Pintle could not take over. Run "
        "Pintle and this command in it, or migrate the stopped cluster");
  }
  if (status.value("stage", "") == "waiting") {
    PINTLE_RETURN_IF_ERROR(NoteVersion(etcd));
    Tell("taking a snapshot");
    PINTLE_RETURN_IF_ERROR(
        DownloadSnapshot(etcd, directory_ + takeover::kSnapshotFile, TerminalProgress()));
    PINTLE_RETURN_IF_ERROR(GiveToStandby(takeover::kSnapshotFile));
    Tell("converting it");
    PINTLE_RETURN_IF_ERROR(takeover::AskStandby(directory_, {{"do", "convert"}}).status());
  }
  return WaitUntilFollowing().status();
}

absl::StatusOr<int64_t> StandbyLink::WaitUntilFollowing() {
  for (const backup::Progress progress = TerminalProgress();; absl::SleepFor(kStandbyPoll)) {
    PINTLE_ASSIGN_OR_RETURN(const nlohmann::json status, Status());
    if (status.value("caught_up", false)) return status.value("revision", int64_t{0});
    if (status.value("stage", "") == "waiting") return StandbyRestarted();
    if (const uint64_t all = status.value("all", uint64_t{0}); all > 0)
      progress("converting", status.value("done", uint64_t{0}), all);
  }
}

absl::Status StandbyLink::ProveConnections(const Client& etcd) {
  PINTLE_RETURN_IF_ERROR(
      takeover::AskStandby(directory_, {{"do", "peers"}}, absl::Minutes(2)).status());
  return etcd.endpoint().tls == nullptr ? absl::OkStatus() : ProveClient(etcd.endpoint());
}

// With the files that etcd has just accepted.
absl::Status StandbyLink::ProveClient(const net::Endpoint& endpoint) const {
  std::array<int, 2> ends{};
  if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) != 0)
    return absl::ErrnoToStatus(errno, "socketpair");
  const storage::Descriptor own(ends[0]);
  std::vector<storage::Descriptor> theirs;
  theirs.emplace_back(ends[1]);
  auto dialed = std::async(std::launch::async, net::BlockingHandshake,
                           endpoint.tls->NewClient(endpoint.host, "h2"), own.get());
  const absl::Status accepted =
      takeover::AskStandby(directory_, {{"do", "client"}}, absl::Seconds(30), theirs).status();
  absl::Status status = dialed.get();
  status.Update(accepted);
  if (status.ok()) return status;
  return absl::FailedPreconditionError(
      absl::StrCat("a client that etcd accepts cannot connect to Pintle: ", status.message()));
}

bool StandbyLink::SharesNetwork(const nlohmann::json& status) const {
  const std::string theirs = takeover::NetworkOf(absl::StrCat(etcd_.pid));
  const std::string own = status.value("network", "");
  return theirs.empty() || own.empty() || own == theirs;
}

absl::Status StandbyLink::CheckStillWanted() const {
  if (Interrupted()) return absl::CancelledError("interrupted");
  if (!etcd_.IsRunning())
    return absl::AbortedError(
        "etcd has exited: start it and run this again, or start Pintle if the other members have "
        "switched meanwhile");
  // In this order: the standby writes its error before it releases the lock.
  const bool exited = has_started_ && files_->Lock(directory_ + takeover::kLockFile).ok();
  const absl::StatusOr<std::string> error = files_->ReadWhole(directory_ + takeover::kErrorFile);
  if (error.ok()) return absl::AbortedError(*error);
  return exited ? absl::AbortedError("Pintle has exited: see its log") : absl::OkStatus();
}

absl::Status StandbyLink::CheckReady() const {
  PINTLE_RETURN_IF_ERROR(CheckStillWanted());
  PINTLE_ASSIGN_OR_RETURN(const nlohmann::json status,
                          takeover::AskStandby(directory_, {{"do", "status"}}));
  return status.contains("revision") ? absl::OkStatus() : StandbyRestarted();
}

}  // namespace pintle::server::cli
