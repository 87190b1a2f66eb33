#include "server/cli/migrate/etcd/preflight.h"

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/monotonic_clock.h"
#include "proto/etcd/rpc.pb.h"
#include "server/cli/core/terminal.h"
#include "server/cli/migrate/etcd/etcd_access.h"
#include "server/cli/migrate/etcd/etcd_state.h"
#include "server/cli/migrate/etcd/setting_differences.h"
#include "server/convert/takeover/live_files.h"
#include "server/convert/takeover/rehearsal.h"
#include "server/etcd/auth/auth_jwt.h"
#include "server/process/api/api_options.h"
#include "server/process/logging/logging.h"
#include "server/process/startup/etcd_files.h"
#include "server/storage/file_system.h"

namespace pintle::server::cli {
namespace {

using health::Finding;
using Level = Finding::Level;

class Checks {
 public:
  Checks(const Installation& etcd, Coordinator& coordinator)
      : installation_(etcd), coordinator_(coordinator) {}

  std::vector<Finding> Run(const std::string& image) && {
    Require(health::kinds::kToolsCheck, coordinator_.CheckTools());
    Sockets();
    const absl::StatusOr<etcdserverpb::StatusResponse> status = Connect();
    if (!status.ok()) {
      Add(Level::kProblem, health::kinds::kAccessCheck,
          absl::StrCat("this member's etcd cannot be used (", status.status().message(),
                       "): see --endpoint, --cacert, --cert, --key and --user, or --now if the "
                       "others have switched"));
      return std::move(findings_);
    }
    Flags(status->version());
    State(*status);
    if (auto login = CheckCallsWithoutLogin(coordinator_.client()))
      findings_.push_back(*std::move(login));
    Require(health::kinds::kV2Check, coordinator_.CheckV2Keys());
    Require(health::kinds::kMembersCheck, coordinator_.OpenAgreement());
    Service(image);
    return std::move(findings_);
  }

 private:
  void Add(Level level, health::FindingKind kind, std::string text) {
    findings_.push_back({level, kind, std::move(text)});
  }

  bool Require(health::FindingKind kind, const absl::Status& status) {
    if (!status.ok()) Add(Level::kProblem, kind, std::string(status.message()));
    return status.ok();
  }

  absl::StatusOr<etcdserverpb::StatusResponse> Connect() {
    PINTLE_RETURN_IF_ERROR(coordinator_.Connect());
    return coordinator_.client().MemberStatus();
  }

  void Flags(const std::string& version) {
    const size_t before = findings_.size();
    if (config_.force_new_cluster)
      Add(Level::kProblem, health::kinds::kFlagsCheck,
          "Pintle would obey --force-new-cluster: restart etcd without it");
    const std::string& file = installation_.config_file;
    std::ranges::move(
        SettingsReadDifferently(takeover::EtcdVersion::Parse(version),
                                file.empty() ? "" : files_->ReadWhole(file).value_or(""),
                                installation_.launch.environment),
        std::back_inserter(findings_));
    for (const std::string& warning : AllWarningsOf(config_))
      Add(Level::kWarning, health::kinds::kFlagsCheck, warning);
    if (findings_.size() == before)
      Add(Level::kOk, health::kinds::kFlagsCheck, "Pintle accepts all of etcd's settings");
  }

  void Service(const std::string& image) {
    const SupervisorPtr& supervisor = coordinator_.supervisor();
    if (supervisor == nullptr)
      return Add(Level::kWarning, health::kinds::kServiceCheck,
                 "you will be asked to start Pintle yourself");
    if (Require(health::kinds::kServiceCheck, supervisor->CheckCopy(etcd_, image)))
      Add(Level::kOk, health::kinds::kServiceCheck, supervisor->DescribeCopy());
  }

  void Sockets() {
    if (!etcd_.handle.valid())
      return Add(Level::kProblem, health::kinds::kProcessCheck, "this needs Linux 5.3 or later");
    const absl::Status taken = etcd_.ListeningSockets().status();
    if (taken.ok()) return;
    Add(Level::kWarning, health::kinds::kPauseCheck,
        absl::StrCat(taken.message(), "; clients will need about a second longer to reconnect"));
  }

  void State(const etcdserverpb::StatusResponse& status) {
    const EtcdState state{
        .version = status.version(),
        .errors = {status.errors().begin(), status.errors().end()},
        .database_bytes = status.dbsize(),
        .used_bytes = status.dbsizeinuse(),
        .quota_bytes = QuotaOrDefault(config_.quota_backend_bytes),
        .free_bytes = static_cast<int64_t>(files_->FreeBytes(etcd_.directory.path()).value_or(0))};
    std::ranges::move(DiagnoseEtcdState(state), std::back_inserter(findings_));
  }

  const Installation& installation_;
  Coordinator& coordinator_;
  const MemberProcess& etcd_ = coordinator_.member();
  const Config& config_ = installation_.config;
  const std::unique_ptr<storage::FileSystem> files_ = storage::MakePosixFileSystem();
  std::vector<Finding> findings_;
};

absl::Status RehearseIn(const std::string& scratch, const Installation& etcd,
                        const Coordinator& coordinator) {
  StandbyLink standby(coordinator.member(), scratch, /*is_quiet=*/true);
  PINTLE_RETURN_IF_ERROR(standby.MakeDirectory());
  Config config = etcd.config;
  config.data_dir = scratch;  // for self-signed certificates
  PINTLE_ASSIGN_OR_RETURN(const TlsPolicies tls, MakeTlsPolicies(config));
  takeover::Standby::Options options = StandbyOptionsOf(config, tls);
  options.etcd = coordinator.place();
  options.target = {scratch, ""};
  const takeover::Rehearsal rehearsal(std::move(options));
  absl::Status done = standby.Convert(coordinator.client());
  if (done.ok()) done = CompareWithEtcd(standby, coordinator.client(), [] { return false; });
  if (done.ok()) done = standby.ProveConnections(coordinator.client());
  if (done.ok() || absl::IsDataLoss(done)) return done;
  PINTLE_RETURN_IF_ERROR(standby.CheckStillWanted());  // its own error says more
  return done;
}

}  // namespace

std::vector<Finding> Preflight(const Installation& etcd, Coordinator& coordinator,
                               const std::string& image) {
  return Checks(etcd, coordinator).Run(image);
}

Finding Rehearse(const Installation& etcd, const Coordinator& coordinator) {
  const auto files = storage::MakePosixFileSystem();
  const std::string scratch = coordinator.place().data_dir + takeover::kScratchDirectory;
  if (absl::IsFailedPrecondition(files->LockUnchanged(scratch + takeover::kLockFile).status()))
    return {Level::kProblem, health::kinds::kTrialCheck, "another check is running"};
  Interrupted();
  QuietenLog();
  const absl::Time start = base::MonotonicNow();
  absl::Status done = files->RemoveFolder(scratch);  // of a check that was killed
  done.Update(etcd::Jwt::FromFlag(etcd.config.auth_token).status());
  if (done.ok()) done = RehearseIn(scratch, etcd, coordinator);
  done.Update(files->RemoveFolder(scratch));
  if (!done.ok()) return {Level::kProblem, health::kinds::kTrialCheck, std::string(done.message())};
  return {
      Level::kOk, health::kinds::kTrialCheck,
      absl::StrCat("a converted copy equals etcd's data, and Pintle can connect; that took ",
                   absl::ToInt64Seconds(absl::Ceil(base::MonotonicNow() - start, absl::Seconds(1))),
                   " s")};
}

}  // namespace pintle::server::cli
