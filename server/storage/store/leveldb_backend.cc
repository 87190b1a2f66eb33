#include "server/storage/store/leveldb_backend.h"

#include <leveldb/cache.h>
#include <leveldb/db.h>
#include <leveldb/filter_policy.h>
#include <leveldb/iterator.h>
#include <leveldb/options.h>
#include <leveldb/write_batch.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "base/fault_point.h"
#include "base/status_macros.h"
#include "server/storage/store/leveldb_env.h"
#include "server/storage/store/leveldb_manifest.h"
#include "server/storage/store/leveldb_overrides.h"
#include "server/storage/store/overlay.h"

namespace pintle::server::storage {
namespace {

// What has changed of the state and is in no table yet; a log's front is as large.
constexpr size_t kMostStateBytes = size_t{1} << 20;

constexpr std::string_view kBehindAllKeys = "\xff\xff\xff\xff";

// LevelDB merges level 0 once it has this many tables. A store that is smaller than those costs
// little to rewrite with them, so its deletions are not worth extra flushes.
constexpr uint64_t kMemtablesPerMerge = 4;

// New records enter LevelDB at level 2, and level 6 is its last.
constexpr uint64_t kFlushLevel = 2;
constexpr uint64_t kLastMergedLevel = 5;

// One step of a rewrite covers as many bytes of tables as this many memtables hold.
constexpr uint64_t kMemtablesPerRewrite = 2;
constexpr absl::uint128 kFirstStatePosition =
    absl::MakeUint128(uint64_t{LeveldbState::kFirst[0]} << 56, 0);

std::string KeyAt(absl::uint128 position) {
  std::string key;
  for (int shift = 120; shift >= 0; shift -= 8) key.push_back(static_cast<char>(position >> shift));
  return key;
}

// The lowest position whose KeyAt is greater than `key` and all keys that share its position.
absl::uint128 PositionAbove(std::string key) {
  key.resize(sizeof(absl::uint128));
  absl::uint128 position = 0;
  for (const char byte : key) position = position << 8 | static_cast<uint8_t>(byte);
  return position + 1;
}

RecordChanges RecordChangesOf(const kv::BackendBatch& batch) {
  RecordChanges changes = RecordChanges::kNone;
  for (const kv::BackendBatch::Op& op : batch.ops) {
    if (LeveldbState::Holds(op.key)) continue;
    if (op.value == nullptr) return RecordChanges::kDeletions;
    changes = RecordChanges::kPuts;
  }
  return changes;
}

leveldb::Slice ToSlice(std::string_view bytes) { return {bytes.data(), bytes.size()}; }
std::string_view ToView(const leveldb::Slice& slice) { return {slice.data(), slice.size()}; }

// `about` names the key or the directory.
absl::Status ToStatus(const leveldb::Status& status, std::string_view about) {
  if (status.ok()) return absl::OkStatus();
  const std::string text = absl::StrCat("LevelDB, ", absl::CHexEscape({about.data(), about.size()}),
                                        ": ", status.ToString());
  if (status.IsNotFound()) return absl::NotFoundError(text);
  if (status.IsCorruption()) return absl::DataLossError(text);
  return absl::InternalError(text);
}

leveldb::ReadOptions CheckedReads() {
  leveldb::ReadOptions options;
  options.verify_checksums = true;
  return options;
}

// One call: in virtual time LevelDB's thread works when it is over, and not before.
class Turn {
 public:
  explicit Turn(LeveldbEnv& env) : env_(env) { env_.Hold(); }
  ~Turn() { env_.Release(); }
  Turn(const Turn&) = delete;
  Turn& operator=(const Turn&) = delete;

 private:
  LeveldbEnv& env_;
};

absl::StatusOr<std::string> ReadOne(leveldb::DB& db, const leveldb::ReadOptions& options,
                                    std::string_view key) {
  std::string value;
  PINTLE_RETURN_IF_ERROR(ToStatus(db.Get(options, ToSlice(key), &value), key));
  return value;
}

absl::StatusOr<std::string> ValueOf(const LeveldbState::Value& value, std::string_view key) {
  if (value != nullptr) return *value;
  return absl::NotFoundError(
      absl::StrCat("key not found: ", absl::CHexEscape({key.data(), key.size()})));
}

// What LevelDB has, without what LeveldbState has.
class TableReader : public kv::BackendReader {
 public:
  TableReader(LeveldbEnv& env, leveldb::DB& db, const leveldb::ReadOptions& options)
      : env_(env), db_(db), options_(options) {}

