// The store relies on behavior of LevelDB that is not part of its API (leveldb_env.h,
// leveldb_manifest.h, leveldb_state.h). These tests check each point against the linked library,
// without the store in between. If one fails, the store is not crash-safe with that LevelDB.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <leveldb/db.h>
#include <leveldb/env.h>
#include <leveldb/write_batch.h>

#include <algorithm>
#include <atomic>
#include <filesystem>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

#include "server/storage/store/leveldb_manifest.h"
#include "server/storage/store/leveldb_state.h"

namespace pintle::server::storage {
namespace {

using testing::ElementsAre;

// Passes everything on to the real file system, and records the calls.
class RecordingEnv final : public leveldb::EnvWrapper {
 public:
  struct Call {
    std::string what;  // "append log", "sync MANIFEST", …
    std::string bytes;
    std::thread::id thread;
  };

  RecordingEnv() : EnvWrapper(leveldb::Env::Default()) {}

  // The calls since the last time, of the given kinds.
  std::vector<Call> Take(const std::set<std::string>& kinds) {
    const std::lock_guard lock(mutex_);
    std::erase_if(calls_, [&](const Call& call) { return !kinds.contains(call.what); });
    return std::exchange(calls_, {});
  }
  void FailNewTables() { fail_new_tables_ = true; }

  leveldb::Status NewWritableFile(const std::string& name, leveldb::WritableFile** file) override {
    if (fail_new_tables_ && name.ends_with(".ldb")) return leveldb::Status::IOError("disk full");
    Record("create", name);
    leveldb::Status status = target()->NewWritableFile(name, file);
    if (status.ok()) *file = new RecordedFile(*this, name, *file);
    return status;
  }
  leveldb::Status NewSequentialFile(const std::string& name,
                                    leveldb::SequentialFile** file) override {
    Record("read", name);
    return target()->NewSequentialFile(name, file);
  }
  leveldb::Status GetChildren(const std::string& name, std::vector<std::string>* names) override {
    Record("list", "directory");
    return target()->GetChildren(name, names);
  }
  leveldb::Status RemoveFile(const std::string& name) override {
    Record("remove", name);
    return target()->RemoveFile(name);
  }

 private:
  class RecordedFile final : public leveldb::WritableFile {
   public:
    RecordedFile(RecordingEnv& env, std::string name, leveldb::WritableFile* file)
        : env_(env), name_(std::move(name)), file_(file) {}
    leveldb::Status Append(const leveldb::Slice& data) override {
      env_.Record("append", name_, data.ToString());
      return file_->Append(data);
    }
    leveldb::Status Sync() override {
      env_.Record("sync", name_);
      return file_->Sync();
    }
    leveldb::Status Flush() override { return file_->Flush(); }
    leveldb::Status Close() override { return file_->Close(); }

   private:
    RecordingEnv& env_;
    const std::string name_;
    const std::unique_ptr<leveldb::WritableFile> file_;
  };

  void Record(const std::string& verb, const std::string& name, std::string bytes = "") {
    const std::string kind = name.find("/MANIFEST-") == std::string::npos
                                 ? name.substr(name.find_last_of("./") + 1)
                                 : "MANIFEST";
    const std::lock_guard lock(mutex_);
    calls_.push_back({verb + " " + kind, std::move(bytes), std::this_thread::get_id()});
  }

  std::mutex mutex_;
  std::vector<Call> calls_;
  std::atomic<bool> fail_new_tables_ = false;
};

class LeveldbAssumptions : public testing::Test {
 protected:
  void SetUp() override {
    directory_ = (std::filesystem::temp_directory_path() / "leveldb-XXXXXX").string();
    ASSERT_NE(mkdtemp(directory_.data()), nullptr);
    Reopen();
  }
  void TearDown() override {
    db_.reset();
    std::filesystem::remove_all(directory_);
  }

