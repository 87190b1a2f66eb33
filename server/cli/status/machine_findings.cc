#include "server/cli/status/machine_findings.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "server/health/damage.h"
#include "server/health/diagnosis.h"
#include "server/health/own_data.h"

namespace pintle::server::cli {
namespace {

using Findings = std::vector<Finding>;

constexpr absl::Duration kExpiryWarning = absl::Hours(30 * 24);

const char* RenewalAdvice(CertificateReport::Renewal renewal) {
  switch (renewal) {
    case CertificateReport::Renewal::kByMember:
      return "Restart the member, which renews it.";
    case CertificateReport::Renewal::kByRotation:
      return "Rotate the keys (docs/certificates.md).";
    case CertificateReport::Renewal::kByOperator:
      break;
  }
  return "Replace the file; the member reloads it without a restart.";
}

void DiagnoseFiles(const MachineReport& machine, absl::Time now, Findings& found) {
  for (const CertificateReport& certificate : machine.certificates) {
    const absl::Duration left = certificate.expires - now;
    if (left > kExpiryWarning) continue;
    const bool expired = left <= absl::ZeroDuration();
    const std::string when =
        expired ? "has expired"
                : absl::StrCat("expires in ", absl::ToInt64Hours(left) / 24, " days");
    found.push_back({expired ? Finding::Level::kProblem : Finding::Level::kWarning,
                     health::kinds::kCertificateExpiring,
                     absl::StrCat("this machine's ", certificate.name, " ", when),
                     RenewalAdvice(certificate.renewal),
                     {certificate.name}});
  }
  if (machine.backup_has_failed) {
    found.push_back(health::Warning(health::kinds::kBackupFailed,
                                    "this machine's last backup failed",
                                    "`journalctl -u pintle-backup` shows why.", {machine.name}));
  }
}

void DiagnoseMembership(const Survey& survey, const MachineReport& machine, Findings& found) {
  if (!survey.HasQuorum() || !machine.keyring || survey.FindByUrls(machine.peer_urls) != nullptr ||
      std::ranges::count(survey.list.members, machine.name, &replica::ClusterMember::name) > 0)
    return;
  found.push_back(health::Warning(health::kinds::kNotAMember,
                                  absl::StrCat("this machine's ", machine.name, " is not a member"),
                                  "To join the cluster, run `pintle member add`.", {machine.name}));
}

void AddDamagedKeys(const Survey& survey, const MemberReport& own, const std::string& note,
                    Findings& found) {
  const std::optional<Finding> with_keys = health::DiagnoseDamage(survey, own, note);
  for (Finding& finding : found) {
    if (with_keys && finding.IsAbout(with_keys->kind, own.member.id)) finding = *with_keys;
  }
}

}  // namespace

std::vector<Finding> DiagnoseWithMachine(const Survey& survey, const MachineReport& machine,
                                         absl::Time now) {
  Findings found = health::Diagnose(survey);
  if (!health::DiagnoseOwnData(survey, {machine.identity, machine.yielded, machine.unmatched},
                               found))
    DiagnoseMembership(survey, machine, found);
  const MemberReport* own = machine.identity ? survey.FindByData(*machine.identity) : nullptr;
  if (own != nullptr) AddDamagedKeys(survey, *own, machine.damage_note, found);
  const health::Details* details = own == nullptr ? nullptr : own->details();
  if (details == nullptr) {  // a member that runs reports its disk itself
    for (const DiskReport& disk : machine.disks)
      health::DiagnoseFreeSpace("this machine's " + disk.name, disk.free_bytes, {machine.name},
                                found);
  }
  if (machine.forces_new_cluster && (details == nullptr || !details->forces_new_cluster)) {
    found.push_back(health::Warning(
        health::kinds::kForcedNewCluster, "this member's configuration has force-new-cluster",
        "Remove the setting: the next start would drop all other members.", {machine.name}));
  }
  DiagnoseFiles(machine, now, found);
  health::SortProblemsFirst(found);
  return found;
}

}  // namespace pintle::server::cli