  absl::StatusOr<std::string> Get(std::string_view key) const override {
    const Turn turn(env_);
    return ReadOne(db_, options_, key);
  }
  absl::Status Scan(
      std::string_view first, std::string_view last,
      const std::function<bool(std::string_view, std::string_view)>& visit) const override {
    const Turn turn(env_);
    leveldb::ReadOptions options = options_;
    options.fill_cache = false;
    const std::unique_ptr<leveldb::Iterator> at(db_.NewIterator(options));
    for (at->Seek(ToSlice(first)); at->Valid() && ToView(at->key()) < last; at->Next()) {
      // A successor may have removed a table, and the caller resumes there after the last key.
      if (env_.frozen() && !at->status().ok()) break;
      if (!visit(ToView(at->key()), ToView(at->value()))) break;
    }
    return ToStatus(at->status(), first);  // damaged blocks are passed over, and only named here
  }

 private:
  LeveldbEnv& env_;
  leveldb::DB& db_;
  const leveldb::ReadOptions options_;
};

class LeveldbSnapshot : public kv::BackendReader {
 public:
  // `state`: as of before.
  LeveldbSnapshot(LeveldbEnv& env, leveldb::DB& db, LeveldbState::Values state)
      : db_(db),
        state_(std::move(state)),
        snapshot_(db.GetSnapshot()),
        tables_(env, db, ReadsOf(snapshot_)) {}
  ~LeveldbSnapshot() override { db_.ReleaseSnapshot(snapshot_); }

  absl::StatusOr<std::string> Get(std::string_view key) const override {
    const auto found = state_.find(key);
    return found == state_.end() ? tables_.Get(key) : ValueOf(found->second, key);
  }
  absl::Status Scan(
      std::string_view first, std::string_view last,
      const std::function<bool(std::string_view, std::string_view)>& visit) const override {
    return ScanOver(state_, tables_, first, last, visit);
  }

 private:
  static leveldb::ReadOptions ReadsOf(const leveldb::Snapshot* snapshot) {
    leveldb::ReadOptions options = CheckedReads();
    options.snapshot = snapshot;
    return options;
  }

