#include "server/cli/migrate/etcd/coordinator.h"

#include <fcntl.h>

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/clock.h"
#include "base/monotonic_clock.h"
#include "proto/etcd/rpc.pb.h"
#include "server/cli/core/plan.h"
#include "server/cli/core/terminal.h"
#include "server/cli/host/static_pod.h"
#include "server/cli/migrate/etcd/etcd_agreement.h"
#include "server/cli/migrate/etcd/token_copier.h"
#include "server/convert/backup/guard_file.h"
#include "server/convert/takeover/control_socket.h"
#include "server/convert/takeover/guard.h"
#include "server/convert/takeover/live_files.h"
#include "server/convert/takeover/take_over.h"
#include "server/process/startup/backup_sidecar.h"
#include "server/process/startup/etcd_files.h"
#include "server/storage/log/checked_text.h"

namespace pintle::server::cli {
namespace {

// From the decision to the kill: the other members learn of it from etcd.
constexpr absl::Duration kNoticePeriod = absl::Milliseconds(500);
constexpr absl::Duration kTokenInterval = absl::Seconds(10);
constexpr absl::Duration kSwitchTimeout = absl::Minutes(5);

SupervisorPtr SupervisorOfEtcd(storage::FileSystem& files, const Installation& installation,
                               const MigrationOptions& options) {
  const MemberProcess& member = *installation.process;
  const std::string noted =
      files.ReadWhole(member.directory.path() + takeover::kServiceFile).value_or("");
  // etcd's user can write that file, so it may name a unit, but not any path.
  const bool is_unit = noted.ends_with(".service") && noted.find('/') == std::string::npos;
  if (is_unit || noted == kKubeadmManifest) return SupervisorNamed(noted);
  if (!options.supervisor.empty()) return SupervisorNamed(options.supervisor);
  return member.is_etcd && !options.no_supervisor ? installation.supervisor : nullptr;
}

bool IsRefusedLogin(const absl::Status& status) {
  return absl::IsPermissionDenied(status) || absl::IsUnauthenticated(status) ||
         absl::IsInvalidArgument(status);
}

}  // namespace

Coordinator::Coordinator(const Installation& installation, const Connector& connector,
                         MigrationOptions options)
    : installation_(installation),
      connector_(connector),
      options_(std::move(options)),
      urls_(CandidateUrls(installation.config, options_.endpoint)),
      wal_dir_(open(installation.config.wal_dir.c_str(), O_DIRECTORY | O_CLOEXEC)),
      place_{member().directory.path(), wal_dir_.valid() ? wal_dir_.path() : ""},
      supervisor_(SupervisorOfEtcd(*files_, installation, options_)),
      standby_(member(), place_.data_dir, /*is_quiet=*/false),
      v2_keys_(*files_, place_) {}

bool Coordinator::has_begun() const {
  return files_->Exists(place_.data_dir + takeover::kDirectory);
}

bool Coordinator::is_fenced() const { return takeover::IsFenced(*files_, place_.data_dir); }

absl::Status Coordinator::CheckV2Keys() {
  return options_.drops_v2_keys ? absl::OkStatus() : v2_keys_.CheckNone();
}

absl::Status Coordinator::CheckTools() const {
  return CheckNoBackupSidecar(member().pid, member().data_dir);
}

// In a run that is resumed, etcd may have lost its quorum to Pintle.
absl::Status Coordinator::Connect() {
  if (client_ != nullptr) return absl::OkStatus();
  PINTLE_ASSIGN_OR_RETURN(client_, member().is_etcd
                                       ? ConnectToEtcd(connector_, urls_, place_,
                                                       has_begun() ? Proof::kIds : Proof::kWrite)
                                       : ConnectToPintle(connector_, urls_, place_.data_dir));
  return absl::OkStatus();
}

absl::Status Coordinator::OpenAgreement() {
  PINTLE_ASSIGN_OR_RETURN(takeover::EtcdTail tail, takeover::EtcdTail::Open(*files_, place_));
  PINTLE_ASSIGN_OR_RETURN(agreement_, OpenEtcdAgreement(*client_, connector_, std::move(tail)));
  return absl::OkStatus();
}

absl::Status Coordinator::StartStandby() {
  Interrupted();
  PINTLE_RETURN_IF_ERROR(files_->RemoveFolder(place_.data_dir + takeover::kScratchDirectory));
  PINTLE_RETURN_IF_ERROR(standby_.MakeDirectory());
  const std::string drops_v2 = place_.data_dir + takeover::kDropsV2File;
  if (options_.drops_v2_keys) {
    PINTLE_RETURN_IF_ERROR(storage::WriteDurably(*files_, drops_v2, ""));
  } else if (files_->Exists(drops_v2)) {
    PINTLE_RETURN_IF_ERROR(files_->Remove(drops_v2));
  }
  // With --now, which needs no connection.
  if (client_ == nullptr && Connect().ok()) standby_.NoteVersion(*client_).IgnoreError();
  if (supervisor_ == nullptr) {
    Say("start Pintle now, beside etcd, with etcd's user and settings");
  } else {
    Say(supervisor_->DescribeCopy());
    PINTLE_RETURN_IF_ERROR(storage::WriteDurably(*files_, place_.data_dir + takeover::kServiceFile,
                                                 supervisor_->name()));
    PINTLE_RETURN_IF_ERROR(supervisor_->StartCopy(member(), options_.image));
  }
  return standby_.Status().status();
}

absl::Status Coordinator::Prove() {
  PINTLE_ASSIGN_OR_RETURN(const nlohmann::json status, standby_.Status());
  const std::string ports = ListenPortsOf(installation_.config);
  if (const std::string theirs = status.value("ports", ports); theirs != ports) {
    return absl::FailedPreconditionError(absl::StrCat(
        "Pintle was started with ", theirs, ", but etcd has ", ports, ": give it etcd's settings"));
  }
  Say("comparing hashes");
  PINTLE_RETURN_IF_ERROR(Compare());
  // A member that is switching at this moment does not respond.
  absl::Status connected = standby_.ProveConnections(*client_);
  if (connected.ok() || !agreement_->SwitchHasBegun()) return connected;
  return standby_.ProveConnections(*client_);
}

// A comparison reads all of etcd's database, so they take a tenth of the time at most.
absl::Status Coordinator::Compare() {
  const absl::Time start = base::MonotonicNow();
  PINTLE_RETURN_IF_ERROR(CheckV2Keys());
  PINTLE_RETURN_IF_ERROR(CheckTools());  // again, since a sidecar may have been restarting
  PINTLE_RETURN_IF_ERROR(
      CompareWithEtcd(standby_, *client_, [this] { return agreement_->SwitchHasBegun(); }));
  next_comparison_ =
      base::MonotonicNow() + std::max(absl::Seconds(1), 10 * (base::MonotonicNow() - start));
  return absl::OkStatus();
}

absl::Status Coordinator::WaitForOthers() {
  TokenCopier tokens(*files_, place_, *client_);
  std::vector<std::string> missing, said;
  std::optional<uint64_t> compared;  // the attempt in which this member has last compared
  absl::Time next_look = absl::InfinitePast();
  absl::Time next_copy = absl::InfinitePast();
  for (;; absl::SleepFor(kStandbyPoll)) {
    if (base::MonotonicNow() > next_copy) {
      if (const absl::Status copied = tokens.Copy(); !copied.ok())
        Say(absl::StrCat("warning: clients may have to log in again: ", copied.message()));
      next_copy = base::MonotonicNow() + kTokenInterval;
    }
    absl::Status ready = standby_.CheckReady();
    if (ready.ok()) ready = agreement_->Announce();
    const bool is_new = std::exchange(compared, agreement_->attempt()) != agreement_->attempt();
    // No member is ready without a comparison of its own after the last one has arrived.
    const bool is_decisive = compared && missing.empty() && !is_new;
    if (ready.ok() && (is_new || (base::MonotonicNow() > next_comparison_ && !is_decisive)))
      ready = Compare();
    if (!ready.ok()) {
      const bool is_too_late = agreement_->Withdraw() == Agreement::Decision::kSwitch;
      return is_too_late && !absl::IsDataLoss(ready) ? absl::OkStatus() : ready;
    }
    if (agreement_->Offer(missing) == Agreement::Decision::kSwitch) return absl::OkStatus();
    if (base::MonotonicNow() > next_look) {
      if (agreement_->SwitchHasBegun()) return absl::OkStatus();
      next_look = base::MonotonicNow() + absl::Seconds(1);
    }
    // A member's lease is briefly absent whenever it expires.
    if (missing.empty() || (!said.empty() && missing.size() >= said.size())) continue;
    said = missing;
    Say("ready; waiting for " + absl::StrJoin(missing, ", "));
  }
}

absl::Status Coordinator::GiveUp(absl::Status failure) {
  // A standby that fails drops the request in flight, whose error would hide the cause.
  if (const absl::Status cause = standby_.CheckStillWanted();
      !cause.ok() && !absl::IsDataLoss(failure))
    failure = cause;
  const absl::Status aborted = Abort();
  return absl::AbortedError(absl::StrCat(
      failure.message(), aborted.ok()
                             ? ". etcd is unchanged, and Pintle's files are removed"
                             : absl::StrCat(". Cleaning up failed too: ", aborted.message())));
}

absl::Status Coordinator::Switch() {
  const std::string& data_dir = place_.data_dir;
  const absl::Time kill_at = base::MonotonicNow() + kNoticePeriod;
  Say("switching");
  PINTLE_RETURN_IF_ERROR(backup::WriteGuardFile(*files_, data_dir + storage::kFencePath));
  PINTLE_RETURN_IF_ERROR(standby_.GiveToStandby(storage::kFencePath));
  // Even without a standby: the others are switching, and Pintle converts etcd's files at its
  // start.
  const auto status = takeover::AskStandby(data_dir, {{"do", "status"}}, kNoticePeriod);
  if (status.ok() && standby_.SharesNetwork(*status)) {
    const auto sockets = member().ListeningSockets();
    const std::vector<storage::Descriptor> none;
    takeover::AskStandby(data_dir, {{"do", "inherit"}}, kNoticePeriod,
                         sockets.ok() ? *sockets : none)
        .IgnoreError();
  }
  absl::SleepFor(kill_at - base::MonotonicNow());
  return member().Kill();
}

absl::Status Coordinator::Finish() {
  const absl::Time late = base::MonotonicNow() + absl::Seconds(5);
  for (bool said = false; !takeover::IsMigrated(*files_, place_.data_dir);
       absl::SleepFor(kStandbyPoll)) {
    if (Interrupted())
      return absl::CancelledError("interrupted after etcd was stopped. Start Pintle");
    if (base::MonotonicNow() > late && !std::exchange(said, true))
      Say("etcd is stopped; waiting for Pintle to start and convert its files (see Pintle's log)");
  }
  if (supervisor_ != nullptr) PINTLE_RETURN_IF_ERROR(supervisor_->Retire());
  return files_->RemoveFolder(place_.data_dir + takeover::kDirectory);
}

absl::Status Coordinator::CheckServes() {
  PINTLE_ASSIGN_OR_RETURN(client_, ConnectToPintle(connector_, urls_, place_.data_dir));
  PINTLE_RETURN_IF_ERROR(WriteThroughQuorum(*client_).status());
  PINTLE_ASSIGN_OR_RETURN(const auto list, client_->ListMembers());
  for (const auto& each : list.members()) {
    if (each.name().empty() || each.clienturls().empty())
      return absl::UnavailableError(
          absl::StrCat("member ", absl::Hex(each.id()), " has no name or client URL yet"));
  }
  return absl::OkStatus();
}

absl::Status Coordinator::Verify() {
  const std::shared_ptr<Client> etcd = client_;  // the agreement refers to it
  const absl::Time start = base::MonotonicNow();
  absl::Status serves;
  for (absl::Time printed = start; !(serves = CheckServes()).ok(); absl::SleepFor(kNoticePeriod)) {
    if (IsRefusedLogin(serves) || Interrupted() || base::MonotonicNow() - start > kSwitchTimeout) {
      return Obstacle(
          absl::StrCat("this member has switched, but no write is confirmed: ", serves.message()),
          "See `pintle status` and Pintle's log. A majority of the members must have switched. "
          "With authentication, add --user root. `pintle rollback` leads back to etcd.");
    }
    if (base::MonotonicNow() - printed < absl::Seconds(5)) continue;
    printed = base::MonotonicNow();
    PrintProgress(std::string(serves.message()));
  }
  if (agreement_) {
    absl::SleepFor(kNoticePeriod);
    agreement_->CleanUp();
    agreement_.reset();
  }
  return absl::OkStatus();
}

absl::Status Coordinator::Abort() {
  const std::string& data_dir = place_.data_dir;
  absl::Status too_late =
      absl::FailedPreconditionError("this member has already switched: see pintle rollback --help");
  const bool taking_over = !member().is_etcd && is_fenced();
  if (taking_over || takeover::IsMigrated(*files_, data_dir)) return too_late;
  PINTLE_RETURN_IF_ERROR(files_->RemoveFolder(data_dir + takeover::kScratchDirectory));
  if (!has_begun()) return absl::OkStatus();
  const std::string noted = files_->ReadWhole(data_dir + takeover::kServiceFile).value_or("");
  if (!noted.empty() && (supervisor_ == nullptr || supervisor_->name() != noted)) {
    return absl::FailedPreconditionError(
        absl::StrCat("this migration has copied ", noted, ": name it with --manifest"));
  }
  // First, so that the standby cannot take over any more.
  PINTLE_RETURN_IF_ERROR(takeover::RemoveMigratedGuard(*files_, data_dir));
  if (supervisor_ != nullptr) PINTLE_RETURN_IF_ERROR(supervisor_->RemoveCopy());
  const absl::Time deadline = base::MonotonicNow() + kSwitchTimeout;
  absl::StatusOr<std::unique_ptr<storage::FileLock>> lock;
  while (
      absl::IsFailedPrecondition((lock = files_->Lock(data_dir + takeover::kLockFile)).status()) &&
      base::MonotonicNow() < deadline) {
    takeover::AskStandby(data_dir, {{"do", "quit"}}).IgnoreError();
    absl::SleepFor(kStandbyPoll);
  }
  PINTLE_RETURN_IF_ERROR(lock.status());
  if (takeover::IsMigrated(*files_, data_dir)) {
    PINTLE_RETURN_IF_ERROR(backup::WriteGuardFile(*files_, data_dir + storage::kFencePath));
    return too_late;
  }
  PINTLE_RETURN_IF_ERROR(takeover::RemoveConverted(*files_, place_));
  return files_->RemoveFolder(data_dir + takeover::kDirectory);
}

}  // namespace pintle::server::cli
