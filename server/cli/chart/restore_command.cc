// `pintle chart restore`: a request with an ID, or the automatic restore (see
// docs/decisions/0044-chart.md). No data is replaced until all members have read the same state.
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <filesystem>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "base/advice.h"
#include "base/hash64.h"
#include "base/monotonic_clock.h"
#include "base/status_macros.h"
#include "server/archive/bucket/location.h"
#include "server/archive/format/listing.h"
#include "server/archive/writer/archiver.h"
#include "server/cli/backup/new_member.h"
#include "server/cli/chart/pod_restore_rules.h"
#include "server/cli/client/survey.h"
#include "server/cli/command/functions.h"
#include "server/cli/core/terminal.h"
#include "server/cli/host/data_files.h"
#include "server/cli/member/stateful_set.h"
#include "server/convert/backup/status_text.h"
#include "server/process/api/api_options.h"
#include "server/process/startup/founding.h"
#include "server/process/startup/listeners.h"
#include "server/process/startup/tls_policies.h"

namespace pintle::server::cli {
namespace {

// It also answers the kubelet's probes, on another thread.
class PodRestore final : public net::HttpHandler {
 public:
  PodRestore(const Installation& member, const Connector& connector, const PastOptions& requested)
      : installation_(member), connector_(connector), requested_(requested) {}

  void Handle(net::HttpRequest request, std::shared_ptr<net::HttpExchange> exchange) override {
    const bool passes = request.path == "/livez" || (request.path == "/readyz" && is_ready_);
    exchange->Respond(passes ? 200 : 503, {}, "waiting to restore\n");
  }

  // OK: the member may start. UNAVAILABLE: it waits for others.
  absl::Status Try(bool is_automatic) {
    const auto files = storage::MakePosixFileSystem();
    const std::string note = config_.restore_id.empty() ? "" : "restore-" + config_.restore_id;
    const bool is_asked = !note.empty() && !files->Exists(VolumeNotePath(config_, note));
    Config founder = config_;
    founder.initial_cluster_state = "new";  // it may have begun to join the lost cluster
    const bool is_empty =
        WouldFoundCluster(founder) ||
        (!IdentityOf(config_) && files->Exists(config_.data_dir + storage::kRestoringPath));
    is_automatic = is_automatic && is_empty && !IsEmptyStartRequested(config_);
    if (!is_asked && !is_automatic) return absl::OkStatus();
    survey_ = TakeSurvey(connector_, OtherPodUrls(config_), 0).value_or(Survey());
    if (is_asked) {
      PINTLE_ASSIGN_OR_RETURN(const bool has_run, HasRequestRun());
      if (!has_run) PINTLE_RETURN_IF_ERROR(TryRequested());
      PINTLE_RETURN_IF_ERROR(WriteVolumeNote(config_, note, ""));
      if (!has_run) return absl::OkStatus();
    }
    return is_automatic ? TryAutomatic() : absl::OkStatus();
  }

 private:
  absl::Status TryRequested() {
    // The first export shows that the request can be met, before another member is stopped for it.
    // It is repeated, since the archive's newest state changes until they all have stopped.
    const bool others_serve = AnyMemberServes(survey_);
    PINTLE_RETURN_IF_ERROR(Export(requested_, others_serve ? "trial" : "final"));
    // A StatefulSet replaces the next pod only once this one is ready. It ends with the first.
    is_ready_ = config_.name != config_.initial_cluster[0].name;
    if (others_serve) return absl::UnavailableError("waiting for the other members to stop");
    return RestoreIfAllAgree();
  }

  // A member starts with the ID in its settings only after the restore, and archives a hash of it.
  absl::StatusOr<bool> HasRequestRun() {
    if (ServesAfterRestore(survey_, config_.restore_id)) return true;
    if (!config_.archive.is_enabled()) return false;
    PINTLE_ASSIGN_OR_RETURN(std::vector<std::string> paths, EndsOfSeries());
    // The series goes on without the hash once the ID has left the values.
    PINTLE_ASSIGN_OR_RETURN(const auto all, archive::ListSeries(archive_->bucket()));
    for (const std::string& series : all) {
      PINTLE_ASSIGN_OR_RETURN(const auto log,
                              archive::ListLogDirectories(archive_->bucket(), series));
      if (log.empty()) continue;
      PINTLE_ASSIGN_OR_RETURN(const auto oldest,
                              archive::ListSegments(archive_->bucket(), series, log[0]));
      if (!oldest.files.empty()) paths.push_back(archive::PathOf(series, oldest.files[0]));
    }
    return AnyFileNames(paths, SettingsIdsOf(config_).back());
  }

