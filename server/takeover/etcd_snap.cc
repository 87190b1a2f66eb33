#include "server/takeover/etcd_snap.h"

#include <string_view>

#include "base/byte_codec.h"
#include "base/crc32c.h"
#include "server/takeover/etcd_writer.h"

namespace pintle::server::takeover {
namespace {

bool ParseSnapMetadata(std::string_view metadata, raft::EntryId& id, raft::ConfState& conf_state) {
  base::ByteReader reader(metadata);
  base::WireField field;
  std::string_view conf;
  while (base::NextField(reader, field)) {
    if (field.number == 1) conf = field.bytes;
    if (field.number == 2) id.index = raft::Index(field.integer);
    if (field.number == 3) id.term = raft::Term(field.integer);
  }
  base::ByteReader ids(conf);
  while (base::NextField(ids, field)) {
    if (field.number > 4) continue;
    // Voters and learners; etcd has no joint configurations.
    if (field.number > 2 || field.wire_type != 0) return false;
    (field.number == 2 ? conf_state.learners : conf_state.voters).emplace_back(field.integer);
  }
  return reader.ok() && ids.ok();
}

}  // namespace

std::optional<EtcdSnap> ReadEtcdSnap(storage::FileSystem& files, const std::string& folder,
                                     raft::EntryId id) {
  const absl::StatusOr<std::string> file = files.ReadWhole(folder + "/" + EtcdSnapName(id));
  if (!file.ok()) return std::nullopt;
  base::ByteReader reader(*file);
  base::WireField field;
  uint32_t checksum = 0;
  std::string_view data;
  while (base::NextField(reader, field)) {
    if (field.number == 1) checksum = static_cast<uint32_t>(field.integer);
    if (field.number == 2) data = field.bytes;
  }
  if (!reader.ok() || base::Crc32c(data) != checksum) return std::nullopt;
  base::ByteReader snapshot(data);
  EtcdSnap snap;
  std::string_view metadata;
  while (base::NextField(snapshot, field)) {
    if (field.number == 1) snap.v2_store = field.bytes;
    if (field.number == 2) metadata = field.bytes;
  }
  raft::EntryId named;
  if (!snapshot.ok() || !ParseSnapMetadata(metadata, named, snap.conf_state) || named != id)
    return std::nullopt;
  return snap;
}

}  // namespace pintle::server::takeover
