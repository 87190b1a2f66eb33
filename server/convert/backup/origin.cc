#include "server/convert/backup/origin.h"

#include <algorithm>

#include "absl/strings/escaping.h"
#include "absl/strings/str_format.h"
#include "base/status_macros.h"
#include "kv/record/record.h"
#include "proto/parse.h"
#include "proto/pintle/archive.pb.h"
#include "server/convert/backup/etcd_schema.h"
#include "server/replica/cluster/cluster.h"
#include "server/replica/membership/member_codec.h"

namespace pintle::server::backup {

std::string BackupOrigin::Text() const {
  return absl::StrFormat("taken at %s from member %s of cluster %x, %s", replica::UtcText(time),
                         absl::CEscape(member.substr(0, 256)), cluster_id,
                         replica::Describe(timeline));
}

absl::StatusOr<std::string> EncodeOrigin(const BackupOrigin& origin,
                                         const kv::BackendReader& content, uint64_t index) {
  const absl::StatusOr<std::string> timeline = content.Get(kv::ServerKey(replica::kTimelineMeta));
  if (!timeline.ok() && !absl::IsNotFound(timeline.status())) return timeline.status();
  pintlepb::BackupOrigin message;
  message.set_unix_seconds(absl::ToUnixSeconds(origin.time));
  message.set_cluster_id(origin.cluster_id);
  message.set_member(origin.member);
  message.set_had_leader(origin.had_leader);
  message.set_timeline(
      timeline.value_or(EncodeTimeline(replica::FirstTimeline(origin.cluster_id))));
  message.set_index(index);
  PINTLE_ASSIGN_OR_RETURN(const replica::EpochChain stored, replica::ReadEpochChain(content));
  message.set_epochs(EncodeEpochChain(origin.epochs.empty() ? stored : origin.epochs));
  message.set_feature_level(origin.level.level);
  message.set_downgrade_target(
      content.Get(kv::ServerKey(replica::kDowngradeMeta)).value_or(origin.level.downgrade_target));
  if (const absl::StatusOr<replica::MemberList> list = replica::ReadMemberList(content);
      list.ok()) {
    message.set_feature_level(list->feature_level);
    for (const replica::ClusterMember& each : list->members) {
      if (each.data_dir.low != 0) message.add_data_dirs(each.data_dir.low);
    }
  }
  return message.SerializeAsString();
}

absl::StatusOr<std::optional<BackupOrigin>> ReadOrigin(const BoltReader& database) {
  std::string bytes;
  std::optional<uint64_t> index;
  PINTLE_RETURN_IF_ERROR(
      database.ForEach(kMetaBucket, [&](std::string_view key, std::string_view value) {
        if (key == kOriginName) bytes = value;
        if (key == kConsistentIndexName) index = ParseBigEndian64(value);
        return absl::OkStatus();
      }));
  pintlepb::BackupOrigin message;
  // An etcd that was restored from the backup keeps the key, and copies it into its own backups.
  if (bytes.empty() || !proto::Parse(bytes, message) || index != message.index())
    return std::nullopt;
  BackupOrigin origin{.time = absl::FromUnixSeconds(message.unix_seconds()),
                      .cluster_id = message.cluster_id(),
                      .member = message.member(),
                      .had_leader = message.had_leader(),
                      .data_dirs = {message.data_dirs().begin(), message.data_dirs().end()},
                      .level = {message.feature_level(), message.downgrade_target()}};
  if (!DecodeTimeline(message.timeline(), origin.timeline) ||
      !DecodeEpochChain(message.epochs(), origin.epochs))
    return std::nullopt;
  return origin;
}

absl::StatusOr<replica::ClusterLevel> LevelToRestore(const BoltReader& database) {
  PINTLE_ASSIGN_OR_RETURN(const std::optional<BackupOrigin> origin, ReadOrigin(database));
  replica::ClusterLevel source = origin ? origin->level : replica::ClusterLevel();
  // Up to release 1.0.0, a backup has no origin. Unlike etcd's, its bucket `cluster` is empty.
  PINTLE_RETURN_IF_ERROR(database.ForEach(kClusterBucket, [&](std::string_view, std::string_view) {
    source = {.level = replica::kFeatureLevel};
    return absl::OkStatus();
  }));
  // Release 1.3.0 restores an older backup at level 0, or at 5 if it has a hold. This one must
  // write the same store, because members reject a peer whose restored store differs.
  constexpr uint32_t kLevelOfHeldBackup = 5;
  if (source.level < replica::kLowestFeatureLevel)
    source.level = source.downgrade_target.empty() ? 0 : kLevelOfHeldBackup;
  source.level = std::min(source.level, replica::kFeatureLevel);
  return source;
}

}  // namespace pintle::server::backup
