#include "server/convert/conversion/conversion.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <random>
#include <string>

#include "kv/record/memory_backend.h"
#include "kv/record/record.h"
#include "kv/store.h"
#include "server/cli/salvage/missing_records.h"
#include "server/storage/log/checked_text.h"
#include "tests/sim/disk.h"
#include "tests/unit/server/convert/conversion/contents.h"
#include "tests/unit/server/convert/conversion/leveldb_writer.h"
#include "tests/unit/server/storage/memory_file_system.h"

namespace pintle::server::conversion {
namespace {

using storage::DataDir;
using storage::DataDirFormat;
using storage::FileSystem;
using ::testing::HasSubstr;

absl::Status Unobserved(const char*, uint64_t, uint64_t) { return absl::OkStatus(); }

absl::StatusOr<std::unique_ptr<DataDir>> Claim(FileSystem& files) {
  return DataDir::Claim(files, "/v/data", {0xc1, 0xa1}, {1, 2});
}

absl::Status Convert(FileSystem& files, const backup::StoppableProgress& progress = Unobserved) {
  PINTLE_ASSIGN_OR_RETURN(const auto dir, Claim(files));
  return Upgrade(files, *dir, progress);
}

std::string ActiveFolder(FileSystem& files) {
  const uint64_t number = *storage::ParsePointer(*files.ReadWhole("/v/data/member/store"));
  return "/v/data/member/store-" + std::to_string(number);
}

Entries ActiveEntries(FileSystem& files) { return EntriesIn(files, ActiveFolder(files)).value(); }

// The steps of `pintle downgrade` in releases 1.1.0 and 1.2.0.
absl::Status ConvertBack(FileSystem& files) {
  PINTLE_ASSIGN_OR_RETURN(const auto dir, Claim(files));
  const Entries entries = ActiveEntries(files);
  PINTLE_ASSIGN_OR_RETURN(const std::string folder, dir->NewStoreFolder());
  LeveldbWriter(files, folder).AddTable(entries);
  PINTLE_RETURN_IF_ERROR(dir->UseNewStore());
  PINTLE_RETURN_IF_ERROR(dir->RemoveOldStores());
  return dir->SetFormat(DataDirFormat::kLeveldb);
}

int CopiesInFormat2(FileSystem& files) {
  const auto is_old = [&](const char* path) {
    return storage::ParseIdentity(*files.ReadWhole(path))->format == DataDirFormat::kLeveldb;
  };
  return int{is_old("/v/data/member/identity")} + int{is_old("/v/data/member/identity.copy")};
}

// By the definition in docs/formats/kv-records.md. `all` has every record of the history.
bool IsDeadAt(int64_t revision, const Entries::value_type& entry, const Entries& all) {
  const auto id = kv::ParseRecordKey(entry.first);
  if (!id) return false;
  if (id->tombstone && id->revision.main < revision) return true;
  kv::KeyValueView own;
  kv::KeyValueView later;
  kv::ParseKeyValue(entry.second, own);
  for (auto next = all.upper_bound(entry.first); next->first[0] == 'k'; ++next) {
    kv::ParseKeyValue(next->second, later = {});
    if (later.key == own.key) return later.mod_revision <= revision;
  }
  return false;
}

// A history in memory, from which a directory of format 2 is made.
class ConversionTest : public ::testing::Test {
 protected:
  int64_t Run(const kv::Command& command) {
    EXPECT_TRUE(store_->Apply(command).result.ok());
    EXPECT_TRUE(store_->Write(kv::Sequence(++sequence_), 1).ok());
    store_->Publish();
    ever_.merge(Live());
    while (store_->CompactSlice().value()) {
    }
    return store_->view()->revision();
  }
  int64_t Put(const std::string& key) { return Run(kv::PutRequest{.key = key, .value = "x"}); }
  int64_t Delete(const std::string& key) { return Run(kv::DeleteRangeRequest{.range = {key}}); }
  void Compact(int64_t revision) { Run(kv::CompactRequest{revision}); }
  Entries Live() const { return *EntriesOf(backend_); }

  void SaveIndex(const std::string& name, int64_t since = 0) {
    const kv::ByteSource bytes = store_->IndexFile()(since);
    for (std::string more = *bytes(); !more.empty(); more = *bytes()) index_files_[name] += more;
  }

  // Leaves /a deleted and compacted, and its value in the result.
  Entries WithOneResurrected() {
    const std::string record = kv::RecordKey({Put("/a"), 0}, false);
    Put("/b");
    Delete("/a");
    Run(kv::LeaseGrantRequest{.id = kv::LeaseId(7), .ttl_seconds = 60});
    Compact(Put("/b"));
    SaveIndex("index");
    Entries entries = Live();
    entries[record] = ever_.at(record);
    return entries;
  }

