#include "server/convert/conversion/resurrected_records.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <span>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "base/log.h"
#include "base/status_macros.h"
#include "kv/index/index_file.h"
#include "kv/record/record.h"
#include "server/replica/store/index_keeper.h"
#include "server/storage/log/log_place.h"
#include "server/storage/set_aside.h"

namespace pintle::server::conversion {
namespace {

constexpr uint64_t kMaxLoggedRecords = 100;

// Empty if the key does not exist.
absl::StatusOr<std::string> ValueOrEmpty(const kv::BackendReader& store, const std::string& key) {
  absl::StatusOr<std::string> value = store.Get(key);
  return absl::IsNotFound(value.status()) ? std::string() : value;
}

// The revisions up to `compact_revision` that a compaction there keeps.
std::vector<kv::Revision> RevisionsKept(kv::IndexFileReader& file, int64_t compact_revision) {
  constexpr int kVersionsPerStep = 10'000;
  kv::Reclaimer reclaimer;
  kv::KeyIndex index(reclaimer);
  file.Fill(index);
  for (kv::KeyIndex::Progress progress{.more = true}; progress.more;) {
    progress = index.Compact(compact_revision, progress.next, kVersionsPerStep,
                             [](std::string_view, const kv::DeadRecord&) {});
  }
  std::vector<kv::Revision> kept;
  kv::KeyTree::Walk<kv::Visiting::kAll>(index.root(), {}, [&](const kv::KeyEntry& entry) {
    for (const kv::OldVersion& old : entry.past().items().first(entry.OldUpTo(compact_revision)))
      kept.push_back({old.main, old.sub});
    if (entry.mod_revision() <= compact_revision) kept.push_back(entry.revision());
    return true;
  });
  std::ranges::sort(kept);
  return kept;
}

// The fields of `etcdctl get --write-out=json`.
std::string JsonLineOf(const kv::KeyValueView& pair) {
  return absl::StrFormat(
      R"({"key":"%s","create_revision":%d,"mod_revision":%d,"version":%d,"value":"%s","lease":%d})"
      "\n",
      absl::Base64Escape(std::string(pair.key)), pair.create_revision, pair.mod_revision,
      pair.version, absl::Base64Escape(std::string(pair.value)), pair.lease.value());
}

}  // namespace

absl::StatusOr<ResurrectedRecords> ResurrectedRecords::Find(storage::FileSystem& files,
                                                            const std::string& folder,
                                                            const kv::BackendReader& store) {
  ResurrectedRecords records;
  const kv::ByteSource bytes = replica::IndexKeeper::FileIn(files, folder);
  if (!bytes) return records;
  PINTLE_ASSIGN_OR_RETURN(const std::string state_bytes, ValueOrEmpty(store, kv::StateKey()));
  PINTLE_ASSIGN_OR_RETURN(const std::string finished_bytes,
                          ValueOrEmpty(store, kv::FinishedCompactionKey()));
  const std::optional<kv::StoredState> state = kv::ParseState(state_bytes);
  const std::optional<int64_t> finished = kv::ParseNumber(finished_bytes);
  kv::IndexFileReader file(bytes);
  if (!state || !finished || !file.ReadRevision().ok()) return records;
  const absl::StatusOr<int64_t> revision = file.ReadKeys(state->revision);
  if (!revision.ok()) return records;
  records.sequence_ = state->sequence.value();
  records.known_up_to_ = std::min(*revision, *finished);
  records.live_ = RevisionsKept(file, records.known_up_to_);
  return records;
}

bool ResurrectedRecords::Contains(std::string_view key) const {
  const std::optional<kv::RecordId> id = kv::ParseRecordKey(key);
  return id && id->revision.main <= known_up_to_ &&
         !std::ranges::binary_search(live_, id->revision);
}

absl::Status ResurrectedRecords::SetAside(storage::FileSystem& files, const std::string& data_dir,
                                          const kv::BackendReader& store) const {
  // Named by the store's position, so that a conversion that is repeated overwrites its own file.
  const std::string folder =
      absl::StrCat(data_dir, "/", storage::kSetAsidePrefix, "records-", sequence_);
  const std::string path = folder + "/records.jsonl";
  PINTLE_RETURN_IF_ERROR(storage::MakeFolders(files, folder));
  PINTLE_ASSIGN_OR_RETURN(const std::unique_ptr<storage::File> file, files.OpenForWrite(path));
  absl::Status written = file->Truncate(0);
  uint64_t count = 0;
  uint64_t size = 0;
  const auto write = [&](std::string_view key, std::string_view value) {
    if (!written.ok() || !Contains(key)) return written.ok();
    kv::KeyValueView pair;
    if (!kv::ParseKeyValue(value, pair)) pair = {.value = value};
    if (++count <= kMaxLoggedRecords) {
      base::LogWarning("setting aside a compacted record that came back: key {}, revision {}",
                       kv::Printable(pair.key), pair.mod_revision);
    }
    const std::string line = JsonLineOf(pair);
    const std::string_view bytes = line;
    written = file->WriteAt(size, std::span(&bytes, 1));
    size += line.size();
    return written.ok();
  };
  PINTLE_RETURN_IF_ERROR(
      store.Scan(kv::FirstRecordKey(0), kv::FirstRecordKey(known_up_to_ + 1), write));
  PINTLE_RETURN_IF_ERROR(written);
  PINTLE_RETURN_IF_ERROR(file->Sync());
  PINTLE_RETURN_IF_ERROR(files.SyncFolder(folder));
  base::LogWarning("set aside {} compacted records that came back, in {}", count, path);
  return files.SyncFolder(data_dir);
}

}  // namespace pintle::server::conversion
