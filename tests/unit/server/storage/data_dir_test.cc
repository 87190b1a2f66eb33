#include "server/storage/data_dir.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <string>

#include "server/storage/foreign_files.h"
#include "server/storage/log/checked_text.h"
#include "server/storage/log/wal.h"
#include "tests/unit/server/storage/memory_file_system.h"
#include "tests/unit/server/storage/samples.h"

namespace pintle::server::storage {
namespace {

using ::testing::HasSubstr;

class DataDirTest : public ::testing::Test {
 protected:
  void SetUp() override {
    std::string pattern = ::testing::TempDir() + "/pintle_data_dir_XXXXXX";
    ASSERT_NE(mkdtemp(pattern.data()), nullptr);
    root_ = pattern;
  }
  void TearDown() override { std::filesystem::remove_all(root_); }

  void Write(const std::string& path, const std::string& text) {
    std::filesystem::create_directories(std::filesystem::path(path).parent_path());
    std::ofstream(path) << text;
  }
  absl::Status Claim(const std::string& path, WalIdentity identity = kClaimant) {
    return DataDir::Claim(*files_, path, identity, kFresh).status();
  }
  // All paths below, to see that nothing was touched.
  std::vector<std::string> Tree(const std::string& path) {
    std::vector<std::string> paths;
    for (const auto& entry : std::filesystem::recursive_directory_iterator(path)) {
      paths.push_back(entry.path());
    }
    std::sort(paths.begin(), paths.end());
    return paths;
  }