  void MakeOldDirectory(FileSystem& files, const Entries& entries) {
    ASSERT_TRUE(files.MakeFolder("/v").ok());
    const auto dir = *Claim(files);
    ASSERT_TRUE(dir->SetFormat(DataDirFormat::kLeveldb).ok());
    LeveldbWriter(files, dir->store_folder()).AddTable(entries);
    for (const auto& [name, bytes] : index_files_)
      ASSERT_TRUE(storage::WriteDurably(files, dir->store_folder() + "/" + name, bytes).ok());
  }

  Entries Upgraded(const Entries& entries) {
    storage::MemoryFileSystem disk;
    MakeOldDirectory(disk, entries);
    EXPECT_EQ(Convert(disk), absl::OkStatus());
    return ActiveEntries(disk);
  }

  std::string SetAsidePath() const {
    return "/v/data/set-aside-records-" + std::to_string(sequence_) + "/records.jsonl";
  }

  void ExpectRecoverable(const Entries& files) {
    storage::MemoryFileSystem disk;
    for (const auto& [path, bytes] : files) disk.Plant(path, bytes);
    ASSERT_EQ(Convert(disk), absl::OkStatus());
    EXPECT_EQ(CopiesInFormat2(disk), 0);
    EXPECT_FALSE(LeveldbStore::IsIn(disk, ActiveFolder(disk)));
    EXPECT_EQ(ActiveEntries(disk), Live());
    EXPECT_EQ(disk.ReadWhole(SetAsidePath()).value_or(""), kSetAsideLine);
    EXPECT_THAT(*disk.List("/v/data/member"), ::testing::Contains(HasSubstr("store-")).Times(1));
  }

