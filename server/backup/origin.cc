#include "server/backup/origin.h"

#include "absl/strings/escaping.h"
#include "absl/strings/str_format.h"
#include "base/byte_codec.h"
#include "base/status_macros.h"
#include "kv/record/record.h"
#include "server/backup/etcd_schema.h"
#include "server/replica/membership/member_list.h"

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
  std::string out;
  base::AppendVarintField(out, 1, static_cast<uint64_t>(absl::ToUnixSeconds(origin.time)));
  base::AppendVarintField(out, 2, origin.cluster_id);
  base::AppendBytesField(out, 3, origin.member);
  base::AppendVarintField(out, 4, origin.had_leader ? 1 : 0);
  base::AppendMessageField(
      out, 5, timeline.value_or(EncodeTimeline(replica::FirstTimeline(origin.cluster_id))));
  base::AppendVarintField(out, 6, index);
  if (replica::MemberList list;
      DecodeMemberList(content.Get(kv::ServerKey(replica::kMembersMeta)).value_or(""), list)) {
    for (const replica::ClusterMember& each : list.members) {
      if (each.data_dir.low != 0) base::AppendVarintField(out, 7, each.data_dir.low);
    }
  }
  return out;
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
  BackupOrigin origin;
  uint64_t taken_at_index = 0;
  base::ByteReader reader(bytes);
  for (base::WireField field; base::NextField(reader, field);) {
    if (field.number == 1) origin.time = absl::FromUnixSeconds(static_cast<int64_t>(field.integer));
    if (field.number == 2) origin.cluster_id = field.integer;
    if (field.number == 3) origin.member = field.bytes;
    if (field.number == 4) origin.had_leader = field.integer != 0;
    if (field.number == 5 && !DecodeTimeline(field.bytes, origin.timeline)) return std::nullopt;
    if (field.number == 6) taken_at_index = field.integer;
    if (field.number == 7) origin.data_dirs.push_back(field.integer);
  }
  // An etcd that was restored from the backup keeps the key, and copies it into its own backups.
  if (bytes.empty() || !reader.ok() || index != taken_at_index) return std::nullopt;
  return origin;
}

}  // namespace pintle::server::backup
