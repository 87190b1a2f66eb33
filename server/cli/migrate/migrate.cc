#include "server/cli/migrate/migrate.h"

#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "server/cli/core/terminal.h"
#include "server/cli/migrate/api/api_check.h"
#include "server/cli/migrate/api/api_switch.h"
#include "server/cli/migrate/api/kubeadm_config.h"
#include "server/cli/migrate/etcd/preflight.h"
#include "server/convert/takeover/live_files.h"

namespace pintle::server::cli {
namespace {

using CoordinatorPtr = std::shared_ptr<Coordinator>;
using health::Finding;

constexpr char kUnchanged[] = "Nothing was changed";

std::vector<Finding> CheckApi(const MemberProcess& member, Client& client,
                              const MigrateRequest& request) {
  std::vector<Finding> findings = CheckApiSwitch(member, client, request.api_flags_from);
  if (findings.empty() && request.api_server)
    findings.push_back({Finding::Level::kProblem, health::kinds::kObjectsCheck,
                        "this is not a Kubernetes cluster"});
  return findings;
}

// A migration that is resumed has used its disk space, and etcd may have lost its quorum to Pintle.
absl::Status Refuse(const std::vector<Finding>& findings, const Coordinator& coordinator,
                    const char* state, std::vector<std::string>& warnings) {
  for (const Finding& finding : findings) {
    if (finding.level == Finding::Level::kWarning) warnings.push_back(finding.text);
    if (!finding.is_problem()) continue;
    if (coordinator.has_begun() &&
        (finding.kind == health::kinds::kDiskCheck || finding.kind == health::kinds::kHealthCheck))
      continue;
    return absl::FailedPreconditionError(
        absl::StrCat(finding.text, ". ", state, "; see pintle migrate check"));
  }
  return absl::OkStatus();
}

void PlanPreparation(const CoordinatorPtr& coordinator, bool now, Plan& plan) {
  const auto add = [&](const char* description, absl::Status (Coordinator::*step)()) {
    plan.steps.push_back({description, [coordinator, step] {
                            const absl::Status done = (*coordinator.*step)();
                            return done.ok() ? done : coordinator->GiveUp(done);
                          }});
  };
  add("start Pintle beside etcd", &Coordinator::StartStandby);
  if (now) return;
  add("convert a snapshot, and follow etcd's WAL", &Coordinator::Convert);
  add("compare the data, and try the connections", &Coordinator::Prove);
  add("wait until all members are ready", &Coordinator::WaitForOthers);
}

absl::Status PlanStore(const Installation& installation, const CoordinatorPtr& coordinator,
                       const MigrateRequest& request, Plan& plan) {
  const bool is_etcd = coordinator->member().is_etcd;
  if (is_etcd && !request.now && !coordinator->is_fenced()) {
    PINTLE_RETURN_IF_ERROR(Refuse(Preflight(installation, *coordinator, request.options.image),
                                  *coordinator, kUnchanged, plan.warnings));
  }
  if (is_etcd && request.now) {
    PINTLE_RETURN_IF_ERROR(coordinator->CheckV2Keys());
    PINTLE_RETURN_IF_ERROR(coordinator->CheckTools());
  }
  if (is_etcd) {
    if (request.now || !coordinator->is_fenced()) PlanPreparation(coordinator, request.now, plan);
    plan.steps.push_back({"fence and kill etcd", [coordinator] { return coordinator->Switch(); }});
  } else if (coordinator->has_begun() && !coordinator->is_fenced() &&
             !takeover::IsMigrated(*storage::MakePosixFileSystem(),
                                   coordinator->place().data_dir)) {
    return absl::FailedPreconditionError("etcd is not running: start it, then run this again");
  }
  if (is_etcd || coordinator->has_begun())
    plan.steps.push_back({"let Pintle take over", [coordinator] { return coordinator->Finish(); }});
  plan.steps.push_back(
      {"check that the cluster takes writes, and lists all members", [coordinator] {
         PINTLE_RETURN_IF_ERROR(coordinator->Verify());
         Say("this member runs Pintle");
         return absl::OkStatus();
       }});
  plan.is_dangerous = is_etcd && request.now;
  return absl::OkStatus();
}

Step KubeadmImageStep(const std::string& image) {
  return {"name the image in the ConfigMap kubeadm-config", [image] {
            if (const absl::Status set = SetKubeadmEtcdImage(image); !set.ok()) {
              Say(absl::StrCat(
                  "warning: kubeadm join --control-plane will fail until the ConfigMap "
                  "kubeadm-config names Pintle's image: ",
                  set.message()));
            }
            return absl::OkStatus();
          }};
}

absl::Status SwitchApi(const Coordinator& coordinator, const Connector& connector,
                       const MigrateRequest& request) {
  PINTLE_ASSIGN_OR_RETURN(const MemberProcess pintle,
                          MemberProcess::Find(coordinator.place().data_dir));
  if (request.now) {
    std::vector<std::string> warnings;
    PINTLE_RETURN_IF_ERROR(Refuse(CheckApi(pintle, coordinator.client(), request), coordinator,
                                  "The store runs Pintle, and kube-apiserver stays", warnings));
    for (const std::string& warning : warnings) Say("warning: " + warning);
  }
  PINTLE_ASSIGN_OR_RETURN(const KubeadmManifests manifests, KubeadmManifestsOf(pintle));
  return SwitchApiServer({pintle, manifests, coordinator.client(), connector});
}

}  // namespace

MigrationReport CheckMigration(const Installation& installation, const Connector& connector,
                               const MigrateRequest& request) {
  Coordinator coordinator(installation, connector, request.options);
  MigrationReport report;
  if (coordinator.member().is_etcd) {
    report.store = Preflight(installation, coordinator, request.options.image);
    if (!health::HasProblem(report.store))
      report.store.push_back(Rehearse(installation, coordinator));
  } else {
    report.store = {{request.api_server ? Finding::Level::kOk : Finding::Level::kProblem,
                     health::kinds::kProcessCheck, "Pintle runs here, and etcd does not"}};
  }
  if (Interrupted()) return report;
  if (const absl::Status connected = coordinator.Connect(); connected.ok()) {
    report.api = CheckApi(coordinator.member(), coordinator.client(), request);
  } else if (!health::HasProblem(report.store)) {
    report.store.push_back(
        {Finding::Level::kProblem, health::kinds::kAccessCheck, std::string(connected.message())});
  }
  return report;
}

absl::StatusOr<Plan> PlanMigration(const Installation& installation, const Connector& connector,
                                   const MigrateRequest& request) {
  const auto coordinator = std::make_shared<Coordinator>(installation, connector, request.options);
  Plan plan;
  // Before the store, so that the command does all that was asked or nothing. With --now, etcd may
  // have no quorum to read the objects with.
  if (request.api_server)
    PINTLE_RETURN_IF_ERROR(KubeadmManifestsOf(coordinator->member()).status());
  if (request.api_server && !request.now) {
    PINTLE_RETURN_IF_ERROR(coordinator->Connect());
    PINTLE_RETURN_IF_ERROR(Refuse(CheckApi(coordinator->member(), coordinator->client(), request),
                                  *coordinator, kUnchanged, plan.warnings));
  }
  PINTLE_RETURN_IF_ERROR(PlanStore(installation, coordinator, request, plan));
  if (!request.options.image.empty()) plan.steps.push_back(KubeadmImageStep(request.options.image));
  if (!request.api_server) return plan;
  plan.steps.push_back({"replace kube-apiserver", [coordinator, &connector, request] {
                          return SwitchApi(*coordinator, connector, request);
                        }});
  plan.notes.emplace_back("this member serves the Kubernetes API");
  return plan;
}

absl::StatusOr<Plan> PlanAbort(const Installation& installation, const Connector& connector,
                               const MigrateRequest& request) {
  const auto coordinator = std::make_shared<Coordinator>(installation, connector, request.options);
  return Plan{
      .steps = {{"stop Pintle, and remove its files",
                 [coordinator] { return coordinator->Abort(); }}},
      .notes = {coordinator->member().is_etcd ? "etcd is unchanged, and Pintle's files are removed"
                                              : "start etcd again"}};
}

}  // namespace pintle::server::cli
