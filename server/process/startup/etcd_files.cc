#include "server/process/startup/etcd_files.h"

#include <unistd.h>

#include <filesystem>
#include <random>
#include <set>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/status_macros.h"
#include "server/convert/takeover/live_files.h"
#include "server/convert/takeover/origin.h"
#include "server/convert/takeover/take_over.h"
#include "server/process/logging/logging.h"
#include "server/process/startup/backup_sidecar.h"
#include "server/process/startup/start_progress.h"
#include "server/replica/leases/min_lease_ttl.h"
#include "server/storage/file_system.h"
#include "server/storage/layout.h"

namespace pintle::server {
namespace {

Config BesideEtcd(Config config) {
  const takeover::Place place = takeover::Beside({config.data_dir, config.wal_dir});
  config.data_dir = place.data_dir;
  config.wal_dir = place.wal_dir;
  config.initial_cluster_state = "existing";
  return config;
}

absl::Status TakeOverFrom(storage::FileSystem& files, const takeover::Place& etcd,
                          const takeover::EtcdSettings& settings, bool drops_v2_keys,
                          const Wait& wait) {
  PINTLE_ASSIGN_OR_RETURN(
      const takeover::TakenOver taken,
      takeover::TakeOver(files, etcd, NewDataDirId(), StartProgress("migrating etcd's data", wait),
                         settings, drops_v2_keys));
  if (!taken.torn.empty()) {
    Log(spdlog::level::warn, "discarding a torn write at the end of etcd's WAL, as etcd would",
        {{"where", taken.torn}});
  }
  Log(spdlog::level::info, "migrated etcd's data; its files are unchanged",
      {{"data-dir", takeover::Beside(etcd).data_dir},
       {"cluster-id", absl::StrCat(absl::Hex(taken.cluster_id))},
       {"local-member-id", absl::StrCat(absl::Hex(taken.member_id))},
       {"revision", taken.content.revision},
       {"store-index", static_cast<int64_t>(taken.position.index.value())},
       {"log-index", static_cast<int64_t>(taken.last.value())}});
  return absl::OkStatus();
}

// Only a migration that has not begun is refused. Any other member would be no safer if it exited.
absl::Status CheckForBackupSidecar(storage::FileSystem& files, const takeover::Place& etcd) {
  std::error_code error;
  const std::string path =
      std::filesystem::weakly_canonical(storage::AbsolutePath(etcd.data_dir), error);
  absl::Status found =
      CheckNoBackupSidecar(getpid(), error ? storage::AbsolutePath(etcd.data_dir) : path);
  if (found.ok()) return found;
  if (storage::Locate(files, etcd).kind == storage::DataKind::kEtcd &&
      !takeover::IsFenced(files, etcd.data_dir))
    return found;
  Log(spdlog::level::warn, "the data directory is at risk",
      {{"error", std::string(found.message())}});
  return absl::OkStatus();
}

}  // namespace

storage::DataDirId NewDataDirId() {
  std::random_device random;
  return {.high = uint64_t{random()} << 32 | random(), .low = uint64_t{random()} << 32 | random()};
}

std::string ListenPortsOf(const Config& config) {
  const auto ports = [](const std::vector<Url>& urls) {
    std::set<uint16_t> numbers;
    for (const Url& url : urls) numbers.insert(url.port);
    return absl::StrJoin(numbers, ",");
  };
  return absl::StrCat("peer port ", ports(config.listen_peer_urls), " and client port ",
                      ports(config.listen_client_urls));
}

takeover::Standby::Options StandbyOptionsOf(const Config& config, const TlsPolicies& tls) {
  const takeover::Place etcd{config.data_dir, config.wal_dir};
  return {.etcd = etcd,
          .target = etcd,
          .new_id = NewDataDirId(),
          .settings = {.max_learners = config.max_learners,
                       .min_lease_ttl_seconds = replica::MinLeaseTtlSeconds(
                           config.election_timeout_ms, config.heartbeat_interval_ms)},
          .tls = {.peers = tls.peers, .clients = tls.clients},
          .ports = ListenPortsOf(config),
          .drops_v2_keys = config.accept_data_loss};
}

absl::StatusOr<OwnFiles> WithOwnFiles(const Config& config, const TlsPolicies& tls,
                                      const Wait& wait) {
  const auto files = storage::MakePosixFileSystem();
  takeover::Standby::Options options = StandbyOptionsOf(config, tls);
  options.wait = wait;
  const takeover::Place& etcd = options.etcd;
  PINTLE_RETURN_IF_ERROR(storage::Locate(*files, etcd).finished);
  PINTLE_RETURN_IF_ERROR(CheckForBackupSidecar(*files, etcd));
  PINTLE_ASSIGN_OR_RETURN(std::unique_ptr<takeover::Standby> standby,
                          takeover::Standby::Prepare(options));
  if (standby != nullptr)
    return OwnFiles{BesideEtcd(config), takeover::Guard(etcd, raft::Index()), std::move(standby)};
  const storage::Layout found = storage::Locate(*files, etcd);
  // Look cannot see into a directory that belongs to another user, so test the directory itself.
  if (!files->Exists(takeover::Beside(etcd).data_dir) &&
      !files->Exists(etcd.data_dir + takeover::kDirectory))
    PINTLE_RETURN_IF_ERROR(takeover::RemoveMigratedGuard(*files, etcd.data_dir));
  if (!found.has_etcd_files()) {
    PINTLE_RETURN_IF_ERROR(takeover::SetAsideEmptyEtcdData(*files, etcd.data_dir));
    return OwnFiles{config, takeover::Guard(etcd, std::nullopt)};
  }
  if (found.kind == storage::DataKind::kEtcd) {
    options.settings.version = takeover::NotedVersion(*files, etcd.data_dir);
    const bool drops_v2_keys =
        config.accept_data_loss || files->Exists(etcd.data_dir + takeover::kDropsV2File);
    const absl::Status converted =
        TakeOverFrom(*files, etcd, options.settings, drops_v2_keys, wait);
    // The remedy is to run etcd once more, which a live migration's fence would prevent.
    if (absl::IsFailedPrecondition(converted))
      PINTLE_RETURN_IF_ERROR(takeover::RemoveMigratedGuard(*files, etcd.data_dir));
    PINTLE_RETURN_IF_ERROR(converted);
  }
  PINTLE_ASSIGN_OR_RETURN(const raft::Index migrated_at, takeover::CheckOrigin(*files, etcd));
  PINTLE_RETURN_IF_ERROR(takeover::MoveWalOutOfEtcdFiles(*files, etcd));
  return OwnFiles{BesideEtcd(config), takeover::Guard(etcd, migrated_at)};
}

}  // namespace pintle::server
