// LevelDB on disks that lose, tear, damage and fill up. What the store makes of it:
// tests/kv/leveldb_test.
#include "server/storage/store/leveldb_backend.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <leveldb/db.h>
#include <leveldb/write_batch.h>

#include <map>
#include <memory>
#include <random>
#include <string>
#include <vector>

#include "server/storage/fatal.h"
#include "server/storage/store/leveldb_env.h"
#include "server/storage/store/leveldb_files.h"
#include "server/storage/store/leveldb_manifest.h"
#include "tests/storage/memory_file_system.h"

namespace pintle::server::storage {
namespace {

using ::testing::HasSubstr;

const std::string kFolder = "/blocks";  // a path with "lock" in it says nothing of locks

std::string Key(uint64_t i) { return "key" + std::to_string(10000 + i); }

class LeveldbBackendTest : public ::testing::Test {
 protected:
  absl::Status Open() {
    backend_.reset();
    auto opened = LeveldbBackend::Open({.directory = kFolder,
                                        .files = &files_,
                                        .write_buffer_bytes = size_t{64} << 10,
                                        .flush_on_close = false,
                                        .wait_for_background = true});
    if (!opened.ok()) return opened.status();
    backend_ = *std::move(opened);
    return absl::OkStatus();
  }
  absl::Status Put(uint64_t i) {
    kv::BackendBatch batch;
    batch.Put(Key(i), std::string(3000, static_cast<char>('a' + i % 26)));
    batch.sequence = kv::Sequence(i);
    return backend_->Apply(batch);
  }
  void MustPut(uint64_t first, uint64_t last) {
    for (uint64_t i = first; i <= last; ++i) {
      const absl::Status put = Put(i);
      ASSERT_TRUE(put.ok()) << i << ": " << put;
    }
  }
  // How many keys there are: a prefix, or the test fails.
  uint64_t Count() {
    uint64_t count = 0;
    const absl::Status scanned =
        backend_->Scan("", "\xff", [&](std::string_view key, std::string_view) {
          EXPECT_EQ(key, Key(++count));
          return true;
        });
    EXPECT_TRUE(scanned.ok()) << scanned;
    return count;
  }
  std::vector<std::string> Names(std::string_view part) {
    std::vector<std::string> names;
    const auto found = files_.List(kFolder);
    for (const auto& name : found.value()) {
      if (name.find(part) != std::string::npos) names.push_back(kFolder + "/" + name);
    }
    return names;
  }

  MemoryFileSystem files_;
  std::unique_ptr<LeveldbBackend> backend_;
};

TEST_F(LeveldbBackendTest, WhatItCallsDurableSurvivesEveryCrash) {
  uint64_t durable = 0;
  for (int round = 0; round < 6; ++round) {
    ASSERT_TRUE(Open().ok());
    const uint64_t found = Count();
    ASSERT_GE(found, durable) << "round " << round;
    MustPut(found + 1, found + 100);
    durable = std::max(found, backend_->durable_sequence().value());
    backend_.reset();
    files_.Crash();
  }
  EXPECT_GT(durable, 400U) << "nothing was flushed: the test shows nothing";
}

// ---- state: keys behind all records ----

class LeveldbStateTest : public LeveldbBackendTest {
 protected:
  using Content = std::map<std::string, std::string>;

  // A record, and so many changes of the state, out of `keys`.
  void Apply(uint64_t i, size_t changes, size_t keys) {
    kv::BackendBatch batch;
    batch.Put(Key(i), std::string(1000, 'r'));
    for (size_t change = 0; change < changes; ++change) {
      const std::string key = "l" + std::to_string(random_() % keys);
      if (random_() % 3 == 0) {
        batch.Delete(key);
        state_.erase(key);
      } else {
        batch.Put(key, std::string(300, 's') + std::to_string(random_()));
        state_[key] = *batch.ops.back().value;
      }
    }
    batch.Put("mstate", std::to_string(i));
    state_["mstate"] = std::to_string(i);
    batch.sequence = kv::Sequence(i);
    const absl::Status applied = backend_->Apply(batch);
    ASSERT_TRUE(applied.ok()) << applied;
  }
  // Finds the records up to `last`, and returns the rest.
  static Content StateIn(const kv::BackendReader& reader, uint64_t last) {
    Content state;
    uint64_t records = 0;
    const absl::Status scanned =
        reader.Scan("", "\xff", [&](std::string_view key, std::string_view value) {
          if (key[0] == 'k') {
            EXPECT_EQ(key, Key(++records));
          } else {
            EXPECT_TRUE(state.emplace(key, value).second) << key;
          }
          return true;
        });
    EXPECT_TRUE(scanned.ok()) << scanned;
    EXPECT_EQ(records, last);
    return state;
  }

