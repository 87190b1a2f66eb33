#include "kv/hash/kv_hash.h"

#include <algorithm>
#include <functional>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/crc32c.h"
#include "base/status_macros.h"
#include "kv/record/record.h"

namespace pintle::kv {
namespace {

// Extends `crc` by a record as etcd stores it. Returns the size of that.
uint32_t ExtendByRecord(uint32_t& crc, Revision revision, bool tombstone, std::string_view key,
                        std::string_view record) {
  const auto etcd_key = InlineRecordKey::OfEtcd(revision, tombstone);
  // etcd keeps only the key of what was deleted.
  const std::string deleted = tombstone ? EncodeKeyValue(KeyValueView{.key = key}) : "";
  if (tombstone) record = deleted;
  crc = base::ExtendCrc32c(base::ExtendCrc32c(crc, etcd_key.view()), record);
  return static_cast<uint32_t>(etcd_key.view().size() + record.size());
}

}  // namespace

RecordDigest DigestOfRecord(Revision revision, bool tombstone, std::string_view key,
                            std::string_view record) {
  RecordDigest digest{.main = revision.main, .sub = static_cast<uint32_t>(revision.sub)};
  digest.bytes = ExtendByRecord(digest.crc, revision, tombstone, key, record);
  return digest;
}

bool HasLiveKey(KeyTree::Root keys, int64_t revision) {
  return !KeyTree::Walk<Visiting::kAll>(
      keys, {}, [revision](const KeyEntry& entry) { return !entry.LiveAt(revision).has_value(); });
}

KvHash::KvHash(Parts parts, Span span)
    : parts_(std::move(parts)),
      span_(span),
      from_(FirstRecordKey(0)),
      hash_(base::Crc32c("key")),
      done_(span.revision <= 0) {}

void KvHash::AddDeleted(int64_t compacted, std::vector<RecordDigest> deleted) {
  kept_at_ = compacted;
  deleted_ = std::move(deleted);
  std::ranges::sort(deleted_, std::greater(), &RecordDigest::revision);
}

void KvHash::AddEmptyRecords(const std::vector<int64_t>& revisions) {
  if (revisions.empty()) return;
  std::vector<RecordDigest> records;
  for (const int64_t main : revisions) {
    if (main > span_.compact_revision || main == revisions.back())
      records.push_back(DigestOfRecord({main, 0}, /*tombstone=*/false, "", ""));
  }
  AddDeleted(span_.revision, std::move(records));
}

bool KvHash::Counts(Revision revision, std::string_view key) const {
  if (revision.main > span_.compact_revision) return true;
  const KeyEntry* const entry = KeyTree::Find(parts_.keys, key);
  return entry != nullptr && entry->LiveAt(kept_at_) == revision;
}

void KvHash::Add(const RecordDigest& digest) {
  hash_ = base::ConcatCrc32c(hash_, digest.crc, digest.bytes);
}

bool KvHash::AddDeletedUpTo(Revision revision) {
  bool found = false;
  for (; !deleted_.empty() && deleted_.back().revision() <= revision; deleted_.pop_back()) {
    Add(deleted_.back());
    found = deleted_.back().revision() == revision;
  }
  return found;
}

absl::Status KvHash::Take(std::string_view record_key, std::string_view record) {
  const std::optional<RecordId> id = ParseRecordKey(record_key);
  KeyValueView pair;
  if (!id.has_value() || !ParseKeyValue(record, pair)) {
    return absl::DataLossError(absl::StrCat("invalid record: ", Printable(record_key)));
  }
  if (!AddDeletedUpTo(id->revision) && Counts(id->revision, pair.key))
    ExtendByRecord(hash_, id->revision, id->tombstone, pair.key, record);
  return absl::OkStatus();
}

absl::Status KvHash::Step(size_t max_bytes) {
  if (done_) return absl::OkStatus();
  if (kept_at_ == 0)
    kept_at_ = HasLiveKey(parts_.keys, span_.revision) ? span_.revision : span_.compact_revision;
  std::string next;
  size_t bytes = 0;
  absl::Status taken;
  PINTLE_RETURN_IF_ERROR(parts_.content->Scan(from_, FirstRecordKey(span_.revision + 1),
                                              [&](std::string_view key, std::string_view value) {
                                                if (bytes >= max_bytes) {
                                                  next = key;
                                                  return false;
                                                }
                                                taken = Take(key, value);
                                                bytes += key.size() + value.size();
                                                return taken.ok();
                                              }));
  PINTLE_RETURN_IF_ERROR(taken);
  done_ = next.empty();
  if (done_) AddDeletedUpTo({span_.revision, INT64_MAX});
  from_ = std::move(next);
  return absl::OkStatus();
}

}  // namespace pintle::kv