  std::string root_;
  const std::unique_ptr<FileSystem> files_ = MakePosixFileSystem();
};

TEST_F(DataDirTest, IsMadeAndHeldByOne) {
  const std::string path = root_ + "/deep/er/data";
  {
    auto dir = DataDir::Claim(*files_, path, kClaimant, kFresh);
    ASSERT_TRUE(dir.ok()) << dir.status();
    EXPECT_EQ((*dir)->log_folder(), path + "/member/log");
    const auto second = Claim(path);
    EXPECT_EQ(second.code(), absl::StatusCode::kFailedPrecondition);
    EXPECT_THAT(std::string(second.message()), HasSubstr("in use by another process"));
    EXPECT_THAT(std::string(second.message()), HasSubstr("process " + std::to_string(getpid())));
  }
  EXPECT_TRUE(Claim(path).ok());
}

TEST_F(DataDirTest, AFirstStartThatWasCutShortIsTakenUpAgain) {
  const std::string path = root_ + "/data";
  std::filesystem::create_directories(path + "/member");
  EXPECT_TRUE(Claim(path).ok());
  std::filesystem::remove_all(path);
  Write(path + "/member/identity.tmp", "pint");
  EXPECT_TRUE(Claim(path).ok());
}

TEST_F(DataDirTest, ALogThatIsGoneWithItsWitnessIsRefused) {
  const std::string path = root_ + "/data";
  {
    auto dir = DataDir::Claim(*files_, path, kClaimant, kFresh);
    ASSERT_TRUE(dir.ok()) << dir.status();
    WalContents contents;
    ASSERT_TRUE(Wal::Open(*files_, (*dir)->log_folder(), (*dir)->identity(), {}, contents).ok());
  }
  std::filesystem::remove(path + "/member/log.witness");
  EXPECT_TRUE(Claim(path).ok()) << "the log is there";
  std::filesystem::remove_all(path + "/member/log");
  const absl::Status claimed = Claim(path);
  EXPECT_EQ(claimed.code(), absl::StatusCode::kDataLoss);
  EXPECT_THAT(std::string(claimed.message()), HasSubstr("log.witness"));
}

TEST_F(DataDirTest, AnotherMembersIsRefused) {
  const std::string path = root_ + "/data";
  ASSERT_TRUE(Claim(path).ok());
  for (const WalIdentity other : {WalIdentity{0xc1, 0xb1}, WalIdentity{0xc2, 0xa1}}) {
    const auto claimed = Claim(path, other);
    EXPECT_EQ(claimed.code(), absl::StatusCode::kFailedPrecondition);
    EXPECT_THAT(std::string(claimed.message()), HasSubstr("another member"));
  }
  EXPECT_TRUE(Claim(path).ok());
}

TEST_F(DataDirTest, EtcdsIsRefusedAndLeftAlone) {
  const std::string path = root_ + "/etcd";
  Write(path + "/member/snap/db", "bolt");
  Write(path + "/member/wal/0.wal", "wal");
  const auto before = Tree(path);
  const auto claimed = Claim(path);
  EXPECT_EQ(claimed.code(), absl::StatusCode::kFailedPrecondition);
  EXPECT_THAT(std::string(claimed.message()), HasSubstr("misplaced data (member)"));
  EXPECT_EQ(Tree(path), before);
}

TEST_F(DataDirTest, AnInstallersFilesAreLeftAlone) {
  const std::string path = root_ + "/home";
  const auto names = {"config",      "name",        ".ssh/identity",    "pintle",
                      "pintle.yaml", "logs/member", "backups/daily.db", "store-front/a"};
  for (const char* name : names) Write(path + "/" + name, "kept");
  ASSERT_TRUE(Claim(path).ok());
  ASSERT_TRUE(Claim(path).ok());
  for (const char* name : names)
    EXPECT_EQ(files_->ReadWhole(path + "/" + name).value_or(""), "kept");
}

TEST_F(DataDirTest, MisplacedDataIsRefusedAndLeftAlone) {
  const std::string path = root_ + "/wrong";
  for (const char* name :
       {"default/member/x", "server/db/etcd/member/x", "snap/db", "db", "0-0.snap", "wal/0-0.wal",
        "1.wal", "member.old/log.witness", "identity.copy", "store-2/x", "pintle/etcd",
        "pintle.unfinished/x", "before-rollback/x", "proxy/cluster"}) {
    std::filesystem::remove_all(path);
    Write(path + "/config", "kept");
    Write(path + "/" + name, "data");
    const auto before = Tree(path);
    EXPECT_THAT(std::string(Claim(path).message()), HasSubstr("misplaced data")) << name;
    EXPECT_EQ(Tree(path), before);
  }
}

TEST_F(DataDirTest, ADirectoryThatIsTooLargeToExamineIsRefused) {
  for (size_t i = 0; i < kMaxForeignEntries; ++i)
    Write(root_ + "/large/files/" + std::to_string(i), "");
  EXPECT_THAT(std::string(Claim(root_ + "/large").message()), HasSubstr("more than 1000"));
}

TEST_F(DataDirTest, AFreshFileSystemsOwnFolderIsNotForeign) {
  std::filesystem::create_directories(root_ + "/disk/lost+found");
  EXPECT_TRUE(Claim(root_ + "/disk").ok());
}

TEST_F(DataDirTest, AFileInItsPlaceIsRefused) {
  Write(root_ + "/file", "x");
  EXPECT_FALSE(Claim(root_ + "/file").ok());
}

// The bytes of docs/formats/data-dir.md.
TEST_F(DataDirTest, GoldenFiles) {
  const std::string path = root_ + "/data";
  ASSERT_TRUE(Claim(path).ok());
  const std::string identity =
      "pintle data-dir\nformat 3\ncluster c1\nmember a1\n"
      "id 11112222333344445555666677778888\ncrc32c 13f3abc3\n";
  EXPECT_EQ(*files_->ReadWhole(path + "/member/identity"), identity);
  EXPECT_EQ(*files_->ReadWhole(path + "/member/identity.copy"), identity);
  EXPECT_EQ(*files_->ReadWhole(path + "/member/store"), "store-1\ncrc32c 046b60b4\n");
}

TEST_F(DataDirTest, KeepsThePreviousFormatUntilItIsSet) {
  const std::string path = root_ + "/data";
  const std::string previous =
      "pintle data-dir\nformat 2\ncluster c1\nmember a1\n"
      "id 11112222333344445555666677778888\ncrc32c 27b22677\n";
  ASSERT_TRUE(
      (*DataDir::Claim(*files_, path, kClaimant, kFresh))->SetFormat(DataDirFormat::kLeveldb).ok());
  const auto dir = *DataDir::Claim(*files_, path, kClaimant, kFresh);
  EXPECT_EQ(dir->format(), DataDirFormat::kLeveldb);
  EXPECT_EQ(*files_->ReadWhole(path + "/member/identity"), previous);
  EXPECT_EQ(*files_->ReadWhole(path + "/member/identity.copy"), previous);
}

TEST_F(DataDirTest, TheIdIsDrawnOnce) {
  const std::string path = root_ + "/data";
  {
    auto dir = *DataDir::Claim(*files_, path, kClaimant, kFresh);
    EXPECT_TRUE(dir->created());
    EXPECT_EQ(dir->id(), kFresh);
    EXPECT_EQ(dir->identity().data_dir, kFresh.high);
  }
  auto dir = *DataDir::Claim(*files_, path, kClaimant, {.high = 1, .low = 2});
  EXPECT_FALSE(dir->created());
  EXPECT_EQ(dir->id(), kFresh);
}

// Any bit of one copy, or all of it: the other one is enough, and mends it. Of both: it is said.
TEST_F(DataDirTest, ADamagedIdentityIsMendedFromItsCopy) {
  const std::string path = root_ + "/data";
  ASSERT_TRUE(Claim(path).ok());
  const std::string paths[] = {path + "/member/identity", path + "/member/identity.copy"};
  const std::string good = *files_->ReadWhole(paths[0]);
  for (size_t at = 0; at < good.size(); ++at) {
    std::string damaged = good;
    damaged[at] = static_cast<char>(damaged[at] ^ 1);
    Write(paths[at % 2], damaged);
    ASSERT_TRUE(Claim(path).ok()) << at;
    ASSERT_EQ(*files_->ReadWhole(paths[at % 2]), good) << at;
  }
  ASSERT_TRUE(files_->Remove(paths[0]).ok());
  ASSERT_TRUE(Claim(path).ok());
  EXPECT_EQ(*files_->ReadWhole(paths[0]), good);
  Write(paths[0], "nonsense");
  Write(paths[1], "");
  EXPECT_EQ(Claim(path).code(), absl::StatusCode::kDataLoss);
}

TEST_F(DataDirTest, AnotherFormatIsRefused) {
  const std::string path = root_ + "/data";
  ASSERT_TRUE(Claim(path).ok());
  const std::string other = WithChecksum(
      "pintle data-dir\nformat 4\ncluster c1\nmember a1\nid 11112222333344445555666677778888\n");
  for (const std::string name : {"identity", "identity.copy"})
    Write(path + "/member/" + name, other);
  EXPECT_EQ(Claim(path).code(), absl::StatusCode::kFailedPrecondition);
}

TEST_F(DataDirTest, ADamagedPointerLeadsToTheLowestStore) {
  const std::string path = root_ + "/data";
  std::string folder;
  {
    auto dir = *DataDir::Claim(*files_, path, kClaimant, kFresh);
    ASSERT_TRUE(dir->NewStoreFolder().ok());
    ASSERT_TRUE(dir->UseNewStore().ok());
    folder = dir->store_folder();
    EXPECT_EQ(folder, path + "/member/store-2");
    ASSERT_TRUE(dir->NewStoreFolder().ok());
  }
  Write(path + "/member/store", "store-3\ncrc32c 12345678\n");
  auto dir = *DataDir::Claim(*files_, path, kClaimant, kFresh);
  EXPECT_EQ(dir->store_folder(), folder);
  EXPECT_FALSE(files_->Exists(path + "/member/store-3"));
}

TEST_F(DataDirTest, KeepsTheNewerStoreWhenThePointerIsUnreadable) {
  const std::string path = root_ + "/data";
  for (const char* content : {"first", "second"}) {
    const auto dir = *DataDir::Claim(*files_, path, kClaimant, kFresh);
    Write(dir->store_folder() + "/manifest", "corrupt");
    Write(*dir->NewStoreFolder() + "/manifest", content);
    ASSERT_TRUE(dir->UseNewStore().ok());
    Write(path + "/member/store", "garbage");
  }
  ASSERT_TRUE(DataDir::Claim(*files_, path, kClaimant, kFresh).ok());
  const std::string kept = path + "/member/set-aside-store-2";
  EXPECT_EQ(files_->ReadWhole(kept + "/manifest").value_or(""), "first");
  EXPECT_EQ(files_->ReadWhole(kept + "-2/manifest").value_or(""), "second");
}

TEST_F(DataDirTest, KeepsTheOnlyStoreWhenThePointerNamesAnother) {
  const std::string path = root_ + "/data";
  ASSERT_TRUE(Claim(path).ok());
  Write(path + "/member/store-3/manifest", "data");
  ASSERT_TRUE(Claim(path).ok());
  EXPECT_EQ(files_->ReadWhole(path + "/member/set-aside-store-3/manifest").value_or(""), "data");
}

TEST_F(DataDirTest, KeepsTheSuccessorOfAnOutdatedPointersStore) {
  const std::string path = root_ + "/data";
  {
    const auto dir = *DataDir::Claim(*files_, path, kClaimant, kFresh);
    const std::string outdated = files_->ReadWhole(path + "/member/store").value();
    Write(dir->store_folder() + "/manifest", "old");
    Write(*dir->NewStoreFolder() + "/manifest", "new");
    ASSERT_TRUE(dir->UseNewStore().ok());
    Write(path + "/member/store", outdated);
  }
  ASSERT_TRUE(DataDir::Claim(*files_, path, kClaimant, kFresh).ok());
  EXPECT_EQ(files_->ReadWhole(path + "/member/set-aside-store-2/manifest").value_or(""), "new");
}

TEST_F(DataDirTest, InventsNoIdentityBesideAWal) {
  const std::string path = root_ + "/data";
  Write(path + "/member/lock", "");
  Write(path + "/member/log/0000000000000001.wal", "entries");
  EXPECT_TRUE(absl::IsDataLoss(DataDir::Claim(*files_, path, kClaimant, kFresh).status()));
  EXPECT_FALSE(files_->Exists(path + "/member/identity"));
}

TEST_F(DataDirTest, InventsNoIdentityBesideAStore) {
  const std::string path = root_ + "/data";
  Write(path + "/member/lock", "");
  Write(path + "/member/store", "store-1");
  for (const std::string& wal : {std::string(), root_ + "/unmounted"})
    EXPECT_TRUE(absl::IsDataLoss(DataDir::Claim(*files_, path, kClaimant, kFresh, wal).status()));
  EXPECT_FALSE(files_->Exists(path + "/member/identity"));
}

TEST_F(DataDirTest, AProvisionalStoreCountsOnlyOnceItIsConfirmed) {
  const std::string path = root_ + "/data";
  const auto exists = [&](const char* name) { return files_->Exists(path + "/member/" + name); };
  Write(DataDir::Claim(*files_, path, kClaimant, kFresh).value()->store_folder() + "/manifest", "");
  for (const bool confirms : {false, true}) {
    auto dir = *DataDir::Claim(*files_, path, kClaimant, kFresh);
    EXPECT_EQ(dir->store_folder(), path + "/member/store-1");
    EXPECT_FALSE(exists("store-3"));
    for (int attempt = 0; attempt < 2; ++attempt) {
      const std::string folder = *dir->NewStoreFolder();
      dir->UseNewStoreProvisionally();
      EXPECT_EQ(dir->store_folder(), folder);
    }
    if (confirms) {
      ASSERT_TRUE(dir->ConfirmStore().ok());
    }
    ASSERT_TRUE(dir->RemoveOldStores().ok());
    EXPECT_EQ(exists("store-1/manifest"), !confirms);
    EXPECT_FALSE(exists("store-2"));
    EXPECT_TRUE(exists("store-3"));
  }
  EXPECT_EQ(DataDir::Claim(*files_, path, kClaimant, kFresh).value()->store_folder(),
            path + "/member/store-3");
}

TEST_F(DataDirTest, KeepsTheOldStoreIfASwitchFailsAfterItsRename) {
  const std::string path = root_ + "/data", other = root_ + "/other";
  const auto switched = *DataDir::Claim(*files_, other, kClaimant, kFresh);
  ASSERT_TRUE(switched->NewStoreFolder().ok() && switched->UseNewStore().ok());
  for (const bool begins_another : {false, true}) {
    auto dir = *DataDir::Claim(*files_, path, kClaimant, kFresh);
    Write(dir->store_folder() + "/manifest", "");
    ASSERT_TRUE(dir->NewStoreFolder().ok());
    Write(path + "/member/store", *files_->ReadWhole(other + "/member/store"));
    ASSERT_TRUE(begins_another ? dir->NewStoreFolder().ok() : dir->DropNewStore().ok());
    dir.reset();
    dir = *DataDir::Claim(*files_, path, kClaimant, kFresh);
    EXPECT_EQ(dir->store_folder(), path + "/member/store-1");
    EXPECT_TRUE(files_->Exists(path + "/member/store-1/manifest"));
  }
}

// Power fails at each sync and write of a change of stores: the old one counts, whole, or the new.
TEST(DataDirCrashTest, AChangeOfStoresIsAllOrNothing) {
  int changed = 0;
  for (uint64_t calls = 0; calls < 5; ++calls) {
    MemoryFileSystem files;
    const auto put = [&](const std::string& file, std::string_view text) {
      auto opened = files.OpenForWrite(file);
      ASSERT_TRUE(opened.ok() && (*opened)->WriteAt(0, std::span(&text, 1)).ok());
      ASSERT_TRUE((*opened)->Sync().ok());
      ASSERT_TRUE(files.SyncFolder(file.substr(0, file.rfind('/'))).ok());
    };
    {
      auto dir = *DataDir::Claim(files, "/data", kClaimant, kFresh);
      ASSERT_TRUE(files.MakeFolder(dir->store_folder()).ok());
      put(dir->store_folder() + "/CURRENT", "old");
      const std::string folder = *dir->NewStoreFolder();
      put(folder + "/CURRENT", "new");
      files.FailWrites(calls / 2);
      files.FailSyncs((calls + 1) / 2);
      (void)dir->UseNewStore();
    }
    files.FailWrites(MemoryFileSystem::kNever);
    files.FailSyncs(MemoryFileSystem::kNever);
    files.Crash();
    auto dir = *DataDir::Claim(files, "/data", kClaimant, kFresh);
    const std::string found = *files.ReadWhole(dir->store_folder() + "/CURRENT");
    EXPECT_EQ(found, dir->store_folder() == "/data/member/store-2" ? "new" : "old");
    changed += found == "new" ? 1 : 0;
    EXPECT_FALSE(files.Exists("/data/member/store-" + std::string(found == "new" ? "1" : "2")));
  }
  EXPECT_GT(changed, 0);
  EXPECT_LT(changed, 5);
}

// The log on a real file system: rotation, reopening, preparation of segments.
TEST_F(DataDirTest, TheLogWorksOnDisk) {
  const WalOptions options{.first_segment_bytes = 4096, .largest_segment_bytes = 16384};
  for (uint64_t round = 0; round < 4; ++round) {
    WalContents contents;
    auto wal = Wal::Open(*files_, root_ + "/log", kClaimant, options, contents);
    ASSERT_TRUE(wal.ok()) << wal.status();
    ASSERT_EQ(contents.entries.size(), round * 10);
    for (uint64_t i = 1; i <= 10; ++i) {
      const raft::Entry entry{{raft::Term(1), raft::Index(round * 10 + i)},
                              raft::EntryKind::kNormal,
                              base::SharedBytes(std::string(1500, 'd'))};
      ASSERT_TRUE((*wal)->Append(std::nullopt, std::span(&entry, 1), true).ok());
    }
  }
}

}  // namespace
}  // namespace pintle::server::storage
