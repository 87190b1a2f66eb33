#include "server/migration/coordinator.h"

#include <sys/stat.h>

#include <cerrno>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/clock.h"
#include "proto/etcd/rpc.pb.h"
#include "server/backup/guard_file.h"
#include "server/backup/save.h"
#include "server/migration/agreement.h"
#include "server/migration/control_socket.h"
#include "server/migration/directory.h"
#include "server/migration/token_copier.h"
#include "server/storage/log/checked_text.h"
#include "server/takeover/guard.h"
#include "server/takeover/take_over.h"

namespace pintle::server::migration {
namespace {

constexpr absl::Duration kPoll = absl::Milliseconds(20);
constexpr absl::Duration kStartTimeout = absl::Minutes(5);
constexpr absl::Duration kHashTimeout = absl::Minutes(30);
// From the decision to the kill: the other members learn of it from etcd.
constexpr absl::Duration kNoticePeriod = absl::Milliseconds(500);
constexpr absl::Duration kTokenInterval = absl::Seconds(10);
constexpr int kHashAttempts = 20;

class Coordinator {
 public:
  explicit Coordinator(const Migration& migration)
      : migration_(migration), data_dir_(migration.place.data_dir) {}

  // Up to the decision to switch.
  absl::Status Prepare(EtcdClient& client, Agreement& agreement) {
    PINTLE_RETURN_IF_ERROR(StartStandby());
    absl::Status prepared = PrepareStandby(client, agreement);
    if (prepared.ok() || absl::IsDataLoss(prepared)) return prepared;
    // A standby that fails drops the request in flight, whose error would hide the cause.
    PINTLE_RETURN_IF_ERROR(CheckStillWanted());
    return prepared;
  }

  absl::Status SwitchUnprepared() {
    PINTLE_RETURN_IF_ERROR(StartStandby());
    PINTLE_RETURN_IF_ERROR(StandbyStatus().status());
    PINTLE_RETURN_IF_ERROR(Switch());
    return Finish();
  }

  absl::Status Switch() {
    const absl::Time kill_at = absl::Now() + kNoticePeriod;
    migration_.say("switching");
    PINTLE_RETURN_IF_ERROR(backup::WriteGuardFile(*files_, data_dir_ + backup::kMigratedGuard));
    PINTLE_RETURN_IF_ERROR(GiveToMember(backup::kMigratedGuard));
    const auto sockets = migration_.member.ListeningSockets();
    const std::vector<Descriptor> none;
    // Even without a standby: the others are switching, and Pintle converts etcd's files at its
    // start.
    AskStandby(data_dir_, {{"do", "inherit"}}, kNoticePeriod, sockets.ok() ? *sockets : none)
        .IgnoreError();
    absl::SleepFor(kill_at - absl::Now());
    return migration_.member.Kill();
  }

  absl::Status Finish() {
    const absl::Time late = absl::Now() + absl::Seconds(5);
    for (bool said = false; !IsMigrated(*files_, data_dir_); absl::SleepFor(kPoll)) {
      if (migration_.interrupted())
        return absl::CancelledError(
            "interrupted after etcd was stopped. Start Pintle, then run this again");
      if (absl::Now() > late && !std::exchange(said, true))
        migration_.say(
            "etcd is stopped; waiting for Pintle to start and convert its files (see Pintle's "
            "log)");
    }
    if (migration_.service != nullptr) PINTLE_RETURN_IF_ERROR(migration_.service->RetireEtcd());
    return files_->RemoveFolder(data_dir_ + kDirectory);
  }

  absl::Status Abort() {
    absl::Status too_late = absl::FailedPreconditionError(
        "this member has already switched: see pintle rollback --help");
    const bool taking_over = !migration_.member.is_etcd && IsFenced(*files_, data_dir_);
    if (taking_over || IsMigrated(*files_, data_dir_)) return too_late;
    if (!files_->Exists(data_dir_ + kDirectory)) return absl::OkStatus();
    // First, so that the standby cannot take over any more.
    PINTLE_RETURN_IF_ERROR(takeover::RemoveMigratedGuard(*files_, data_dir_));
    if (migration_.service != nullptr) PINTLE_RETURN_IF_ERROR(migration_.service->RemovePintle());
    const absl::Time deadline = absl::Now() + kStartTimeout;
    absl::StatusOr<std::unique_ptr<storage::FileLock>> lock;
    while (absl::IsFailedPrecondition((lock = files_->Lock(data_dir_ + kLockFile)).status()) &&
           absl::Now() < deadline) {
      AskStandby(data_dir_, {{"do", "quit"}}).IgnoreError();
      absl::SleepFor(kPoll);
    }
    PINTLE_RETURN_IF_ERROR(lock.status());
    if (IsMigrated(*files_, data_dir_)) {
      PINTLE_RETURN_IF_ERROR(backup::WriteGuardFile(*files_, data_dir_ + backup::kMigratedGuard));
      return too_late;
    }
    PINTLE_RETURN_IF_ERROR(takeover::RemoveConverted(*files_, migration_.place));
    return files_->RemoveFolder(data_dir_ + kDirectory);
  }

