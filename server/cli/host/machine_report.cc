#include "server/cli/host/machine_report.h"

#include <utility>

#include "net/tls/certificates.h"
#include "server/cli/host/data_files.h"
#include "server/cli/host/systemctl.h"
#include "server/health/damage.h"
#include "server/keyring/member_certificates.h"
#include "server/kube/request/config_object.h"
#include "server/storage/file_system.h"

namespace pintle::server::cli {

std::vector<CertificateReport> ExamineCertificates(const Config& config,
                                                   const std::optional<keyring::Keyring>& keys) {
  using Renewal = CertificateReport::Renewal;
  std::vector<CertificateReport> found;
  const auto add = [&found](const std::string& name, const std::string& pem, Renewal renewal) {
    const absl::Time expires = net::EndOf(pem);
    if (expires != absl::InfinitePast()) found.push_back({name, expires, renewal});
  };
  if (keys) {
    add("etcd CA", keys->current.etcd_authority.certificate, Renewal::kByRotation);
    add("Kubernetes CA", keys->current.kubernetes_authority.certificate, Renewal::kByRotation);
  }
  for (const auto& [port, tls] : std::vector<std::pair<std::string, const net::TlsOptions*>>{
           {"client port", &config.client_tls},
           {"peer port", &config.peer_tls},
           {"API port", &config.api.tls}}) {
    const bool issued = keyring::IsMemberCertificate(tls->cert_file);
    add(port + " certificate", kube::ReadConfigText(tls->cert_file).value_or(""),
        issued ? Renewal::kByMember : Renewal::kByOperator);
    if (!issued)
      add(port + " CA", kube::ReadConfigText(tls->trusted_ca_file).value_or(""),
          Renewal::kByOperator);
  }
  return found;
}

MachineReport ExamineMachine(const Installation& installation) {
  const Config& config = installation.config;
  MachineReport report{
      .name = config.name,
      .keyring = installation.keyring,
      .identity = IdentityOf(config),
      .forces_new_cluster = config.force_new_cluster,
      .yielded = YieldedIn(config),
      .backup_has_failed =
          HasSystemd() && UnitProperty("pintle-backup.service", "ActiveState") == "failed"};
  for (const auto& [name, path] :
       {std::pair("data directory", config.data_dir), std::pair("WAL directory", config.wal_dir)}) {
    const absl::StatusOr<uint64_t> free = storage::MakePosixFileSystem()->FreeBytes(path);
    if (!path.empty() && free.ok()) report.disks.push_back({name, *free});
  }
  report.certificates = ExamineCertificates(config, installation.keyring);
  report.damage_note = storage::MakePosixFileSystem()
                           ->ReadWhole(OwnDataDir(config) + health::kDamageNotePath)
                           .value_or("");
  return report;
}

}  // namespace pintle::server::cli
