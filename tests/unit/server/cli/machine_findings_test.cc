#include "server/cli/status/machine_findings.h"

#include "server/health/diagnosis.h"
#include "tests/unit/server/cli/decision_table.h"

namespace pintle::server::cli {
namespace {

// `pintle status` on the machine of m2.
struct StatusOfSecond : SurveyedCluster {
  void Expire(absl::Duration left) {
    machine.certificates = {{"server.crt", absl::UnixEpoch() + left}};
  }
  // Only what the machine adds to the cluster's findings.
  std::string Decide() const {
    const std::vector<Finding> of_cluster = health::Diagnose(survey);
    std::string text;
    for (const Finding& each : DiagnoseWithMachine(survey, machine, absl::UnixEpoch())) {
      if (std::ranges::count(of_cluster, each.text, &Finding::text) == 0)
        text += (each.is_problem() ? "problem: " : "warning: ") + each.text + "\n";
    }
    return text;
  }
  MachineReport machine{.name = "m2", .peer_urls = UrlsOfMember(2), .identity = DataOfMember(2)};
};

TEST(DiagnoseWithMachine, AddsWhatOnlyTheMachineKnows) {
  ExpectDecisions<StatusOfSecond>({
      {"a healthy member", [](auto&) {}, ""},
      {"the cluster knows other data",
       [](auto& c) {
         c.report(2).member.data_dir = {9, 9};
       },
       "problem: this machine's data"},
      {"it has not joined",
       [](auto& c) {
         c.Resize(1);
         c.machine.identity.reset();
         c.machine.keyring.emplace();
       },
       "warning: this machine's m2 is not a member"},
      {"a list without a quorum may be outdated",
       [](auto& c) {
         c.Resize(1);
         c.LoseLeader();
         c.machine.identity.reset();
         c.machine.keyring.emplace();
       },
       ""},
      {"the next start would drop the others", [](auto& c) { c.machine.forces_new_cluster = true; },
       "warning: this member's configuration has force-new-cluster"},
      {"the member reports that itself",
       [](auto& c) { c.machine.forces_new_cluster = c.details(2).forces_new_cluster = true; }, ""},
      {"a stopped member's disk is full",
       [](auto& c) {
         c.Stop(2);
         c.machine.disks = {{"data disk", 0}};
       },
       "this machine's data disk"},
      {"a running member reports its disk",
       [](auto& c) {
         c.machine.disks = {{"data disk", 0}};
       },
       ""},
      {"a certificate lasts", [](auto& c) { c.Expire(absl::Hours(31 * 24)); }, ""},
      {"it expires soon", [](auto& c) { c.Expire(absl::Hours(30 * 24)); },
       "warning: this machine's server.crt expires in 30 days"},
      {"it has expired", [](auto& c) { c.Expire({}); },
       "problem: this machine's server.crt has expired"},
      {"a failed backup", [](auto& c) { c.machine.backup_has_failed = true; },
       "warning: this machine's last backup failed"},
  });
}

}  // namespace
}  // namespace pintle::server::cli