  leveldb::DB& db_;
  const LeveldbState::Values state_;
  const leveldb::Snapshot* const snapshot_;
  const TableReader tables_;
};

}  // namespace

LeveldbBackend::LeveldbBackend(const LeveldbOptions& options)
    : options_(options),
      own_files_(options.files == nullptr ? MakePosixFileSystem() : nullptr),
      files_(options.files == nullptr ? *own_files_ : *options.files),
      env_(std::make_unique<LeveldbEnv>(files_, options.wait_for_background)),
      cache_(leveldb::NewLRUCache(options.block_cache_bytes)) {}

LeveldbBackend::~LeveldbBackend() {
  if (db_ != nullptr && options_.flush_on_close && failure_.ok()) {
    (void)Flush();  // the log has whatever this could not save
  }
}

absl::StatusOr<std::unique_ptr<LeveldbBackend>> LeveldbBackend::Open(
    const LeveldbOptions& options) {
  auto backend = std::unique_ptr<LeveldbBackend>(new LeveldbBackend(options));
  PINTLE_RETURN_IF_ERROR(backend->Start());
  return backend;
}

// LevelDB takes a directory without CURRENT for a new one, and would remove its tables.
absl::Status LeveldbBackend::CheckNothingIsLost() const {
  if (files_.Exists(options_.directory + "/CURRENT")) return absl::OkStatus();
  const absl::StatusOr<std::vector<std::string>> names = files_.List(options_.directory);
  if (absl::IsNotFound(names.status())) return absl::OkStatus();
  PINTLE_RETURN_IF_ERROR(names.status());
  for (const auto& name : *names) {
    if (!name.ends_with(".ldb") && !name.ends_with(".sst")) continue;
    return absl::DataLossError(
        absl::StrCat(options_.directory, " has tables (", name, ") but no CURRENT file"));
  }
  return absl::OkStatus();
}

absl::Status LeveldbBackend::Start() {
  PINTLE_RETURN_IF_ERROR(CheckNothingIsLost());
  PINTLE_RETURN_IF_ERROR(OpenTables());
  initial_manifest_bytes_ = env_->manifest_bytes();
  // Changes nothing, and tells the Env how far LevelDB has counted.
  leveldb::WriteBatch none;
  PINTLE_RETURN_IF_ERROR(Write(&none));
  env_->SetFirstBatch([this](uint64_t sequence) {
    state_bytes_written_ = 0;
    return LeveldbBatch(sequence, state_.All());
  });
  return env_->found_first_batch() ? absl::OkStatus() : TakeStateOutOfTables();
}

absl::Status LeveldbBackend::OpenTables() {
  const Turn turn(*env_);
  leveldb::Options options;
  options.create_if_missing = true;
  options.paranoid_checks = true;
  options.env = env_.get();
  options.block_cache = cache_.get();
  options.write_buffer_size = options_.write_buffer_bytes;
  // One merge rewrites up to ten times this before it frees anything, also on a full disk.
  options.max_file_size = size_t{2} << 20;
  // A read of one object checks and decompresses its whole block.
  options.block_size = size_t{4} << 10;
  // A table of deletions spans many others, and most reads that pass it find nothing there.
  static const leveldb::FilterPolicy* const bloom = leveldb::NewBloomFilterPolicy(10);
  options.filter_policy = bloom;
  options.max_open_files = options_.max_open_files;
  LinkLeveldbOverrides();
  leveldb::DB* db = nullptr;
  const leveldb::Status opened = leveldb::DB::Open(options, options_.directory, &db);
  db_.reset(db);
  if (env_->locked_by_another()) {
    return absl::UnavailableError(
        absl::StrCat("another process is using ", options_.directory, ": ", opened.ToString()));
  }
  const absl::Status status = ToStatus(opened, options_.directory);
  // What should be there and is not: a MANIFEST, say.
  if (absl::IsNotFound(status)) return absl::DataLossError(status.message());
  return Failed(status);
}

// As earlier versions left it: each table of records reaches over those that follow, by the state
// at its end.
absl::Status LeveldbBackend::TakeStateOutOfTables() {
  leveldb::WriteBatch deletions;
  bool has_any = false;
  const auto take = [&](std::string_view key, std::string_view value) {
    state_.Set(std::string(key), std::make_shared<const std::string>(value));
    deletions.Delete(ToSlice(key));
    return has_any = true;
  };
  PINTLE_RETURN_IF_ERROR(
      TableReader(*env_, *db_, CheckedReads()).Scan(LeveldbState::kFirst, kBehindAllKeys, take));
  if (!has_any) return absl::OkStatus();
  PINTLE_RETURN_IF_ERROR(Write(nullptr));  // from here on the logs have it
  PINTLE_RETURN_IF_ERROR(Write(&deletions));
  const leveldb::Slice first = ToSlice(LeveldbState::kFirst);
  db_->CompactRange(&first, nullptr);  // waits for the background itself, as in Flush
  return state_.bytes() > kMostStateBytes ? GiveStateATable() : Write(nullptr);
}

// Null: LevelDB flushes what it has, and begins anew. Waits while it still flushes what came
// before.
absl::Status LeveldbBackend::Write(leveldb::WriteBatch* writes) {
  const Turn turn(*env_);
  return Failed(ToStatus(db_->Write(leveldb::WriteOptions(), writes), options_.directory));
}

// Between two memtables, so that no record is in it.
absl::Status LeveldbBackend::GiveStateATable() {
  PINTLE_RETURN_IF_ERROR(Write(nullptr));
  leveldb::WriteBatch writes;
  for (const auto& [key, value] : state_.All()) {
    if (value == nullptr) {
      writes.Delete(ToSlice(key));
    } else {
      writes.Put(ToSlice(key), ToSlice(*value));
    }
  }
  PINTLE_RETURN_IF_ERROR(Write(&writes));
  state_.Clear();
  return Write(nullptr);
}

// A failure for want of room is told from the others.
absl::Status LeveldbBackend::Failed(const absl::Status& status) {
  if (status.ok()) return status;
  const bool no_room = absl::IsInternal(status) && env_->out_of_room();
  failure_ = no_room ? absl::ResourceExhaustedError(status.message()) : status;
  env_->Freeze();
  if (no_room) RemoveUnfinishedTables();
  return failure_;
}

// The output of a merge that ran out of space holds the very space that reopening needs, and
// LevelDB removes it only after it has been reopened.
void LeveldbBackend::RemoveUnfinishedTables() {
  const std::string folder = options_.directory + "/";
  const std::string current = files_.ReadWhole(folder + "CURRENT").value_or("");
  if (!current.ends_with('\n')) return;
  const std::string manifest =
      files_.ReadWhole(folder + current.substr(0, current.size() - 1)).value_or("");
  const size_t intact = IntactManifestBytes(manifest).value_or(0);
  const auto listed = TablesOfManifest(std::string_view(manifest).substr(0, intact));
  if (intact == 0 || !listed) return;
  for (const auto& name : files_.List(options_.directory).value_or(std::vector<std::string>())) {
    uint64_t number = 0;
    const bool is_table =
        name.ends_with(".ldb") && absl::SimpleAtoi(name.substr(0, name.size() - 4), &number);
    if (!is_table || listed->contains(number)) continue;
    // Truncated first: LevelDB's table cache may hold it open.
    if (auto file = files_.OpenForWrite(folder + name); file.ok())
      (*file)->Truncate(0).IgnoreError();
    files_.Remove(folder + name).IgnoreError();
  }
}

absl::Status LeveldbBackend::Apply(const kv::BackendBatch& batch) {
  PINTLE_RETURN_IF_ERROR(failure_);
  // A compaction's deletions span all revisions. New records that shared their tables would push
  // them down the levels, and every table below would be rewritten (docs/decisions/0025).
  const RecordChanges changes = RecordChangesOf(batch);
  const RecordChanges held = env_->memtable_changes();
  if (changes != RecordChanges::kNone && held != RecordChanges::kNone && changes != held &&
      table_bytes() >= kMemtablesPerMerge * options_.write_buffer_bytes) {
    PINTLE_RETURN_IF_ERROR(Write(nullptr));
  }
  leveldb::WriteBatch writes;
  for (const kv::BackendBatch::Op& op : batch.ops) {
    if (LeveldbState::Holds(op.key)) continue;
    if (op.value == nullptr) {
      writes.Delete(ToSlice(op.key));
    } else {
      writes.Put(ToSlice(op.key), ToSlice(*op.value));
    }
  }
  base::FaultPoint("store.before_apply");
  PINTLE_RETURN_IF_ERROR(Write(&writes));
  // After the write: a memtable switched inside it does not hold this batch yet.
  for (const kv::BackendBatch::Op& op : batch.ops) {
    if (!LeveldbState::Holds(op.key)) continue;
    state_.Set(op.key, op.value);
    state_bytes_written_ += op.key.size() + (op.value == nullptr ? 0 : op.value->size());
  }
  if (changes != RecordChanges::kNone) env_->set_memtable_changes(changes);
  if (batch.sequence) env_->SetApplied(batch.sequence);
  base::FaultPoint("store.after_apply");
  if (state_.bytes() > kMostStateBytes) return GiveStateATable();
  // It fills no memtable, and has to become durable, too.
  return state_bytes_written_ > options_.write_buffer_bytes ? Write(nullptr) : absl::OkStatus();
}

absl::StatusOr<std::string> LeveldbBackend::Get(std::string_view key) const {
  if (const auto state = state_.Find(key)) return ValueOf(*state, key);
  return TableReader(*env_, *db_, CheckedReads()).Get(key);
}

kv::Sequence LeveldbBackend::durable_sequence() const { return env_->durable_sequence(); }

absl::Status LeveldbBackend::Scan(
    std::string_view first, std::string_view last,
    const std::function<bool(std::string_view, std::string_view)>& visit) const {
  const TableReader tables(*env_, *db_, CheckedReads());
  if (last <= LeveldbState::kFirst) return tables.Scan(first, last, visit);
  return ScanOver(state_.All(), tables, first, last, visit);
}

// The state first: what goes from there to a table meanwhile is found twice, and not missed.
std::unique_ptr<const kv::BackendReader> LeveldbBackend::NewSnapshot() const {
  const Turn turn(*env_);
  LeveldbState::Values state = state_.All();
  return std::make_unique<LeveldbSnapshot>(*env_, *db_, std::move(state));
}

absl::Status LeveldbBackend::Flush() {
  PINTLE_RETURN_IF_ERROR(failure_);
  // Compacts a range that no key is in: LevelDB writes the memtable out first, and that is all
  // there is to do.
  return CompactRange(kBehindAllKeys, kBehindAllKeys);
}

absl::Status LeveldbBackend::CompactRange(std::string_view first, std::string_view last) {
  // No turn of our own: this waits for the background itself, and does nothing beside.
  const leveldb::Slice begin = ToSlice(first);
  const leveldb::Slice end = ToSlice(last);
  db_->CompactRange(&begin, &end);
  // In virtual time what the background goes on with is over before it is asked how it went.
  { const Turn rest(*env_); }
  // Does nothing, and reports what the background thread ran into.
  leveldb::WriteBatch none;
  return Write(&none);
}

uint64_t LeveldbBackend::BytesBetween(absl::uint128 first, absl::uint128 last) const {
  const std::string first_key = KeyAt(first);
  const std::string last_key = KeyAt(last);
  const leveldb::Range range(first_key, last_key);
  uint64_t bytes = 0;
  db_->GetApproximateSizes(&range, 1, &bytes);
  return bytes;
}

uint64_t LeveldbBackend::table_bytes() const { return BytesBetween(0, absl::Uint128Max()); }

bool LeveldbBackend::needs_reopening() const {
  return env_->manifest_bytes() - initial_manifest_bytes_ > options_.max_manifest_growth_bytes;
}

void LeveldbBackend::Retire() {
  Failed(absl::UnavailableError("the store has been reopened")).IgnoreError();
}

absl::Status LeveldbBackend::RewriteNext(RewriteCursor& cursor) {
  // New records stay out of the merge, and tables that a reader held during the last one go.
  PINTLE_RETURN_IF_ERROR(Flush());
  const absl::uint128 last = cursor.next;
  cursor.done = last == 0;
  if (cursor.done) return absl::OkStatus();
  // After the flush, which waits for a merge that may have begun under an older snapshot. A pass
  // that continues on a reopened backend takes all tables for old again.
  LeveldbTables& tables = env_->tables();
  if (last == RewriteCursor().next || !tables.marked()) tables.MarkAllOld();
  // Records and state never share a table (leveldb_state.h).
  absl::uint128 first = last > kFirstStatePosition ? kFirstStatePosition : absl::uint128(0);
  const uint64_t step_bytes = kMemtablesPerRewrite * options_.write_buffer_bytes;
  const uint64_t remaining = BytesBetween(first, last);
  for (absl::uint128 above = last; remaining > step_bytes && above - first > 1;) {
    const absl::uint128 middle = first + ((above - first) >> 1);
    (BytesBetween(middle, last) > step_bytes ? first : above) = middle;
  }
  cursor.next = first;
  const std::string first_key = KeyAt(first);
  const std::string last_key = KeyAt(last);
  if (remaining != 0) {
    PINTLE_RETURN_IF_ERROR(
        RewriteRange(first_key, last_key, tables.KeysInOldTables(first_key, last_key)));
  }
  // A table of deletions is merged whole, so the step may have rewritten far more than its range.
  const std::optional<std::string> next = tables.NextToRewrite(first_key);
  cursor.next = next ? std::min(first, PositionAbove(*next)) : 0;
  return MoveMergesPastDeletions(first_key);
}

// LevelDB merges a full level upwards from where its last merge ended, which is now at `position`.
// It would merge every table of deletions between there and the new records, and so rewrite what
// the pass has finished. Merging one key above them moves that place (docs/decisions/0025).
absl::Status LeveldbBackend::MoveMergesPastDeletions(std::string position) {
  // Deepest first: a key passes through all levels above its own, and moves their places too.
  for (uint64_t level = kLastMergedLevel; level >= kFlushLevel; --level) {
    const auto key = env_->tables().KeyAboveOverlaps(level, position, LeveldbState::kFirst);
    if (!key) continue;
    PINTLE_RETURN_IF_ERROR(RewriteRange(*key, *key, {*key}));
    position = *key;
  }
  return absl::OkStatus();
}

// CompactRange rewrites a table of the deepest level only if one above overlaps it, but a value and
// its deletion may share that table. Writing `keys` as they are makes the overlap.
absl::Status LeveldbBackend::RewriteRange(const std::string& first, const std::string& last,
                                          const std::vector<std::string>& keys) {
  leveldb::WriteBatch unchanged;
  for (const std::string& key : keys) {
    const auto value = TableReader(*env_, *db_, CheckedReads()).Get(key);
    if (value.ok()) {
      unchanged.Put(key, *value);
    } else if (absl::IsNotFound(value.status())) {
      unchanged.Delete(key);
    } else {
      return Failed(value.status());
    }
  }
  PINTLE_RETURN_IF_ERROR(Write(&unchanged));
  PINTLE_RETURN_IF_ERROR(Write(nullptr));  // in virtual time, automatic merges end before ours
  return CompactRange(first, last);
}

}  // namespace pintle::server::storage
