#include "server/cli/host/machine_report.h"

#include <utility>

#include "server/cli/host/data_files.h"
#include "server/cli/host/systemctl.h"
#include "server/health/damage.h"
#include "server/storage/file_system.h"

namespace pintle::server::cli {

MachineReport ExamineMachine(const Installation& installation) {
  const Config& config = installation.config;
  MachineReport report{
      .name = config.name,
      .peer_urls = config.initial_advertise_peer_urls,
      .keyring = installation.keyring,
      .identity = IdentityOf(config),
      .forces_new_cluster = config.force_new_cluster,
      .yielded = YieldedIn(config),
      .unmatched = storage::UnmatchedDataIn(*storage::MakePosixFileSystem(), OwnDataDir(config)),
      .backup_has_failed =
          HasSystemd() && UnitProperty("pintle-backup.service", "ActiveState") == "failed"};
  for (const auto& [name, path] :
       {std::pair("data directory", config.data_dir), std::pair("WAL directory", config.wal_dir)}) {
    const absl::StatusOr<uint64_t> free = storage::MakePosixFileSystem()->FreeBytes(path);
    if (!path.empty() && free.ok()) report.disks.push_back({name, *free});
  }
  report.certificates = ExamineCertificates(config, installation.keyring);
  report.damage_note = storage::MakePosixFileSystem()
                           ->ReadWhole(OwnDataDir(config) + storage::kDamagePath)
                           .value_or("");
  return report;
}

}  // namespace pintle::server::cli