  absl::StatusOr<bool> AnyFileNames(const std::vector<std::string>& paths, uint64_t settings_id) {
    for (const std::string& path : paths) {
      const absl::StatusOr<archive::Contents> file = archive_->Read(path);
      PINTLE_RETURN_IF_ERROR(archive::FailureOfLocation(file.status()));
      if (file.ok() && std::ranges::count(file->origin.settings_ids, settings_id) > 0) return true;
    }
    return false;
  }

  absl::Status TryAutomatic() {
    if (AnyMemberServes(survey_)) return absl::OkStatus();
    PINTLE_ASSIGN_OR_RETURN(auto ends, EndsOfSeries());
    if (ends.empty()) return absl::OkStatus();  // the founding lists it again
    if (ends != ends_) {
      if (installation_.keyring && !requested_.context.run.accepts_loss) {
        PINTLE_ASSIGN_OR_RETURN(const bool fits,
                                AnyFileNames(ends, base::Hash64(config_.initial_cluster_token, 0)));
        if (!fits) {
          return Obstacle("the archive cannot be read, or was written with another keyring",
                          "Put the previous Secrets back, and delete the pods.");
        }
      }
      ends_ = std::move(ends);
      changed_at_ = base::MonotonicNow();
      DropExport();
    }
    // Even an idle cluster adds a file within that time.
    const absl::Duration quiet = archive::ArchiverOptions().max_step();
    if (base::MonotonicNow() - changed_at_ < quiet) {
      return absl::UnavailableError("waiting until nobody has written the archive for " +
                                    absl::FormatDuration(quiet));
    }
    PastOptions latest{.context = requested_.context};
    latest.source.allows_unencrypted = requested_.source.allows_unencrypted;
    PINTLE_RETURN_IF_ERROR(Export(latest, "latest"));
    return RestoreIfAllAgree();
  }

  // The path of each series' newest file.
  absl::StatusOr<std::vector<std::string>> EndsOfSeries() {
    if (!archive_) {
      PINTLE_ASSIGN_OR_RETURN(archive::Keys keys, archive::Keys::Read(config_.archive.key_file));
      PINTLE_ASSIGN_OR_RETURN(
          auto bucket, archive::OpenBucket({.url = config_.archive.url,
                                            .credentials_file = config_.archive.credentials_file,
                                            .environment = installation_.launch.environment}));
      archive_.emplace(std::move(bucket), std::move(keys));
    }
    PINTLE_ASSIGN_OR_RETURN(const auto all, archive::ListSeries(archive_->bucket()));
    std::vector<std::string> ends;
    for (const std::string& series : all) {
      PINTLE_ASSIGN_OR_RETURN(const auto newest,
                              archive::FindNewestFile(archive_->bucket(), series));
      if (newest) ends.push_back(archive::PathOf(series, *newest));
    }
    return ends;
  }

  void DropExport() {
    purpose_.clear();
    port_.reset();
    scratch_.reset();
  }

  // Once for each purpose.
  absl::Status Export(const PastOptions& options, const std::string& purpose) {
    if (purpose == purpose_) return absl::OkStatus();
    DropExport();
    request_.file = request_.name = options.source.from;
    PINTLE_ASSIGN_OR_RETURN(scratch_, ExportForRestore(options, purpose != "latest", request_));
    const auto files = storage::MakePosixFileSystem();
    PINTLE_ASSIGN_OR_RETURN(const auto snapshot, OpenBackup(*files, request_));
    state_ = request_.name;
    if (request_.name == options.source.from) {  // a backup, whose name does not tell its content
      PINTLE_ASSIGN_OR_RETURN(const auto status, backup::StatusOf(*snapshot, request_.progress));
      absl::StrAppend(&state_, " (revision ", status.revision, ", hash ", status.hash, ")");
    }
    purpose_ = purpose;
    return absl::OkStatus();
  }

