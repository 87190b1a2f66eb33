#include "server/cli/member/own_writes.h"

#include <algorithm>
#include <memory>
#include <optional>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "base/advice.h"
#include "base/status_macros.h"
#include "server/cli/client/survey.h"
#include "server/cli/host/data_files.h"
#include "server/convert/backup/backup_file.h"
#include "server/process/logging/logging.h"
#include "server/replica/member/member.h"

namespace pintle::server::cli {
namespace {

using health::OwnHistory;

constexpr char kWithoutBackup[] =
    "Free space or enlarge the disk. With `pintle member add` or `snapshot restore`, you can add "
    "--no-backup instead; the data is then only moved aside.";

// With a corrupt WAL, what is committed can still be read.
absl::StatusOr<const replica::Member*> ReplayOwnData(offline::StoppedMember& data) {
  QuietenLog();  // the replay would log a recovery that does not happen
  const auto whole = data.Replay(offline::StoppedMember::Extent::kWholeLog);
  return whole.ok() ? whole : data.Replay(offline::StoppedMember::Extent::kCommitted);
}

absl::StatusOr<OwnHistory> ReadOwnHistory(const Config& config, const Connector& connector) {
  if (!CheckStopped(config).ok()) {
    for (const std::string& url : config.initial_advertise_peer_urls) {
      const absl::StatusOr<health::MemberFacts> facts = FetchFacts(connector, url);
      if (!facts.ok() || !facts->details) continue;
      if (const replica::TimelineStatus& own = facts->details->timeline_status; own.is_complete)
        return OwnHistory{own.revision, own.epochs.chain};
    }
    return OwnHistory();
  }
  const std::optional<replica::Timeline> stored = StoredTimeline(config);
  PINTLE_ASSIGN_OR_RETURN(const auto data, OpenStopped(config));
  const auto opened = ReplayOwnData(*data);
  if (!opened.ok()) return stored ? opened.status() : absl::DataLossError("the store is corrupt");
  return health::HistoryOf(*data, **opened, stored);
}

// A leader has acknowledged only what it has committed. The rest of its log may have come after it
// lost its quorum, as is usual for the member that is stopped last.
absl::StatusOr<replica::EpochChain> AcknowledgedEpochs(const Config& config,
                                                       const Connector& connector) {
  if (const auto data = OpenStopped(config); data.ok() && CheckStopped(config).ok()) {
    QuietenLog();
    if (const auto member = (*data)->Replay(offline::StoppedMember::Extent::kCommitted);
        member.ok()) {
      const auto state = (*member)->replica().node().GetStatus();
      if (state.vote == state.id && state.last_entry.term == state.term)
        return (*data)->ReplayedEpochs();
    }
  }
  PINTLE_ASSIGN_OR_RETURN(const OwnHistory own, ReadOwnHistory(config, connector));
  return own.epochs;
}

void PlanLossOfLatest(const Config& config, const Connector& connector, const Successor& successor,
                      Plan& plan) {
  replica::EpochChain own = AcknowledgedEpochs(config, connector).value_or(replica::EpochChain());
  // The operator has been told about the writes of two timelines that have served side by side.
  if (YieldedIn(config)) own = BeforeRestoreOf(successor, own);
  if (const int64_t writes = WritesAfterLatest(successor, own); writes > 0)
    plan.losses.push_back(LossOfLatest("this machine", writes));
}

absl::Status SaveOwnData(const Config& config, const std::string& path) {
  PINTLE_RETURN_IF_ERROR(CheckStopped(config));
  PINTLE_ASSIGN_OR_RETURN(const auto data, OpenStopped(config));
  PINTLE_ASSIGN_OR_RETURN(const replica::Member* member, ReplayOwnData(*data));
  const absl::Status saved = backup::WriteBackupFile(
      *storage::MakePosixFileSystem(), member->store().NewSnapshot(),
      backup::BackupOrigin{
          .time = absl::Now(), .cluster_id = data->identity().cluster_id, .member = config.name},
      path);
  return absl::IsDataLoss(saved) ? saved : base::WithAdvice(saved, kWithoutBackup);
}

// Moving the data aside loses nothing, and a corrupt member must still be replaceable.
std::string UnreadableText(const absl::Status& why, const Successor& successor) {
  return absl::StrCat("this machine's data cannot be read (", why.message(),
                      "), so it may have writes that ", successor.name,
                      " lacks. It is moved aside, without a backup.");
}

// `was_running`: its data could not be examined when the plan was made.
absl::Status SaveIfNeeded(const Config& config, const Connector& connector,
                          const Successor& successor, bool was_running, const std::string& path) {
  absl::Status unreadable;
  if (was_running) {
    const absl::StatusOr<OwnHistory> own = ReadOwnHistory(config, connector);
    if (own.ok() && !MayLackWrites(successor, *own)) {
      PrintProgress(absl::StrCat("not needed: ", successor.name, " lacks none of its writes"));
      return absl::OkStatus();
    }
    unreadable = own.status();
  }
  if (unreadable.ok()) {
    absl::Status saved = SaveOwnData(config, path);
    if (!absl::IsDataLoss(saved)) return saved;
    unreadable = saved;
  }
  PrintProgress("warning: " + UnreadableText(unreadable, successor));
  return absl::OkStatus();
}

}  // namespace

Loss LossOfLatest(const std::string& where, int64_t writes) {
  return {absl::StrCat("the archive's newest state was outdated: ", where, " has ",
                       replica::WriteCount{writes}.Text(), " after it"),
          absl::StrCat(
              "To keep them, stop all members, run `pintle salvage newest.db` on ", where,
              ", and restore the cluster there with `pintle snapshot restore newest.db --alone`.")};
}

std::optional<replica::Timeline> StoredTimeline(const Config& config) {
  const auto data = OpenStopped(config).value_or(nullptr);
  return data == nullptr ? std::nullopt : health::StoredTimeline(*data);
}

absl::StatusOr<int64_t> PlanStopAndSave(const Installation& installation,
                                        const Connector& connector, const Successor& successor,
                                        bool saves_backup, Plan& plan) {
  const Config& config = installation.config;
  PINTLE_RETURN_IF_ERROR(PlanStop(installation, plan));
  if (!IdentityOf(config)) return 0;
  if (successor.is_latest) PlanLossOfLatest(config, connector, successor, plan);
  if (!saves_backup) {  // the data may be too corrupt for one
    plan.warnings.push_back(absl::StrCat("this machine's data may have writes that ",
                                         successor.name,
                                         " lacks. It is moved aside, without a backup."));
    plan.is_dangerous = true;
    return 0;
  }
  const absl::StatusOr<OwnHistory> own = ReadOwnHistory(config, connector);
  if (!own.ok()) {
    plan.warnings.push_back(UnreadableText(own.status(), successor));
    return 0;
  }
  if (!MayLackWrites(successor, *own)) return own->revision;
  const replica::WriteCount count = WritesLackedBy(successor, *own);

  const std::string path =
      absl::StrCat(storage::AbsolutePath(config.data_dir), "/", SetAsideName(), ".db");
  plan.warnings.push_back(absl::StrCat(
      "this machine's data ", count.writes == 0 ? "may have writes" : "has " + count.Text(),
      " that ", successor.name,
      count.writes == 0 ? " lacks. If so, it" : " lacks, which may have been acknowledged. It",
      " is saved first, as the backup ", path, "."));
  plan.is_dangerous = true;
  plan.steps.push_back(
      {"save this machine's data as " + path,
       [&config, &connector, successor, was_running = !CheckStopped(config).ok(), path] {
         return SaveIfNeeded(config, connector, successor, was_running, path);
       }});
  return own->revision;
}

}  // namespace pintle::server::cli
