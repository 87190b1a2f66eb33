#include "server/replica/space/deletion_size.h"

#include <snappy.h>

#include <memory>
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

// The ranges that a command deletes in any of its branches.
struct DeletedRanges {
  void operator()(const kv::DeleteRangeRequest& deletion) {
    if (deletion.range.single()) return;
    const auto counted = view.Range({.range = deletion.range, .count_only = true});
    if (!counted.ok()) return;
    keys += counted->count;
    if (counted->count <= largest_keys) return;
    largest = &deletion.range;
    largest_keys = counted->count;
  }
  void operator()(const kv::TxnRequest& txn) {
    for (const kv::TxnOps* branch : {&txn.success, &txn.failure}) {
      for (const kv::TxnOp& op : *branch) std::visit(*this, op);
    }
  }
  void operator()(const std::shared_ptr<kv::TxnRequest>& nested) {
    if (nested != nullptr) (*this)(*nested);
  }
  template <typename Other>
  void operator()(const Other& /*request*/) {}

  const kv::ReadView& view;
  int64_t keys = 0;
  const kv::KeyRange* largest = nullptr;
  int64_t largest_keys = 0;
};

}  // namespace

absl::Status CheckDeletionFits(const kv::ReadView& view, RequestKind kind, std::string_view body,
                               uint64_t available_bytes) {
  if (kind != RequestKind::kDeleteRange && kind != RequestKind::kTxn) return absl::OkStatus();
  const auto command = DecodeCommand(kind, body);
  if (!command.ok()) return command.status();
  DeletedRanges deleted{view};
  std::visit(deleted, *command);
  if (deleted.keys <= kSampledKeys) return absl::OkStatus();
  const absl::StatusOr<kv::RangeResult> sample =
      view.Range({.range = *deleted.largest, .limit = kSampledKeys, .keys_only = true});
  if (!sample.ok()) return sample.status();
  // A quarter is left for the compaction and the rewrites that follow.
  const uint64_t fitting = available_bytes / 4 * 3 / TombstoneBytes(*sample);
  if (static_cast<uint64_t>(deleted.keys) <= fitting) return absl::OkStatus();
  return absl::ResourceExhaustedError(
      absl::StrCat("pintle: the disk is too full to record this deletion: delete at most ", fitting,
                   " keys, compact, and repeat"));
}

}  // namespace pintle::server::replica
