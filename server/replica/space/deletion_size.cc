#include "server/replica/space/deletion_size.h"

#include <snappy.h>

#include <string>
#include <variant>

#include "absl/strings/str_cat.h"
#include "server/replica/codec/command_codec.h"

namespace pintle::server::replica {
namespace {

constexpr int64_t kSampledKeys = 200;
constexpr uint64_t kTombstoneOverheadBytes = 8;  // in a table, compressed

// Segments are compressed with Snappy, too.
uint64_t TombstoneBytes(const kv::RangeResult& sample) {
  std::string keys;
  for (const kv::EncodedKeyValue& encoded : sample.kvs) {
    if (kv::KeyValueView pair; kv::ParseKeyValue(*encoded, pair)) keys.append(pair.key);
  }
  std::string compressed;
  return snappy::Compress(keys.data(), keys.size(), &compressed) / sample.kvs.size() +
         kTombstoneOverheadBytes;
}

}  // namespace

absl::Status CheckDeletionFits(const kv::ReadView& view, std::string_view request,
                               uint64_t available_bytes) {
  const auto command = DecodeCommand(RequestKind::kDeleteRange, request);
  if (!command.ok()) return command.status();
  kv::RangeRequest read;
  read.range = std::get<kv::DeleteRangeRequest>(*command).range;
  read.limit = kSampledKeys;
  read.keys_only = true;
  const absl::StatusOr<kv::RangeResult> sample = view.Range(read);
  if (!sample.ok() || !sample->more) return sample.status();
  // A quarter is left for the compaction and the rewrites that follow.
  const uint64_t fitting = available_bytes / 4 * 3 / TombstoneBytes(*sample);
  if (static_cast<uint64_t>(sample->count) <= fitting) return absl::OkStatus();
  return absl::ResourceExhaustedError(
      absl::StrCat("pintle: the disk is too full to record this deletion: delete at most ", fitting,
                   " keys, compact, and repeat"));
}

}  // namespace pintle::server::replica