  std::mt19937_64 random_{7};
  Content state_;
};

// However much of it changes, and wherever a crash comes: it is exactly that of the records.
TEST_F(LeveldbStateTest, BelongsToTheRecordsAfterEveryCrash) {
  uint64_t survived = 0;
  std::map<uint64_t, Content> history = {{0, {}}};
  for (int round = 0; round < 15; ++round) {
    ASSERT_TRUE(Open().ok());
    uint64_t i = std::stoull(backend_->Get("mstate").value_or("0"));
    ASSERT_GE(i, survived);
    state_ = history.at(i);
    ASSERT_EQ(StateIn(*backend_, i), state_) << "round " << round;
    history = {{i, state_}};
    const bool much = round % 3 == 2;  // more than is kept beside the tables
    for (int batch = 0; batch < (much ? 40 : 200); ++batch) {
      Apply(++i, much ? 150 : 2, much ? 5000 : 50);
      history[i] = state_;
    }
    if (round % 4 == 1) {
      ASSERT_TRUE(backend_->Flush().ok());
    }
    survived = std::max(survived, backend_->durable_sequence().value());
    ASSERT_EQ(StateIn(*backend_, i), state_);
    ASSERT_EQ(StateIn(*backend_->NewSnapshot(), i), state_);
    backend_.reset();
    files_.Crash();
  }
  EXPECT_GT(survived, 1000U);
}

TEST_F(LeveldbStateTest, KeepsNoTableOfRecordsFromLyingStill) {
  ASSERT_TRUE(Open().ok());
  uint64_t i = 0;
  while (Names(".ldb").empty()) Apply(++i, 2, 50);
  const std::string first = Names(".ldb").front();
  const std::string bytes = *files_.ReadWhole(first);
  for (int batch = 0; batch < 3000; ++batch) Apply(++i, 2, 50);
  ASSERT_TRUE(files_.Exists(first)) << "merged with what came later";
  EXPECT_EQ(*files_.ReadWhole(first), bytes);
  EXPECT_GT(Names(".ldb").size(), 30U);
}

// Alone it fills no memtable.
TEST_F(LeveldbStateTest, BecomesDurableWithoutRecords) {
  ASSERT_TRUE(Open().ok());
  for (uint64_t i = 1; i <= 2000; ++i) {
    kv::BackendBatch batch;
    batch.Put("mstate", std::string(100, 's') + std::to_string(i));
    batch.sequence = kv::Sequence(i);
    ASSERT_TRUE(backend_->Apply(batch).ok());
  }
  EXPECT_GT(backend_->durable_sequence().value(), 1000U);
}

// As commit d854916 has it: each table of records had the state at its end.
TEST_F(LeveldbStateTest, IsTakenOutOfTheTablesOfEarlierVersions) {
  {
    LeveldbEnv env(files_, /*virtual_time=*/true);
    leveldb::Options options;
    options.create_if_missing = true;
    options.env = &env;
    options.write_buffer_size = size_t{64} << 10;
    leveldb::DB* opened = nullptr;
    ASSERT_TRUE(leveldb::DB::Open(options, kFolder, &opened).ok());
    const std::unique_ptr<leveldb::DB> db(opened);
    for (uint64_t i = 1; i <= 300; ++i) {
      leveldb::WriteBatch batch;
      batch.Put(Key(i), std::string(1000, 'r'));
      for (const std::string& key : {"l" + std::to_string(i % 40), std::string("mstate")}) {
        batch.Put(key, std::to_string(i));
        state_[key] = std::to_string(i);
      }
      env.Hold();
      ASSERT_TRUE(db->Write(leveldb::WriteOptions(), &batch).ok());
      env.Release();
    }
    db->CompactRange(nullptr, nullptr);
  }
  for (const std::string& log : Names(".log")) files_.Plant(log, "");
  for (int run = 0; run < 2; ++run) {
    ASSERT_TRUE(Open().ok());
    EXPECT_EQ(StateIn(*backend_, 300), state_);
    backend_.reset();
    files_.Crash();
  }
  ASSERT_TRUE(Open().ok());
  const std::vector<std::string> before = Names(".ldb");
  for (uint64_t i = 301; i <= 1000; ++i) Apply(i, 2, 50);
  size_t kept = 0;
  for (const std::string& name : before) kept += files_.Exists(name) ? 1 : 0;
  EXPECT_GE(kept + 1, before.size()) << "but for a table of state";
  EXPECT_EQ(StateIn(*backend_, 1000), state_);
}

TEST_F(LeveldbStateTest, WithoutItsLogTheStoreIsDamaged) {
  ASSERT_TRUE(Open().ok());
  for (uint64_t i = 1; i <= 100; ++i) Apply(i, 2, 50);
  ASSERT_TRUE(backend_->Flush().ok());
  backend_.reset();
  const std::string log = Names(".log").back();
  std::string bytes = *files_.ReadWhole(log);
  ASSERT_TRUE(files_.Remove(log).ok());
  EXPECT_EQ(Open().code(), absl::StatusCode::kDataLoss);
  bytes[bytes.size() / 2] ^= 1;
  files_.Plant(log, bytes);
  EXPECT_EQ(Open().code(), absl::StatusCode::kDataLoss);
  bytes[bytes.size() / 2] ^= 1;
  files_.Plant(log, bytes);
  ASSERT_TRUE(Open().ok());
  EXPECT_EQ(StateIn(*backend_, 100), state_);
}

// The same calls make the same files, whatever the scheduler does.
TEST_F(LeveldbBackendTest, RunsAreRepeatableWhenItWaits) {
  std::map<std::string, std::string> first;
  for (int run = 0; run < 3; ++run) {
    ASSERT_TRUE(files_.RemoveFolder(kFolder).ok());
    ASSERT_TRUE(Open().ok());
    MustPut(1, 700);
    for (uint64_t i = 0; i < 50; ++i) ASSERT_TRUE(backend_->Get(Key(i * 13 + 1)).ok());
    std::map<std::string, std::string> all;
    for (const auto& path : Names("")) all[path] = *files_.ReadWhole(path);
    EXPECT_GT(all.size(), 5U);
    if (run == 0) first = all;
    EXPECT_EQ(all, first);
  }
}

TEST_F(LeveldbBackendTest, ReadsRewriteNoTables) {
  ASSERT_TRUE(Open().ok());
  MustPut(1, 300);
  kv::BackendBatch both_ends;
  both_ends.Delete(Key(1));
  both_ends.Delete(Key(300));
  ASSERT_TRUE(backend_->Apply(both_ends).ok());
  ASSERT_TRUE(backend_->Flush().ok());
  const std::vector<std::string> tables = Names(".ldb");
  const auto all = [](std::string_view, std::string_view) { return true; };
  for (uint64_t i = 2; i < 300; ++i) {
    ASSERT_TRUE(backend_->Get(Key(i)).ok());
    ASSERT_TRUE(backend_->Scan("", "z", all).ok());
  }
  EXPECT_EQ(Names(".ldb"), tables);
}

TEST_F(LeveldbBackendTest, AMissingFileIsDataLoss) {
  ASSERT_TRUE(Open().ok());
  MustPut(1, 200);
  ASSERT_TRUE(backend_->Flush().ok());
  backend_.reset();
  std::vector<std::string> needed = Names("MANIFEST");
  needed.push_back(kFolder + "/CURRENT");
  const std::vector<std::string> tables = Names(".ldb");
  ASSERT_FALSE(tables.empty());
  needed.insert(needed.end(), tables.begin(), tables.end());
  for (const auto& path : needed) {
    const std::string bytes = *files_.ReadWhole(path);
    ASSERT_TRUE(files_.Remove(path).ok());
    const size_t before = files_.List(kFolder)->size();
    EXPECT_EQ(Open().code(), absl::StatusCode::kDataLoss) << path;
    EXPECT_EQ(Names(".ldb").size() + (path.ends_with(".ldb") ? 1 : 0), tables.size());
    EXPECT_LE(files_.List(kFolder)->size(), before + 1);  // the lock, at most
    files_.Plant(path, bytes);
  }
  ASSERT_TRUE(Open().ok());
  EXPECT_EQ(Count(), 200U);
}

TEST_F(LeveldbBackendTest, ATableThatGoesWhileItRunsIsNotAnAbsentKey) {
  ASSERT_TRUE(Open().ok());
  MustPut(1, 200);
  ASSERT_TRUE(backend_->Flush().ok());
  ASSERT_TRUE(Open().ok());
  for (const auto& table : Names(".ldb")) ASSERT_TRUE(files_.Remove(table).ok());
  EXPECT_EQ(backend_->Get(Key(1)).status().code(), absl::StatusCode::kDataLoss);
}

// A flipped bit anywhere is found, at the opening or at the read, or does no harm; never is a wrong
// value handed out.
TEST_F(LeveldbBackendTest, AFlippedBitIsNeverReturned) {
  ASSERT_TRUE(Open().ok());
  MustPut(1, 60);
  ASSERT_TRUE(backend_->Flush().ok());
  backend_.reset();
  std::map<std::string, std::string> good;
  for (const auto& path : Names("")) good[path] = *files_.ReadWhole(path);
  int found = 0;
  for (const auto& [path, bytes] : good) {
    if (bytes.empty() || path.ends_with("LOCK")) continue;
    for (size_t at = 0; at < bytes.size(); at += 1 + bytes.size() / 60) {
      ASSERT_TRUE(files_.RemoveFolder(kFolder).ok());
      for (const auto& [name, content] : good) files_.Plant(name, content);
      std::string damaged = bytes;
      damaged[at] = static_cast<char>(damaged[at] ^ 0x04);
      files_.Plant(path, damaged);
      const absl::Status opened = Open();
      if (!opened.ok()) {
        EXPECT_EQ(opened.code(), absl::StatusCode::kDataLoss) << path << " " << at << opened;
        ++found;
        continue;
      }
      for (uint64_t i = 1; i <= 60; ++i) {
        const auto value = backend_->Get(Key(i));
        if (value.ok()) {
          ASSERT_EQ(*value, std::string(3000, static_cast<char>('a' + i % 26)));
          continue;
        }
        // Only the torn last edit of a MANIFEST may take keys away: the log has them.
        const bool edit = path.find("MANIFEST") != std::string::npos;
        ASSERT_EQ(value.status().code(),
                  edit ? absl::StatusCode::kNotFound : absl::StatusCode::kDataLoss)
            << path << " " << at << value.status();
        ++found;
      }
    }
  }
  EXPECT_GT(found, 100);
}

TEST_F(LeveldbBackendTest, ATornLastEditOfTheManifestIsLeftOut) {
  ASSERT_TRUE(Open().ok());
  MustPut(1, 60);
  ASSERT_TRUE(backend_->Flush().ok());
  const std::string path = Names("MANIFEST").back();
  const std::string before = *files_.ReadWhole(path);
  MustPut(61, 80);
  ASSERT_TRUE(backend_->Flush().ok());
  const std::string after = *files_.ReadWhole(path);
  ASSERT_GT(after.size(), before.size());
  backend_.reset();
  std::map<std::string, std::string> good;
  for (const auto& name : Names("")) good[name] = *files_.ReadWhole(name);
  for (size_t at = before.size(); at < after.size(); ++at) {
    for (const char fill : {'\0', '\x55', '\xff'}) {
      ASSERT_TRUE(files_.RemoveFolder(kFolder).ok());
      for (const auto& [name, content] : good) files_.Plant(name, content);
      std::string torn = after.substr(0, at);
      torn.resize(after.size(), fill);
      if (torn == after) continue;
      files_.Plant(path, torn);
      const absl::Status opened = Open();
      ASSERT_TRUE(opened.ok()) << at << ": " << opened;
      ASSERT_EQ(Count(), 60U) << at;
    }
  }
}

// LevelDB would pass over zeros, and take a record for what it says wherever it lies.
TEST_F(LeveldbBackendTest, DamageInsideTheManifestIsNotATornEnd) {
  ASSERT_TRUE(Open().ok());
  std::vector<size_t> ends;
  for (uint64_t i = 1; i <= 5; ++i) {
    MustPut(i, i);
    ASSERT_TRUE(backend_->Flush().ok());
    ends.push_back(files_.ReadWhole(Names("MANIFEST").back())->size());
  }
  const std::string path = Names("MANIFEST").back();
  const std::string good = *files_.ReadWhole(path);
  EXPECT_EQ(IntactManifestBytes(good), good.size());
  backend_.reset();
  std::map<std::string, std::string> damaged;
  damaged["flipped"] = good;
  damaged["flipped"][good.size() / 3] ^= 1;
  const size_t size = ends[3] - ends[2];
  damaged["lost"] = good;
  damaged["lost"].replace(ends[2], size, std::string(size, '\0'));
  // The last one lies over the first one, and where it should be is nothing.
  const std::string last = good.substr(ends[3]);
  damaged["over the first"] = good;
  damaged["over the first"].replace(0, last.size(), last);
  damaged["over the first"].replace(ends[0], good.size() - ends[0],
                                    std::string(good.size() - ends[0], '\0'));
  // One lies over another of its size.
  ASSERT_EQ(last.size(), size);
  damaged["in another's place"] = good;
  damaged["in another's place"].replace(ends[2], size, last);
  for (const auto& [what, bytes] : damaged) {
    EXPECT_EQ(IntactManifestBytes(bytes), std::nullopt) << what;
    files_.Plant(path, bytes);
    EXPECT_EQ(Open().code(), absl::StatusCode::kDataLoss) << what;
    EXPECT_FALSE(Names(".ldb").empty()) << what;
  }
}

// Room runs out at every possible byte count; what was durable stays, and once there is room again
// the same directory opens and goes on.
TEST_F(LeveldbBackendTest, AFullDiskIsSaidAndSurvived) {
  int refused = 0;
  for (uint64_t room = 0; room < 40000; room += 613) {
    ASSERT_TRUE(files_.RemoveFolder(kFolder).ok());
    files_.SetRoom(MemoryFileSystem::kNever);
    ASSERT_TRUE(Open().ok());
    MustPut(1, 50);
    files_.SetRoom(room);
    absl::Status status;
    uint64_t put = 50;
    while (status.ok() && put < 250) {
      status = Put(put + 1);
      if (status.ok()) ++put;
    }
    const uint64_t durable = backend_->durable_sequence().value();
    if (!status.ok()) {
      ++refused;
      ASSERT_EQ(status.code(), absl::StatusCode::kResourceExhausted) << status;
      files_.SetRoom(MemoryFileSystem::kNever);
      ASSERT_EQ(Put(put + 2).code(), absl::StatusCode::kResourceExhausted) << "no gap";
    }
    files_.SetRoom(MemoryFileSystem::kNever);
    ASSERT_TRUE(Open().ok());
    const uint64_t found = Count();
    ASSERT_GE(found, durable);
    ASSERT_LE(found, put + 1);
    MustPut(found + 1, found + 100);
  }
  EXPECT_GT(refused, 20);
}

// Somebody still reads from the store that failed while it is opened anew: the old one never writes
// again, whatever it had begun.
TEST_F(LeveldbBackendTest, AFailedStoreCanBeOpenedAgainBesideItself) {
  for (const bool waits : {true, false}) {
    for (uint64_t room = 2000; room < 30000; room += 1999) {
      backend_.reset();
      ASSERT_TRUE(files_.RemoveFolder(kFolder).ok());
      files_.SetRoom(MemoryFileSystem::kNever);
      const LeveldbOptions options{.directory = kFolder,
                                   .files = &files_,
                                   .write_buffer_bytes = size_t{64} << 10,
                                   .wait_for_background = waits};
      backend_ = *LeveldbBackend::Open(options);
      MustPut(1, 50);
      ASSERT_TRUE(backend_->Flush().ok());
      files_.SetRoom(room);
      uint64_t put = 50;
      while (Put(put + 1).ok()) ASSERT_LT(++put, 2000U);
      files_.SetRoom(MemoryFileSystem::kNever);
      const std::unique_ptr<LeveldbBackend> old = std::move(backend_);
      auto again = LeveldbBackend::Open(options);
      ASSERT_TRUE(again.ok()) << again.status();
      backend_ = *std::move(again);
      EXPECT_TRUE(old->Get(Key(1)).ok()) << "readers go on";
      const uint64_t writes = files_.writes();
      EXPECT_FALSE(old->Flush().ok());
      EXPECT_EQ(files_.writes(), writes);
      const uint64_t found = Count();
      ASSERT_GE(found, old->durable_sequence().value());
      MustPut(found + 1, found + 200);
      ASSERT_TRUE(backend_->Flush().ok());
      ASSERT_EQ(Count(), found + 200);
      EXPECT_TRUE(absl::IsResourceExhausted(old->Apply({})));
    }
  }
}

TEST_F(LeveldbBackendTest, NoRoomToOpenIsSaid) {
  files_.SetRoom(10);
  EXPECT_EQ(Open().code(), absl::StatusCode::kResourceExhausted);
  files_.SetRoom(MemoryFileSystem::kNever);
  ASSERT_TRUE(Open().ok());
  MustPut(1, 10);
}

int the_fatals = 0;

TEST_F(LeveldbBackendTest, AFailedSyncIsFatal) {
  SetFatalListener([](std::string_view text) {
    ++the_fatals;
    EXPECT_THAT(std::string(text), HasSubstr("writing the store failed"));
  });
  ASSERT_TRUE(Open().ok());
  MustPut(1, 5);
  files_.FailSyncs(0);
  EXPECT_EQ(backend_->Flush().code(), absl::StatusCode::kInternal);
  EXPECT_EQ(Put(6).code(), absl::StatusCode::kInternal);
  EXPECT_EQ(the_fatals, 1);
  SetFatalListener(nullptr);
}

TEST_F(LeveldbBackendTest, TheDirectoryIsHeldByOne) {
  ASSERT_TRUE(Open().ok());
  const auto second = LeveldbBackend::Open({.directory = kFolder, .files = &files_}).status();
  EXPECT_EQ(second.code(), absl::StatusCode::kUnavailable) << second;
}

class NoWatch final : public FileWatch {
 public:
  void Note(const absl::Status&) override {}
  bool frozen() const override { return false; }
  absl::Status BeforeEdit(std::string_view) override { return absl::OkStatus(); }
  void NoteSequence(uint64_t) override {}
};

// The system may write at any time what it was given, and the names of the tables only when the
// folder is synced: after a crash in between the store had a table too few.
TEST(LeveldbFilesTest, NothingOfAManifestIsWrittenBeforeTheNamesOfItsTablesAreDurable) {
  MemoryFileSystem files;
  ASSERT_TRUE(files.MakeFolder("/store").ok());
  NoWatch watch;
  const auto manifest = MakeBufferedFile(files, watch, "/store/MANIFEST-1", /*is_manifest=*/true,
                                         files.OpenForWrite("/store/MANIFEST-1").value());
  ASSERT_TRUE(manifest->Append("table 7").ok());
  ASSERT_TRUE(manifest->Flush().ok());
  EXPECT_EQ(files.ReadWhole("/store/MANIFEST-1").value(), "");
  ASSERT_TRUE(files.OpenForWrite("/store/7.ldb").value()->Sync().ok());
  ASSERT_TRUE(manifest->Sync().ok());
  files.Crash();
  EXPECT_EQ(files.ReadWhole("/store/MANIFEST-1").value(), "table 7");
  EXPECT_TRUE(files.Exists("/store/7.ldb"));
}

class LeveldbRewriteTest : public LeveldbBackendTest {
 protected:
  void SetUp() override {
    ASSERT_TRUE(Open().ok());
    MustPut(1, 2000);
    ASSERT_TRUE(backend_->Flush().ok());
  }
  void DeleteAbove(uint64_t kept) {
    kv::BackendBatch batch;
    for (uint64_t i = kept + 1; i <= 2000; ++i) batch.Delete(Key(i));
    ASSERT_TRUE(backend_->Apply(batch).ok());
  }
  absl::Status Rewrite() {
    absl::Status status;
    for (RewriteCursor cursor; status.ok() && !cursor.done;) status = backend_->RewriteNext(cursor);
    return status;
  }
};

TEST_F(LeveldbRewriteTest, FreesValuesThatWereMergedUnderASnapshot) {
  const uint64_t before = backend_->table_bytes();
  auto snapshot = backend_->NewSnapshot();
  DeleteAbove(100);
  ASSERT_TRUE(Rewrite().ok());
  EXPECT_TRUE(snapshot->Get(Key(2000)).ok());
  snapshot.reset();
  ASSERT_TRUE(Rewrite().ok());
  EXPECT_LT(backend_->table_bytes(), before / 15);
  ASSERT_TRUE(Open().ok());
  EXPECT_EQ(Count(), 100u);
}

TEST_F(LeveldbRewriteTest, AMergeWithoutSpaceLeavesNoOutputBehind) {
  files_.SetRoom(100000);
  EXPECT_TRUE(absl::IsResourceExhausted(Rewrite()));
  uint64_t on_disk = 0;
  for (const std::string& table : Names(".ldb")) on_disk += files_.FileSize(table).value();
  EXPECT_EQ(on_disk, backend_->table_bytes());
  ASSERT_TRUE(Open().ok());
  EXPECT_EQ(Count(), 2000u);
}

}  // namespace
}  // namespace pintle::server::storage
