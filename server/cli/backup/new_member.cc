#include "server/cli/backup/new_member.h"

#include <unistd.h>

#include <csignal>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "base/shell_word.h"
#include "base/status_macros.h"
#include "server/archive/reader/own_series.h"
#include "server/cli/backup/restore_rules.h"
#include "server/cli/client/survey.h"
#include "server/cli/host/data_files.h"
#include "server/cli/past/backup_place.h"
#include "server/cli/past/export.h"
#include "server/convert/backup/origin.h"
#include "server/convert/backup/status_text.h"
#include "server/process/api/api_options.h"
#include "server/process/startup/archiving.h"
#include "server/process/startup/founding.h"
#include "server/process/startup/tls_policies.h"

namespace pintle::server::cli {
namespace {

bool HasNeverRun(const Installation& installation, const Connector& connector) {
  if (IdentityOf(installation.config)) return false;
  const absl::StatusOr<Survey> survey = SurveyOwnCluster(installation, connector);
  return !survey.ok() || AwaitsFirstStart(*survey, installation.config.initial_advertise_peer_urls);
}

}  // namespace

absl::StatusOr<NewMemberCheck> CheckIsNewMember(const Installation& installation,
                                                bool waits_for_members) {
  const Config& config = installation.config;
  PINTLE_ASSIGN_OR_RETURN(const Connector connector, Connector::ForMember(installation, {}));
  if (!HasNeverRun(installation, connector)) return NewMemberCheck{};
  if (!waits_for_members || !WouldFoundCluster(config)) return NewMemberCheck{.is_new = true};
  PINTLE_RETURN_IF_ERROR(KeepCertificates(config));
  PINTLE_ASSIGN_OR_RETURN(const TlsPolicies tls, MakeTlsPolicies(config));
  // The first process of a container gets no signal for which it has no handler.
  const auto handler = std::signal(SIGTERM, [](int number) { _exit(128 + number); });
  const auto sleep = [](absl::Duration pause) {
    absl::SleepFor(pause);
    return true;
  };
  auto permit = AwaitFounding(config, {.peer_tls = tls.peers, .wait = sleep, .restores = true});
  std::signal(SIGTERM, handler);
  if (absl::IsFailedPrecondition(permit.status())) return NewMemberCheck{};
  PINTLE_RETURN_IF_ERROR(permit.status());
  return NewMemberCheck{
      .is_new = true, .founds_cluster = !permit->is_late, .port = std::move(permit->port)};
}

absl::StatusOr<std::unique_ptr<Scratch>> ExportForRestore(PastOptions options, bool is_unattended,
                                                          RestoreRequest& request) {
  std::unique_ptr<Scratch> scratch;
  if (!request.file.empty() && !IsArchive(request.file)) {
    PINTLE_ASSIGN_OR_RETURN(const BackupPlace place, BackupPlace::Of(request.file, options));
    if (!options.at.empty() || !options.source.series.empty())
      return options.context.UsageError("--at and --series need an archive, not a backup file");
    PINTLE_ASSIGN_OR_RETURN(request.file, place.Fetch(scratch));
    return scratch;
  }
  PINTLE_ASSIGN_OR_RETURN(const archive::When when, ParseWhen(options.at, absl::Now()));
  options.source.from = request.file;
  PINTLE_ASSIGN_OR_RETURN(const auto member, CompleteSource(options));
  const absl::StatusOr<std::unique_ptr<Past>> opened = OpenArchivePast(options.source);
  if (!opened.ok() && options.at.empty() && request.file.starts_with("s3://")) {
    // The URL may name a backup instead, which needs no permission to list.
    PINTLE_ASSIGN_OR_RETURN(const BackupPlace place, BackupPlace::Of(request.file, options));
    const absl::StatusOr<std::string> copy = place.Fetch(scratch);
    if (copy.ok()) {
      request.file = *copy;
      return scratch;
    }
    if (absl::IsNotFound(opened.status()) || absl::IsUnauthenticated(copy.status()))
      return absl::IsNotFound(copy.status()) ? opened.status() : copy.status();
  }
  // The members that start first would archive a newer state for the others.
  const bool is_fixed =
      when.revision || (when.time && when.time == ParseWhen(options.at, absl::UnixEpoch())->time);
  if (is_unattended && !is_fixed && member && member->config.initial_cluster.size() > 1)
    return options.context.UsageError(
        "with --if-new, --at must be a revision or a time, the same for all members");
  PINTLE_RETURN_IF_ERROR(opened.status());
  const std::unique_ptr<Past>& past = *opened;
  PINTLE_ASSIGN_OR_RETURN(const archive::Moment moment, past->Find(when));
  PINTLE_ASSIGN_OR_RETURN(scratch, Scratch::Create());
  request.file = scratch->PathOf("backup.db");
  PINTLE_ASSIGN_OR_RETURN(request.name, ExportState(*past, moment, scratch->files(), request.file));
  absl::StrAppend(&request.name, " of the archive");
  request.is_latest = !when.revision && !when.time;
  // Members that do not share their archive can have different revisions for one time.
  request.for_others = when.time ? absl::StrCat("to revision ", moment.revision, " with --at ",
                                                archive::TimeText(*when.time))
                                 : absl::StrCat("with --at ", moment.revision);
  if (!options.source.series.empty())
    absl::StrAppend(&request.for_others, " --series ", base::ShellWord(options.source.series));
  return scratch;
}

absl::Status CheckRestoreIsFirst(const Installation& installation, const RestoreRequest& request) {
  PINTLE_ASSIGN_OR_RETURN(const Archiving archiving,
                          PrepareArchiving(installation.config, installation.launch.environment));
  if (archiving.files == nullptr) return absl::OkStatus();
  const auto files = storage::MakePosixFileSystem();
  PINTLE_ASSIGN_OR_RETURN(const auto snapshot, OpenBackup(*files, request));
  PINTLE_ASSIGN_OR_RETURN(const auto origin, backup::ReadOrigin(snapshot->database()));
  // etcd's backups name no timeline, and are older than any series of this cluster.
  std::optional<archive::BackupState> state;
  if (origin) {
    PINTLE_ASSIGN_OR_RETURN(const backup::SnapshotStatus status,
                            backup::StatusOf(*snapshot, request.progress));
    state = {origin->timeline.id, status.store_revision, origin->epochs};
  }
  const auto series =
      archive::FindOwnSeries(*archiving.files, SettingsIdsOf(installation.config), state);
  return CheckArchiveHasNoLaterWrites(series, request.name);
}

}  // namespace pintle::server::cli
