// The ways back: to etcd's files, and to kubeadm's kube-apiserver.
#include "server/convert/takeover/rollback.h"

#include <iostream>

#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "server/cli/core/terminal.h"
#include "server/cli/migrate/api/api_check.h"
#include "server/cli/migrate/api/api_switch.h"
#include "server/cli/migrate/migrate.h"
#include "server/storage/layout.h"

namespace pintle::server::cli {
namespace {

// Pintle counts the bytes of keys and values, etcd its pages, which can be twice as much.
void ReportSize(uint64_t bytes, int64_t quota) {
  const uint64_t mebibytes = (bytes >> 20) + 1;
  if (quota >= 0 && bytes >= static_cast<uint64_t>(QuotaOrDefault(quota)) / 10 * 9) {
    std::cerr
        << "pintle: warning: etcd's database has " << mebibytes
        << " MiB, which leaves no room under its quota. Start etcd with --quota-backend-bytes="
        << (2 * mebibytes << 20) << ", or it will reject writes\n";
    return;
  }
  Say(absl::StrCat("etcd's database has ", mebibytes,
                   " MiB; its --quota-backend-bytes must be above that"));
}

void ReportObjects(const std::vector<health::Finding>& findings) {
  if (!findings.empty()) std::cerr << "pintle: warning: for an older kube-apiserver:\n";
  for (const health::Finding& finding : findings) std::cerr << "  " << finding.text << '\n';
}

void ReportDatabase(const RollbackRequest& request, const std::string& database) {
  ReportSize(storage::MakePosixFileSystem()->FileSize(database).value_or(0), request.quota);
  ReportObjects(CheckApiRollback(database, request.encryption_file));
}

absl::Status ConvertToEtcd(const RollbackRequest& request) {
  const std::string& data_dir = request.place.data_dir;
  PINTLE_ASSIGN_OR_RETURN(const std::string previous,
                          takeover::RollBack(*storage::MakePosixFileSystem(), request.place));
  ReportDatabase(request, data_dir + storage::kEtcdDatabasePath);
  Say(absl::StrCat(data_dir, " is now an etcd data directory; the previous files are in ",
                   previous));
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<Plan> PlanRollback(const RollbackRequest& request) {
  if (request.dry_run) {
    PINTLE_RETURN_IF_ERROR(takeover::CheckRollBack(
        *storage::MakePosixFileSystem(), request.place,
        [&request](const std::string& database) { ReportDatabase(request, database); }));
    Say(request.place.data_dir + " can be rolled back");
  }
  return Plan{.steps = {{"convert " + request.place.data_dir + " to etcd's format",
                         [request] { return ConvertToEtcd(request); }}},
              .notes = {"Roll back every member, change the files' owner to etcd's user, then "
                        "start etcd."}};
}

absl::StatusOr<Plan> PlanApiRollback(const Installation& installation, const Connector& connector,
                                     const std::string& endpoint) {
  const MemberProcess& member = *installation.process;
  PINTLE_ASSIGN_OR_RETURN(const std::shared_ptr<Client> client,
                          connector.Connect(CandidateUrls(installation.config, endpoint).front()));
  ReportObjects(CheckApiRollback(member, *client));
  return Plan{.steps = {{"put kube-apiserver back",
                         [&member, client, &connector] {
                           PINTLE_ASSIGN_OR_RETURN(const auto manifests,
                                                   KubeadmManifestsOf(member));
                           return RollBackApiServer({member, manifests, *client, connector});
                         }}},
              .notes = {"kube-apiserver serves the Kubernetes API"}};
}

// A member that is down needs no turn, and the API's flags may be why it cannot start.
absl::StatusOr<Plan> PlanApiRollbackOfStoppedMember() {
  const std::optional<KubeadmManifests> manifests = KubeadmManifests::OnThisMachine();
  if (!manifests) return NotKubeadm();
  return Plan{
      .warnings = {"the member is not running, so its objects are not examined"},
      .steps = {{"remove the API from the member's manifest",
                 [manifests] { return manifests->RemoveApiFromMember(); }},
                {"restore kube-apiserver's manifest",
                 [manifests] { return manifests->RestoreApiServer(); }}},
      .notes = {
          "the manifests are restored; the kubelet now starts the member and kube-apiserver"}};
}

}  // namespace pintle::server::cli