  static constexpr char kSetAsideLine[] =
      R"({"key":"L2E=","create_revision":2,"mod_revision":2,"version":1,"value":"eA==","lease":0})"
      "\n";
  kv::MemoryBackend backend_;
  const std::unique_ptr<kv::Store> store_ = *kv::Store::Open(backend_, {});
  uint64_t sequence_ = 0;
  Entries ever_;  // with the records that were compacted
  Entries index_files_;
  storage::MemoryFileSystem disk_;
};

TEST_F(ConversionTest, KeepsAStoreOfManyMegabytes) {
  std::mt19937 random(1);
  for (int i = 0; i < 10; ++i) {
    std::string value(1 << 20, '\0');
    for (char& byte : value) byte = static_cast<char>(random());
    Run(kv::PutRequest{.key = std::to_string(i % 7), .value = value});
  }
  MakeOldDirectory(disk_, Live());
  for (int start = 0; start < 2; ++start) {
    ASSERT_EQ(Convert(disk_), absl::OkStatus());
    disk_.Crash();
    EXPECT_TRUE(ActiveEntries(disk_) == Live());
  }
  EXPECT_EQ(ActiveFolder(disk_), "/v/data/member/store-2");
  EXPECT_THAT(*disk_.List("/v/data"), ::testing::ElementsAre("member"));
}

TEST_F(ConversionTest, SurvivesAKillOrAPowerFailureAtEveryOperationInBothDirections) {
  const Entries entries = WithOneResurrected();
  for (uint64_t seed = 0; seed < 3; ++seed) {
    bool reached = true;
    for (uint64_t count = 1; reached; ++count) {
      SCOPED_TRACE(::testing::Message() << "seed " << seed << ", operation " << count);
      sim::VirtualDisk disk(seed * 1000 + count);
      MakeOldDirectory(disk, entries);
      Entries after_kill;
      disk.SetOperationListener([&, at = disk.operations() + count](uint64_t operation) {
        if (operation != at) return;
        after_kill = FilesIn(disk, "/v/data");
        disk.Freeze();
      });
      ASSERT_EQ(Convert(disk), absl::OkStatus());
      ASSERT_EQ(ConvertBack(disk), absl::OkStatus());
      reached = disk.frozen();
      ASSERT_TRUE(reached || count > 30);
      disk.Reboot();
      ExpectRecoverable(FilesIn(disk, "/v/data"));
      if (reached && seed == 0) ExpectRecoverable(after_kill);
    }
  }
}

TEST_F(ConversionTest, SalvageLeavesOutResurrectedRecordsToo) {
  MakeOldDirectory(disk_, WithOneResurrected());
  cli::DamagedMember member;
  member.store_folder = ActiveFolder(disk_);
  ASSERT_TRUE(member.files.MakeFolder(member.store_folder).ok());  // in memory
  for (const auto& [path, bytes] : FilesIn(disk_, member.store_folder))
    ASSERT_TRUE(storage::WriteDurably(member.files, path, bytes).ok());
  member.store = *OpenAnyStore(member.files, member.store_folder);
  kv::MemoryBackend salvaged;
  ASSERT_EQ(cli::MissingRecords::Find(member)->Fill(salvaged, ""), absl::OkStatus());
  EXPECT_EQ(*EntriesOf(salvaged), Live());
}

TEST_F(ConversionTest, ChecksSpaceFirstAndCountsTheReserve) {
  MakeOldDirectory(disk_, WithOneResurrected());
  disk_.Plant("/v/data/member/reserve", "");
  disk_.SetRoom(1'000'000);
  const uint64_t writes = disk_.writes();
  const absl::Status status = Convert(disk_);
  EXPECT_TRUE(absl::IsFailedPrecondition(status));
  EXPECT_THAT(status.ToString(), HasSubstr("it needs 4.2 MB, and 1.0 MB are free"));
  EXPECT_EQ(disk_.writes(), writes);
  disk_.Plant("/v/data/member/reserve", std::string(4'000'000, '\0'));
  EXPECT_EQ(Convert(disk_), absl::OkStatus());
}

TEST_F(ConversionTest, ChangesNothingIfItIsStoppedOrTheDiskFills) {
  Put("/a");
  MakeOldDirectory(disk_, Live());
  const auto stop = [](const char*, uint64_t done, uint64_t) {
    return done == 0 ? absl::OkStatus() : absl::CancelledError();
  };
  const auto fill = [this](const char*, uint64_t, uint64_t) {
    disk_.SetRoom(100);
    return absl::OkStatus();
  };
  const Entries before = FilesIn(disk_, "/v/data");
  EXPECT_TRUE(absl::IsCancelled(Convert(disk_, stop)));
  EXPECT_THAT(Convert(disk_, fill).ToString(), HasSubstr("not enough disk space"));
  EXPECT_EQ(FilesIn(disk_, "/v/data"), before);
  disk_.SetRoom(storage::MemoryFileSystem::kNever);
  ASSERT_EQ(Convert(disk_), absl::OkStatus());
}

TEST_F(ConversionTest, ReportsDataLossOnlyOfTheActiveStore) {
  Put("/a");
  MakeOldDirectory(disk_, Live());
  const auto corrupt_tables = [this](const std::string& folder) {
    for (const auto& [path, bytes] : FilesIn(disk_, folder)) {
      if (path.ends_with(".ldb")) disk_.Plant(path, "garbage" + bytes.substr(7));
    }
    return absl::OkStatus();
  };
  EXPECT_TRUE(absl::IsInternal(Convert(disk_, [&](const char*, uint64_t, uint64_t) {
    return corrupt_tables("/v/data/member/store-2");
  })));
  ASSERT_TRUE(corrupt_tables("/v/data/member/store-1").ok());
  for (const char* lost : {"", "/v/data/member/store-1/CURRENT"}) {
    disk_.Remove(lost).IgnoreError();
    const Entries before = FilesIn(disk_, "/v/data");
    EXPECT_TRUE(absl::IsDataLoss(Convert(disk_)));
    EXPECT_EQ(FilesIn(disk_, "/v/data"), before);
  }
}

TEST_F(ConversionTest, UpgradesADirectoryWhoseStoreWasNeverCreated) {
  MakeOldDirectory(disk_, {});
  ASSERT_TRUE(disk_.RemoveFolder("/v/data/member/store-1").ok());
  EXPECT_EQ(Convert(disk_), absl::OkStatus());
  EXPECT_EQ(CopiesInFormat2(disk_), 0);
}

TEST_F(ConversionTest, SetsNothingAsideWithoutAnIntactIndexFile) {
  const Entries entries = WithOneResurrected();
  ASSERT_EQ(Upgraded(entries), Live());
  index_files_["index"].back() ^= 1;
  EXPECT_EQ(Upgraded(entries), entries);
  Put("/newer than the store");
  index_files_.clear();
  SaveIndex("index");
  EXPECT_EQ(Upgraded(entries), entries);
  index_files_.clear();
  EXPECT_EQ(Upgraded(entries), entries);
}

// Every compacted record has come back, and the index was saved before, between or after them.
TEST_F(ConversionTest, SetsAsideExactlyWhatTheIndexFileProvesDead) {
  std::mt19937 random(2);
  int64_t saved = 0;
  int64_t compacted = 0;
  int updates = 0;
  for (int step = 0; step < 150; ++step) {
    const std::string key = std::to_string(random() % 5);
    const int64_t revision = random() % 3 == 0 ? Delete(key) : Put(key);
    if (random() % 8 == 0 && revision > saved) {
      const bool update = saved > 0 && compacted <= saved && random() % 3 != 0;
      updates = update ? updates + 1 : 0;
      if (!update) index_files_.clear();
      SaveIndex(update ? "index." + std::to_string(updates) : "index", update ? saved : 0);
      saved = revision;
    }
    if (random() % 8 == 0 && revision - 3 > compacted)
      Compact(compacted = revision - static_cast<int64_t>(random() % 4));
    Entries entries = Live();
    entries.insert(ever_.begin(), ever_.end());
    Entries expected = entries;
    const int64_t proven = std::min(saved, compacted);
    std::erase_if(expected, [&](const auto& entry) { return IsDeadAt(proven, entry, entries); });
    ASSERT_EQ(Upgraded(entries), expected) << "step " << step;
  }
}

}  // namespace
}  // namespace pintle::server::conversion