  absl::Status RestoreIfAllAgree() {
    const bool accepts_loss = requested_.context.run.accepts_loss;
    const std::string proposal = RestoreProposal(state_, config_.restore_id, accepts_loss);
    if (port_ == nullptr) {
      PINTLE_RETURN_IF_ERROR(KeepCertificates(config_));
      PINTLE_ASSIGN_OR_RETURN(const TlsPolicies tls, MakeTlsPolicies(config_));
      const replica::PeerOptions peers{.listen = PeerListenersOf(config_), .tls = tls.peers};
      auto port = std::make_unique<replica::FounderPort>(peers, proposal);
      PINTLE_RETURN_IF_ERROR(port->Listen());
      port_ = std::move(port);
    }
    for (const InitialMember& other : MembersThatMustAgree(config_, survey_)) {
      Client client(net::EndpointOf(replica::PeerAddressesOf(other.peer_urls).front(),
                                    connector_.peer_tls()));
      const auto page = client.Send({.target = replica::FounderPort::kProposalPath});
      std::optional<std::string> theirs;
      if (page.ok() && page->status == 200) theirs = page->body;
      const absl::Status agrees = CheckProposalsAgree(proposal, other.name, theirs);
      if (absl::IsAborted(agrees)) DropExport();  // the archive may have changed since
      PINTLE_RETURN_IF_ERROR(agrees);
    }
    is_ready_ = false;
    PINTLE_ASSIGN_OR_RETURN(Plan plan, PlanRestore(installation_, connector_, request_));
    plan.notes.clear();  // they are for an operator
    return Execute(plan, {.confirmed = true, .accepts_loss = accepts_loss});
  }

  const Installation& installation_;
  const Config& config_ = installation_.config;
  const Connector& connector_;
  const PastOptions& requested_;
  std::atomic<bool> is_ready_ = false;
  Survey survey_;
  std::optional<archive::ArchiveFiles> archive_;
  std::vector<std::string> ends_;
  absl::Time changed_at_;
  std::string purpose_;  // of the export; empty: there is none
  std::string state_;    // what it holds
  RestoreRequest request_{.raises_revision = true, .progress = TerminalProgress()};
  std::unique_ptr<Scratch> scratch_;
  std::unique_ptr<replica::FounderPort> port_;
};

absl::Status AwaitRestore(PodRestore& restore, const Config& config, bool is_automatic) {
  net::IoThreads thread(1);
  net::Server probes(thread, {}, nullptr, restore);
  PINTLE_RETURN_IF_ERROR(ListenOn(probes, config.listen_metrics_urls, nullptr));
  for (absl::Status said; !Interrupted();) {
    absl::Status status = restore.Try(is_automatic);
    if (status.ok()) return status;
    if (std::exchange(said, status) != status)
      Say(absl::StrCat("Not restored yet: ", status.message(), ". ", base::AdviceOf(status)));
    absl::SleepFor(absl::Seconds(absl::IsUnavailable(status) ? 1 : 5));
  }
  return absl::CancelledError("interrupted");
}

}  // namespace

absl::Status ChartRestoreCommand(CLI::App& app, Context& context) {
  PastOptions past{.context = context};
  bool is_automatic = false;
  AddSourceOptions(app, past);
  AddAtOption(app, past, "none");
  app.add_flag("--automatic", is_automatic,
               "Restore the archive's newest state if all members are empty");
  PINTLE_RETURN_IF_ERROR(context.Parse(app));
  context.member = {.may_be_stopped = true, .is_to_be_run = true};
  PINTLE_ASSIGN_OR_RETURN(Installation member, FindInstallation(context.member));
  member.supervisor = nullptr;
  member.config.restore_id = VariableOrEmpty("PINTLE_RESTORE_ID");
  PINTLE_ASSIGN_OR_RETURN(const Connector connector, Connector::ForMember(member, {}));
  PINTLE_RETURN_IF_ERROR(CheckInitialCluster(member.config));
  PodRestore restore(member, connector, past);
  PINTLE_RETURN_IF_ERROR(AwaitRestore(restore, member.config, is_automatic));
  // A member must not inherit the restore's memory, threads and signal handlers.
  std::error_code ignored;
  const std::string program = std::filesystem::read_symlink("/proc/self/exe", ignored);
  execl(program.c_str(), "pintle", "member", "run", nullptr);
  return absl::ErrnoToStatus(errno, program);
}

}  // namespace pintle::server::cli
