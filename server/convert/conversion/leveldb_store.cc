#include "server/convert/conversion/leveldb_store.h"

#include <leveldb/db.h>
#include <leveldb/iterator.h>
#include <leveldb/options.h>
#include <leveldb/write_batch.h>

#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/status_macros.h"
#include "kv/record/record.h"
#include "server/convert/conversion/leveldb_env.h"
#include "server/storage/store/segment_store.h"

namespace pintle::server::conversion {
namespace {

// LevelDB must never find its memtable full: it would wait for a job that nobody runs.
constexpr size_t kLeveldbMemtableLimit = size_t{1} << 30;
// Large, because a flush also runs the merges that the store's last owner left undone.
constexpr size_t kMemtableBytes = size_t{256} << 20;
constexpr size_t kMemtableEntryOverhead = 64;

leveldb::Slice SliceOf(std::string_view bytes) { return {bytes.data(), bytes.size()}; }
std::string_view ViewOf(const leveldb::Slice& slice) { return {slice.data(), slice.size()}; }

absl::Status FromLeveldb(const leveldb::Status& status) {
  if (status.ok()) return absl::OkStatus();
  const std::string text = "LevelDB: " + status.ToString();
  return status.IsCorruption() ? absl::DataLossError(text) : absl::InternalError(text);
}

leveldb::ReadOptions VerifiedReads() {
  leveldb::ReadOptions options;
  options.verify_checksums = true;
  options.fill_cache = false;
  return options;
}

// An iterator pins the tables that it reads. A LevelDB snapshot would change what merges keep, and
// that is how deleted keys came back.
class IteratorReader final : public kv::BackendReader {
 public:
  explicit IteratorReader(leveldb::DB& db) : at_(db.NewIterator(VerifiedReads())) {}

  absl::StatusOr<std::string> Get(std::string_view key) const override {
    absl::StatusOr<std::string> found = absl::NotFoundError("key not found: " + kv::Printable(key));
    PINTLE_RETURN_IF_ERROR(
        Scan(key, kv::KeyAfter(key), [&found](std::string_view, std::string_view value) {
          found = std::string(value);
          return false;
        }));
    return found;
  }

  absl::Status Scan(
      std::string_view first, std::string_view last,
      const std::function<bool(std::string_view, std::string_view)>& visit) const override {
    PINTLE_CHECK(!std::exchange(scanning_, true), "nested reads would share one iterator");
    at_->Seek(SliceOf(first));
    while (at_->Valid() && ViewOf(at_->key()) < last &&
           visit(ViewOf(at_->key()), ViewOf(at_->value()))) {
      at_->Next();
    }
    scanning_ = false;
    return FromLeveldb(at_->status());  // corrupt blocks are skipped, and reported only here
  }

 private:
  const std::unique_ptr<leveldb::Iterator> at_;
  mutable bool scanning_ = false;
};

}  // namespace

bool LeveldbStore::IsIn(storage::FileSystem& files, const std::string& folder) {
  return files.Exists(folder + "/CURRENT");
}

LeveldbStore::LeveldbStore(storage::FileSystem& files)
    : env_(std::make_unique<LeveldbEnv>(files)) {}

LeveldbStore::~LeveldbStore() { env_->CancelJobs(); }

absl::StatusOr<std::unique_ptr<LeveldbStore>> LeveldbStore::Open(storage::OverlayFileSystem& files,
                                                                 const std::string& folder) {
  // LevelDB would take a directory without CURRENT for a new one.
  if (!IsIn(files, folder) && files.Exists(folder)) {
    PINTLE_ASSIGN_OR_RETURN(const std::vector<std::string> names, files.List(folder));
    for (const std::string& name : names) {
      if (name.ends_with(".ldb"))
        return absl::DataLossError(absl::StrCat(folder, " has tables but no CURRENT file"));
    }
  }
  std::unique_ptr<LeveldbStore> store(new LeveldbStore(files));
  leveldb::Options options;
  options.env = store->env_.get();
  options.create_if_missing = true;
  options.paranoid_checks = true;
  options.write_buffer_size = kLeveldbMemtableLimit;
  options.max_open_files = 100;
  leveldb::DB* db = nullptr;
  const leveldb::Status opened = leveldb::DB::Open(options, folder, &db);
  store->db_.reset(db);
  PINTLE_RETURN_IF_ERROR(FromLeveldb(opened));
  return store;
}

absl::StatusOr<std::string> LeveldbStore::Get(std::string_view key) const {
  std::string value;
  const leveldb::Status read = db_->Get(VerifiedReads(), SliceOf(key), &value);
  if (read.IsNotFound()) return absl::NotFoundError("key not found: " + kv::Printable(key));
  PINTLE_RETURN_IF_ERROR(FromLeveldb(read));
  return value;
}

absl::Status LeveldbStore::Scan(
    std::string_view first, std::string_view last,
    const std::function<bool(std::string_view, std::string_view)>& visit) const {
  return IteratorReader(*db_).Scan(first, last, visit);
}

std::unique_ptr<const kv::BackendReader> LeveldbStore::NewSnapshot() const {
  return std::make_unique<IteratorReader>(*db_);
}

absl::Status LeveldbStore::Apply(const kv::BackendBatch& batch) {
  leveldb::WriteBatch writes;
  for (const kv::BackendBatch::Op& op : batch.ops) {
    const leveldb::Slice key(std::string_view(op.key).data(), op.key.size());
    if (op.value == nullptr) {
      writes.Delete(key);
    } else {
      writes.Put(key, {op.value->data(), op.value->size()});
    }
  }
  size_t entries = batch.ops.size();
  if (batch.dead != nullptr) {  // from a command that loads the store over an overlay
    for (const kv::DeadRecord& dead : *batch.dead)
      writes.Delete(kv::RecordKey(dead.revision(), dead.tombstone != 0));
    entries += batch.dead->size();
  }
  memtable_bytes_ += writes.ApproximateSize() + entries * kMemtableEntryOverhead;
  PINTLE_RETURN_IF_ERROR(FromLeveldb(db_->Write({}, &writes)));
  return memtable_bytes_ < kMemtableBytes ? absl::OkStatus() : WriteMemtable();
}

absl::Status LeveldbStore::WriteMemtable() {
  memtable_bytes_ = 0;
  env_->RunJobs();  // with too many tables in level 0, the next line would wait for them
  leveldb::Status status = db_->Write({}, nullptr);
  env_->RunJobs();
  leveldb::WriteBatch nothing;
  if (status.ok()) status = db_->Write({}, &nothing);  // reports the jobs' errors
  return FromLeveldb(status);
}

absl::StatusOr<std::unique_ptr<kv::Backend>> OpenAnyStore(storage::OverlayFileSystem& files,
                                                          const std::string& folder) {
  if (LeveldbStore::IsIn(files, folder)) return LeveldbStore::Open(files, folder);
  return storage::SegmentStore::Open(
      {.directory = folder, .files = &files, .flush_on_close = false, .removes_unlisted = false});
}

}  // namespace pintle::server::conversion