  void Reopen() {
    db_.reset();
    env_.Take({});
    leveldb::Options options;
    options.create_if_missing = true;
    options.paranoid_checks = true;
    options.env = &env_;
    leveldb::DB* db = nullptr;
    const leveldb::Status status = leveldb::DB::Open(options, directory_, &db);
    ASSERT_TRUE(status.ok()) << status.ToString();
    db_.reset(db);
  }
  void Put(const std::string& key, const std::string& value = "value") {
    ASSERT_TRUE(db_->Put({}, key, value).ok());
  }
  std::string Get(const std::string& key) {
    std::string value;
    return db_->Get({}, key, &value).ok() ? value : "absent";
  }
  // As LeveldbBackend::Flush does it.
  void Flush() {
    const leveldb::Slice no_key = "\xff\xff\xff\xff";
    db_->CompactRange(&no_key, &no_key);
  }

  std::vector<std::filesystem::path> Files(std::string_view part) const {
    std::vector<std::filesystem::path> paths;
    for (const auto& entry : std::filesystem::directory_iterator(directory_)) {
      if (entry.path().filename().string().find(part) != std::string::npos)
        paths.push_back(entry.path());
    }
    return paths;
  }
  std::set<uint64_t> Numbers(std::string_view extension) const {
    std::set<uint64_t> numbers;
    for (const auto& path : Files(extension)) numbers.insert(std::stoull(path.stem()));
    return numbers;
  }
  std::string Read(std::string_view part) {
    std::string bytes;
    EXPECT_TRUE(leveldb::ReadFileToString(env_.target(), Files(part).at(0), &bytes).ok());
    return bytes;
  }
  // Repetitions count once.
  std::vector<std::string> Order(const std::set<std::string>& kinds) {
    std::vector<std::string> order;
    for (const auto& call : env_.Take(kinds)) {
      if (order.empty() || order.back() != call.what) order.push_back(call.what);
    }
    return order;
  }
  static LeveldbState::Value Value(std::string bytes) {
    return std::make_shared<const std::string>(std::move(bytes));
  }

