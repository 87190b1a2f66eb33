#include "server/migration/preflight.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "proto/etcd/rpc.pb.h"
#include "server/migration/directory.h"
#include "server/storage/file_system.h"

namespace pintle::server::migration {
namespace {

using Level = Finding::Level;

// The WAL's segments and the disk reserve.
constexpr int64_t kFixedBytes = int64_t{300} << 20;
// Of the snapshot, the conversion and the hashes together, on a slow machine.
constexpr int64_t kBytesPerSecond = int64_t{20} << 20;

class Checks {
 public:
  Checks(const MemberProcess& etcd, const Config& config, EtcdClient& client)
      : etcd_(etcd), config_(config), client_(client) {}

  std::vector<Finding> Run() && {
    Flags();
    Sockets();
    const auto status = client_.Call<etcdserverpb::StatusResponse>("Maintenance/Status",
                                                                   etcdserverpb::StatusRequest());
    if (!status.ok()) {
      Add(Level::kObstacle, "access",
          absl::StrCat("etcd's status cannot be read (", status.status().message(),
                       "): see --endpoint, --cacert, --cert, --key and --user, or --now if the "
                       "others have switched"));
      return std::move(findings_);
    }
    Version(status->version());
    Health(*status);
    Space(*status);
    V2Keys();
    return std::move(findings_);
  }

 private:
  void Add(Level level, std::string topic, std::string text) {
    findings_.push_back({level, std::move(topic), std::move(text)});
  }

  void Flags() {
    if (config_.force_new_cluster)
      Add(Level::kObstacle, "flags",
          "Pintle would obey --force-new-cluster: restart etcd without it");
    for (const std::string& warning : config_.warnings) Add(Level::kWarning, "flags", warning);
    if (config_.warnings.empty() && !config_.force_new_cluster)
      Add(Level::kOk, "flags", "Pintle accepts all of etcd's settings");
  }

  void Sockets() {
    if (!etcd_.handle.valid())
      return Add(Level::kObstacle, "process", "this needs Linux 5.3 or later");
    const absl::Status taken = etcd_.ListeningSockets().status();
    if (taken.ok()) return;
    Add(Level::kWarning, "pause",
        absl::StrCat(taken.message(), "; clients will need about a second longer to reconnect"));
  }

  void Version(const std::string& version) {
    const std::string series = version.substr(0, version.find('.', 2) + 1);
    const bool known = series.size() == 4 && series >= "3.4." && series <= "3.7.";
    Add(known ? Level::kOk : Level::kObstacle, "version",
        absl::StrCat("etcd ", version, known ? "" : " is not one of 3.4 to 3.7"));
  }

  void Health(const etcdserverpb::StatusResponse& status) {
    if (status.errors().empty())
      return Add(Level::kOk, "health", "the member has a leader and no alarm");
    Add(Level::kObstacle, "health", absl::StrJoin(status.errors(), "; "));
  }

  void Space(const etcdserverpb::StatusResponse& status) {
    const int64_t needed = status.dbsize() + status.dbsizeinuse() + kFixedBytes;
    const auto free = static_cast<int64_t>(files_->FreeBytes(etcd_.directory.path()).value_or(0));
    Add(free >= needed ? Level::kOk : Level::kObstacle, "disk",
        absl::StrFormat("%d MiB are needed for a snapshot and Pintle's store, and %d MiB are free",
                        needed >> 20, free >> 20));
    const int64_t quota =
        config_.quota_backend_bytes == 0 ? int64_t{2} << 30 : config_.quota_backend_bytes;
    if (quota > 0) {
      const bool near = status.dbsize() > quota / 10 * 9;
      Add(near ? Level::kWarning : Level::kOk, "quota",
          absl::StrFormat("the database has %d of %d MiB%s", status.dbsize() >> 20, quota >> 20,
                          near ? ", and cannot reuse free pages while the snapshot is taken" : ""));
    }
    Add(Level::kOk, "time",
        absl::StrFormat("the preparation takes about %d s, while etcd serves",
                        5 + status.dbsize() / kBytesPerSecond));
  }

  // The v2 store is JSON in Raft's snapshots; "/1" is the directory of the users' keys.
  void V2Keys() {
    const std::string folder = etcd_.directory.path() + "/member/snap";
    std::vector<std::string> names = files_->List(folder).value_or(std::vector<std::string>());
    std::erase_if(names, [](const std::string& name) { return !name.ends_with(".snap"); });
    if (names.empty()) return;
    if (absl::StrContains(files_->ReadWhole(folder + "/" + names.back()).value_or(""),
                          R"("Path":"/1/)"))
      Add(Level::kObstacle, "v2",
          "etcd has v2 keys, which would be lost: move them to v3 and delete them");
  }

  const MemberProcess& etcd_;
  const Config& config_;
  EtcdClient& client_;
  const std::unique_ptr<storage::FileSystem> files_ = storage::MakePosixFileSystem();
  std::vector<Finding> findings_;
};

}  // namespace

std::vector<Finding> Preflight(const MemberProcess& etcd, const Config& config,
                               EtcdClient& client) {
  return Checks(etcd, config, client).Run();
}

}  // namespace pintle::server::migration