 private:
  // Pintle runs as etcd's user.
  absl::Status GiveToMember(const char* name) const {
    struct stat owner {};
    if (stat((data_dir_ + kDatabase).c_str(), &owner) == 0 &&
        lchown((data_dir_ + name).c_str(), owner.st_uid, owner.st_gid) == 0)
      return absl::OkStatus();
    return absl::ErrnoToStatus(
        errno, absl::StrCat("cannot give ", migration_.member.data_dir, name, " to etcd's user"));
  }

  absl::Status StartStandby() {
    PINTLE_RETURN_IF_ERROR(files_->MakeFolder(data_dir_ + kDirectory));
    PINTLE_RETURN_IF_ERROR(GiveToMember(kDirectory));
    PINTLE_RETURN_IF_ERROR(files_->SyncFolder(data_dir_));
    files_->Remove(data_dir_ + kErrorFile).IgnoreError();
    if (migration_.service == nullptr) {
      migration_.say("start Pintle now, beside etcd, with etcd's user and settings");
      return absl::OkStatus();
    }
    migration_.say(migration_.service->Plan());
    PINTLE_RETURN_IF_ERROR(
        storage::WriteDurably(*files_, data_dir_ + kServiceFile, migration_.service->name()));
    return migration_.service->StartPintle(migration_.member);
  }

  absl::Status PrepareStandby(EtcdClient& client, Agreement& agreement) {
    PINTLE_ASSIGN_OR_RETURN(const nlohmann::json status, StandbyStatus());
    standby_has_started_ = true;
    if (status.value("stage", "") == "waiting") PINTLE_RETURN_IF_ERROR(SendSnapshot(client));
    PINTLE_RETURN_IF_ERROR(WaitUntilFollowing().status());
    PINTLE_RETURN_IF_ERROR(CompareHashes(client));
    TokenCopier tokens(*files_, migration_.place, client);
    return WaitForOthers(agreement, tokens);
  }

  absl::Status CheckStillWanted() const {
    if (migration_.interrupted()) return absl::CancelledError("interrupted");
    if (!migration_.member.IsRunning())
      return absl::AbortedError(
          "etcd has exited: start it and run this again, or start Pintle if the other members have "
          "switched meanwhile");
    // In this order: the standby writes its error before it releases the lock.
    const bool exited = standby_has_started_ && files_->Lock(data_dir_ + kLockFile).ok();
    const absl::StatusOr<std::string> error = files_->ReadWhole(data_dir_ + kErrorFile);
    if (error.ok()) return absl::AbortedError(*error);
    return exited ? absl::AbortedError("Pintle has exited: see its log") : absl::OkStatus();
  }

  // The standby does not respond while it starts, and while it opens its store.
  absl::StatusOr<nlohmann::json> StandbyStatus() const {
    for (const absl::Time deadline = absl::Now() + kStartTimeout; absl::Now() < deadline;
         absl::SleepFor(kPoll)) {
      PINTLE_RETURN_IF_ERROR(CheckStillWanted());
      absl::StatusOr<nlohmann::json> status = AskStandby(data_dir_, {{"do", "status"}});
      if (status.ok()) return status;
    }
    return absl::DeadlineExceededError("Pintle does not start beside etcd: see its log");
  }

  absl::Status SendSnapshot(const EtcdClient& client) {
    migration_.say("taking a snapshot");
    PINTLE_RETURN_IF_ERROR(backup::Save(*files_,
                                        {.member = client.settings().endpoint,
                                         .path = data_dir_ + kSnapshotFile,
                                         .credentials = client.settings().credentials},
                                        migration_.progress));
    PINTLE_RETURN_IF_ERROR(GiveToMember(kSnapshotFile));
    migration_.say("converting it");
    return AskStandby(data_dir_, {{"do", "convert"}}).status();
  }

  // Returns the standby's revision.
  absl::StatusOr<int64_t> WaitUntilFollowing() const {
    for (;; absl::SleepFor(kPoll)) {
      PINTLE_ASSIGN_OR_RETURN(const nlohmann::json status, StandbyStatus());
      if (status.value("caught_up", false)) return status.value("revision", int64_t{0});
      if (status.value("stage", "") == "waiting")
        return absl::AbortedError("Pintle has restarted: see its log");
      if (const uint64_t all = status.value("all", uint64_t{0}); all > 0)
        migration_.progress("converting", status.value("done", uint64_t{0}), all);
    }
  }

