#include "server/replica/snapshots/spool_part.h"

#include <algorithm>
#include <functional>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/mutex.h"
#include "base/status_macros.h"
#include "kv/record/record.h"
#include "server/storage/store/segment_store.h"

namespace pintle::server::replica {
namespace {

absl::StatusOr<std::shared_ptr<kv::Backend>> OpenSpoolStore(storage::FileSystem& files,
                                                            const std::string& directory) {
  constexpr int kMaxOpenFiles = 4;  // it is read in order
  return storage::SegmentStore::Open({.directory = directory,
                                      .files = &files,
                                      .max_open_files = kMaxOpenFiles,
                                      .flush_on_close = false,
                                      .removes_unlisted = false});
}

class SpoolPartReader final : public kv::BackendReader {
 public:
  // Without `store`, the first read opens the directory.
  SpoolPartReader(storage::FileSystem& files, std::string directory,
                  std::shared_ptr<kv::Backend> store = nullptr)
      : files_(files),
        directory_(std::move(directory)),
        bytes_(BytesOfSpoolPart(files, directory_)),
        store_(std::move(store)),
        frozen_(store_ == nullptr ? nullptr : store_->NewSnapshot()) {}

  absl::StatusOr<std::string> Get(std::string_view key) const override {
    PINTLE_ASSIGN_OR_RETURN(const kv::BackendReader* const content, Content());
    return content->Get(key);
  }
  absl::Status Scan(
      std::string_view first, std::string_view last,
      const std::function<bool(std::string_view, std::string_view)>& visit) const override {
    PINTLE_ASSIGN_OR_RETURN(const kv::BackendReader* const content, Content());
    return content->Scan(first, last, visit);
  }
  uint64_t pinned_bytes() const override { return bytes_; }

 private:
  absl::StatusOr<const kv::BackendReader*> Content() const {
    const base::MutexLock lock(mutex_);
    if (frozen_ != nullptr) return frozen_.get();
    // Opening would create it again.
    if (!files_.Exists(directory_)) return absl::AbortedError(directory_ + " has been removed");
    PINTLE_ASSIGN_OR_RETURN(store_, OpenSpoolStore(files_, directory_));
    frozen_ = store_->NewSnapshot();
    return frozen_.get();
  }