  std::string directory_;
  RecordingEnv env_;
  std::unique_ptr<leveldb::DB> db_;
};

TEST_F(LeveldbAssumptions, EncodesBatchesAndLogsAsWeDo) {
  const std::string three_blocks(70000, 'x');
  leveldb::WriteBatch batch;
  batch.Put("a", three_blocks);
  batch.Delete("b");
  ASSERT_TRUE(db_->Write({}, &batch).ok());
  EXPECT_TRUE(Read(".log") ==
              LeveldbLog(LeveldbBatch(1, {{"a", Value(three_blocks)}, {"b", nullptr}})));
}

TEST_F(LeveldbAssumptions, ReplaysALogThatWeWroteOverItsTables) {
  Put("a");
  Put("b");
  Flush();
  db_.reset();
  const std::string log = LeveldbLog(LeveldbBatch(3, {{"a", Value("ours")}, {"b", nullptr}}));
  ASSERT_TRUE(leveldb::WriteStringToFile(env_.target(), log, Files(".log").at(0)).ok());
  Reopen();
  EXPECT_EQ(Get("a"), "ours");
  EXPECT_EQ(Get("b"), "absent");
}

// leveldb_files.cc finds the records by the boundaries of the calls.
TEST_F(LeveldbAssumptions, AppendsPaddingHeaderAndPayloadSeparately) {
  constexpr size_t kHeader = LeveldbRecord::kHeadBytes;
  constexpr size_t kPadding = 3;
  constexpr size_t kFirstBytes = 32768 - kHeader - kPadding;
  constexpr size_t kOverhead = 18;  // batch header 12, type 1, key 1 + 1, value length 3
  Put("a", std::string(kFirstBytes - kOverhead, 'x'));
  Put("b");
  std::vector<size_t> sizes;
  for (const auto& call : env_.Take({"append log"})) sizes.push_back(call.bytes.size());
  EXPECT_THAT(sizes, ElementsAre(kHeader, kFirstBytes, kPadding, kHeader,
                                 LeveldbBatch(2, {{"b", Value("value")}}).size()));
}

TEST_F(LeveldbAssumptions, LogsAnEmptyBatchWithTheNextSequenceNumber) {
  Put("a");
  Put("b");
  Reopen();
  leveldb::WriteBatch empty;
  ASSERT_TRUE(db_->Write({}, &empty).ok());
  EXPECT_EQ(Read(".log"), LeveldbLog(LeveldbBatch(3, {})));
}

TEST_F(LeveldbAssumptions, ANullBatchStartsANewLogOnTheWritingThread) {
  Put("a");
  env_.Take({});
  ASSERT_TRUE(db_->Write({}, nullptr).ok());
  const auto created = env_.Take({"create log"});
  ASSERT_EQ(created.size(), 1U);
  EXPECT_EQ(created[0].thread, std::this_thread::get_id());
}

// The batch that finds the memtable full is the first of the new one.
TEST_F(LeveldbAssumptions, SwitchesAFullMemtableBeforeTheNextBatch) {
  Put("a", std::string(leveldb::Options().write_buffer_size + 1, 'x'));
  env_.Take({});
  Put("b");
  EXPECT_THAT(Order({"create log", "append log"}), ElementsAre("create log", "append log"));
}

// The removal of a log is what allows us to trim the WAL.
TEST_F(LeveldbAssumptions, RemovesALogOnlyAfterItsTableAndTheManifestAreSynced) {
  Put("a");
  env_.Take({});
  Flush();
  db_.reset();
  EXPECT_THAT(
      Order({"create log", "sync ldb", "append MANIFEST", "sync MANIFEST", "remove log"}),
      ElementsAre("create log", "sync ldb", "append MANIFEST", "sync MANIFEST", "remove log"));
}

// So a crash can tear only the last edit.
TEST_F(LeveldbAssumptions, SyncsEachManifestEditBeforeTheNext) {
  env_.Take({});
  for (int i = 0; i < 3; ++i) {
    Put("a");
    db_->CompactRange(nullptr, nullptr);
  }
  const auto calls = env_.Take({"append MANIFEST", "sync MANIFEST"});
  ASSERT_GE(calls.size(), 9U);
  for (size_t i = 0; i < calls.size(); ++i) {  // header, payload, sync
    EXPECT_EQ(calls[i].what, i % 3 == 2 ? "sync MANIFEST" : "append MANIFEST") << i;
  }
}

TEST_F(LeveldbAssumptions, WritesManifestsThatWeCanParse) {
  std::set<uint64_t> seen;
  for (int i = 0; i < 4; ++i) {
    Put("a" + std::string(20000, 'k'));  // edits hold keys, so these span blocks
    Flush();
    seen.merge(Numbers(".ldb"));
    db_->CompactRange(nullptr, nullptr);
    seen.merge(Numbers(".ldb"));
  }
  db_.reset();
  const std::string manifest = Read("MANIFEST-");
  EXPECT_EQ(IntactManifestBytes(manifest), manifest.size());
  EXPECT_THAT(Numbers(".log"), ElementsAre(LogOfManifest(manifest)));
  ASSERT_GE(seen.size(), 4U);
  EXPECT_THAT(TablesOfManifest(manifest), testing::Optional(testing::IsSupersetOf(seen)));
}

// LeveldbEnv learns from the MANIFEST which log must exist, and may be read.
TEST_F(LeveldbAssumptions, OpeningReadsTheManifestFirstAndStartsNewFiles) {
  Put("a");
  Reopen();
  EXPECT_THAT(
      Order({"read MANIFEST", "list directory", "read log", "create log", "create MANIFEST"}),
      ElementsAre("read MANIFEST", "list directory", "read log", "create log", "create MANIFEST",
                  "list directory"));
}

TEST_F(LeveldbAssumptions, AnEmptyBatchReportsAFailedFlushAndTheLogStays) {
  Put("a");
  env_.FailNewTables();
  env_.Take({});
  Flush();
  leveldb::WriteBatch empty;
  EXPECT_TRUE(db_->Write({}, &empty).IsIOError());
  db_.reset();
  EXPECT_THAT(Order({"remove log"}), testing::IsEmpty());
}

}  // namespace
}  // namespace pintle::server::storage
