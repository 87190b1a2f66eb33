// BackupOrigin: where and when a backup was taken. It is one key of the file's meta bucket, which
// etcd ignores (docs/formats/backup.md).
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "kv/backend.h"
#include "server/convert/backup/bolt_reader.h"
#include "server/replica/feature_level.h"
#include "server/replica/lineage/epoch_chain.h"
#include "server/replica/membership/timeline.h"

namespace pintle::server::backup {

inline constexpr char kOriginName[] = "pintleOrigin";

struct BackupOrigin {
  absl::Time time;
  uint64_t cluster_id = 0;
  std::string member;
  bool had_leader = false;
  replica::Timeline timeline{};
  // Of the members. Without epochs, only these tell clusters with the same flags apart.
  std::vector<uint64_t> data_dirs{};
  replica::ClusterLevel level{};  // release 1.2.0 wrote none
  replica::EpochChain epochs{};   // empty below feature level 6

  std::string Text() const;
};

inline constexpr char kTakenWithoutLeader[] =
    "the backup was taken from a member that had no leader, so it may lack acknowledged writes";

// With the timeline, data directories and position of `content`, whatever `origin` has. Its
// feature level and hold count too, if it has a member list, and its epochs, unless `origin` has
// any.
absl::StatusOr<std::string> EncodeOrigin(const BackupOrigin& origin,
                                         const kv::BackendReader& content, uint64_t index);
// nullopt: etcd or release 1.0.0 has written the file.
absl::StatusOr<std::optional<BackupOrigin>> ReadOrigin(const BoltReader& database);
// What a store that is restored from the file starts with. etcd's backup founds a new cluster. A
// level below kLowestFeatureLevel rises with the first leader.
absl::StatusOr<replica::ClusterLevel> LevelToRestore(const BoltReader& database);

}  // namespace pintle::server::backup