  // A hash also depends on the last compaction, which may reach one side first.
  absl::Status CompareHashes(EtcdClient& client) const {
    migration_.say("comparing hashes");
    absl::Status problem;
    for (int attempt = 0; attempt < kHashAttempts; ++attempt, absl::SleepFor(10 * kPoll)) {
      PINTLE_ASSIGN_OR_RETURN(const int64_t revision, WaitUntilFollowing());
      etcdserverpb::HashKVRequest request;
      // etcd 3.4 and 3.5 reject the revision of the last compaction, unless it is asked for as 0.
      request.set_revision(attempt % 2 == 0 ? revision : 0);
      const auto theirs =
          client.Call<etcdserverpb::HashKVResponse>("Maintenance/HashKV", request, kHashTimeout);
      problem = theirs.status();
      if (!theirs.ok() || (request.revision() == 0 && theirs->header().revision() != revision))
        continue;
      const auto ours =
          AskStandby(data_dir_, {{"do", "hash"}, {"revision", request.revision()}}, kHashTimeout);
      problem = ours.status();
      if (!ours.ok() || ours->value("compact_revision", int64_t{0}) != theirs->compact_revision() ||
          ours->value("hash_revision", int64_t{0}) != revision)
        continue;
      if (ours->value("hash", uint32_t{0}) == theirs->hash()) return absl::OkStatus();
      return absl::DataLossError(
          absl::StrCat("Pintle's data differs from etcd's at revision ", revision));
    }
    return absl::AbortedError(
        absl::StrCat("found no revision at which to compare the hashes. ", problem.message()));
  }

  absl::Status WaitForOthers(Agreement& agreement, TokenCopier& tokens) const {
    std::vector<std::string> missing;
    std::vector<std::string> said;
    absl::Time next_look = absl::InfinitePast();
    absl::Time next_copy = absl::InfinitePast();
    for (;; absl::SleepFor(kPoll)) {
      if (absl::Now() > next_copy) {
        if (const absl::Status copied = tokens.Copy(); !copied.ok())
          migration_.say(
              absl::StrCat("warning: clients may have to log in again: ", copied.message()));
        next_copy = absl::Now() + kTokenInterval;
      }
      if (const absl::Status ready = CheckReady(); !ready.ok())
        return agreement.Withdraw() == Agreement::Decision::kSwitch ? absl::OkStatus() : ready;
      if (agreement.Offer(missing) == Agreement::Decision::kSwitch) return absl::OkStatus();
      if (absl::Now() > next_look) {
        if (agreement.SwitchHasBegun()) return absl::OkStatus();
        next_look = absl::Now() + absl::Seconds(1);
      }
      // A member's lease is briefly absent whenever it expires.
      if (missing.empty() || (!said.empty() && missing.size() >= said.size())) continue;
      said = missing;
      migration_.say("ready; waiting for " + absl::StrJoin(missing, ", "));
    }
  }

  absl::Status CheckReady() const {
    PINTLE_RETURN_IF_ERROR(CheckStillWanted());
    PINTLE_ASSIGN_OR_RETURN(const nlohmann::json status, AskStandby(data_dir_, {{"do", "status"}}));
    return status.contains("revision") ? absl::OkStatus()
                                       : absl::AbortedError("Pintle has restarted: see its log");
  }

  const Migration& migration_;
  const std::string& data_dir_;
  const std::unique_ptr<storage::FileSystem> files_ = storage::MakePosixFileSystem();
  bool standby_has_started_ = false;
};

}  // namespace

absl::Status Migrate(const Migration& migration, EtcdClient& client,
                     const net::ClientTlsFlags& tls) {
  PINTLE_ASSIGN_OR_RETURN(Agreement agreement, Agreement::Open(client, tls));
  Coordinator coordinator(migration);
  const bool decided = IsFenced(*storage::MakePosixFileSystem(), migration.place.data_dir);
  const absl::Status prepared = decided ? absl::OkStatus() : coordinator.Prepare(client, agreement);
  if (!prepared.ok()) {
    const absl::Status aborted = coordinator.Abort();
    return absl::AbortedError(absl::StrCat(
        prepared.message(), aborted.ok()
                                ? ". etcd is unchanged, and Pintle's files are removed"
                                : absl::StrCat(". Cleaning up failed too: ", aborted.message())));
  }
  PINTLE_RETURN_IF_ERROR(coordinator.Switch());
  PINTLE_RETURN_IF_ERROR(coordinator.Finish());
  absl::SleepFor(kNoticePeriod);
  agreement.CleanUp();
  return absl::OkStatus();
}

absl::Status MigrateNow(const Migration& migration) {
  return Coordinator(migration).SwitchUnprepared();
}

absl::Status FinishMigration(const Migration& migration) { return Coordinator(migration).Finish(); }

absl::Status AbortMigration(const Migration& migration) { return Coordinator(migration).Abort(); }

}  // namespace pintle::server::migration