  storage::FileSystem& files_;
  const std::string directory_;
  const uint64_t bytes_;
  mutable base::Mutex mutex_;
  mutable std::shared_ptr<kv::Backend> store_ ABSL_GUARDED_BY(mutex_);
  mutable std::unique_ptr<const kv::BackendReader> frozen_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace

absl::StatusOr<HeldStore> ReadSpoolPart(storage::FileSystem& files, const std::string& directory) {
  const SpoolPartReader part(files, directory);
  PINTLE_ASSIGN_OR_RETURN(const std::string state_bytes, part.Get(kv::StateKey()));
  PINTLE_ASSIGN_OR_RETURN(const std::string after_bytes, part.Get(kv::FinishedCompactionKey()));
  const std::optional<kv::StoredState> state = kv::ParseState(state_bytes);
  const std::optional<int64_t> after = kv::ParseNumber(after_bytes);
  if (!state || !after) return absl::DataLossError(directory + " has a corrupt state");
  return HeldStore{std::make_shared<SpoolPartReader>(files, directory), *after, state->revision};
}

uint64_t BytesOfSpoolPart(storage::FileSystem& files, const std::string& directory) {
  constexpr uint64_t kBlockBytes = 4096;
  uint64_t bytes = 0;
  for (const std::string& name : files.List(directory).value_or(std::vector<std::string>()))
    bytes += std::max(kBlockBytes, files.FileSize(absl::StrCat(directory, "/", name)).value_or(0));
  return bytes;
}

absl::StatusOr<std::unique_ptr<SpoolPartWriter>> SpoolPartWriter::Create(
    storage::FileSystem& files, const std::string& directory, int64_t after) {
  PINTLE_CHECK(after >= 0, "a stored revision is not negative");
  PINTLE_ASSIGN_OR_RETURN(std::shared_ptr<kv::Backend> store, OpenSpoolStore(files, directory));
  return std::unique_ptr<SpoolPartWriter>(
      new SpoolPartWriter(files, directory, std::move(store), after));
}

SpoolPartWriter::SpoolPartWriter(storage::FileSystem& files, std::string directory,
                                 std::shared_ptr<kv::Backend> store, int64_t after)
    : files_(files),
      directory_(std::move(directory)),
      store_(std::move(store)),
      after_(after),
      revision_(after),
      next_record_(kv::FirstRecordKey(after + 1)) {}

// Across a missing chunk, the journal would give later revisions the time of an earlier one.
bool SpoolPartWriter::IsContinuedBy(const HeldStore& held) const {
  return held.Continues(revision_) && held.content->Get(last_journal_chunk_).ok();
}

absl::StatusOr<bool> SpoolPartWriter::Append(const HeldStore& held, size_t& budget_bytes) {
  PINTLE_CHECK(held.Continues(revision_), "a part has no gap");
  const std::string end = kv::FirstRecordKey(held.revision + 1);
  const std::string first = std::exchange(next_record_, end);
  kv::BackendBatch records;
  PINTLE_RETURN_IF_ERROR(
      held.content->Scan(first, end, [&](std::string_view key, std::string_view value) {
        if (budget_bytes == 0) {
          next_record_ = key;
          return false;
        }
        budget_bytes -= std::min(budget_bytes, key.size() + value.size());
        records.Put(key, value);
        if (kv::KeyValueView pair; kv::ParseKeyValue(value, pair) && pair.lease)
          leases_.insert(pair.lease);
        return true;
      }));
  PINTLE_RETURN_IF_ERROR(store_->Apply(records));
  if (next_record_ != end) return false;
  PINTLE_RETURN_IF_ERROR(CopyState(*held.content));
  revision_ = held.revision;
  return true;
}

// In one batch, since the state says how far the records are complete.
absl::Status SpoolPartWriter::CopyState(const kv::BackendReader& source) {
  const std::string journal = kv::ServerKey("journal/");  // docs/formats/journal.md
  kv::BackendBatch batch;
  const auto copy = [&](std::string_view key, std::string_view value) {
    if (key.starts_with(journal)) last_journal_chunk_ = key;
    if (const auto own = store_->Get(key); !own.ok() || *own != value) batch.Put(key, value);
    return true;
  };
  const auto delete_if_gone = [&](std::string_view key, std::string_view) {
    if (!key.starts_with(journal) && absl::IsNotFound(source.Get(key).status())) batch.Delete(key);
    return true;
  };
  constexpr std::string_view kEndOfState = "\xff";
  PINTLE_RETURN_IF_ERROR(store_->Scan(kv::kFirstStateKey, kEndOfState, delete_if_gone));
  PINTLE_RETURN_IF_ERROR(source.Scan(kv::EndOfLeaseKeys(), kEndOfState, copy));
  for (const kv::LeaseId id : leases_) {
    const std::string key = kv::LeaseKey(id);
    const absl::StatusOr<std::string> lease = source.Get(key);
    if (absl::IsNotFound(lease.status())) continue;
    PINTLE_RETURN_IF_ERROR(lease.status());
    copy(key, *lease);
  }
  batch.Put(kv::FinishedCompactionKey(), kv::EncodeNumber(after_));
  return store_->Apply(batch);
}

absl::StatusOr<HeldStore> SpoolPartWriter::Commit() {
  PINTLE_CHECK(revision_ > after_, "an Append is complete");
  PINTLE_RETURN_IF_ERROR(store_->Flush());
  return HeldStore{std::make_shared<SpoolPartReader>(files_, directory_, store_), after_,
                   revision_};
}

}  // namespace pintle::server::replica
