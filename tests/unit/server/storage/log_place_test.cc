#include "server/storage/log/log_place.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <memory>
#include <string>

#include "server/storage/data_dir.h"
#include "server/storage/layout.h"
#include "server/storage/log/wal.h"
#include "tests/unit/server/storage/samples.h"

namespace pintle::server::storage {
namespace {

using ::testing::HasSubstr;
namespace fs = std::filesystem;

// A start, as Member makes it: the data-dir, then its log.
class LogPlaceTest : public ::testing::Test {
 protected:
  void SetUp() override {
    std::string pattern = ::testing::TempDir() + "pintle_log_place_XXXXXX";
    ASSERT_NE(mkdtemp(pattern.data()), nullptr);
    root_ = pattern;
  }
  void TearDown() override { fs::remove_all(root_); }

  absl::Status Start(const std::string& wal_dir, const std::string& data = "data",
                     DataDirId fresh = kFresh) {
    const auto dir = DataDir::Claim(*files_, root_ + "/" + data, kClaimant, fresh,
                                    wal_dir.empty() ? "" : root_ + "/" + wal_dir);
    if (!dir.ok()) return dir.status();
    contents_ = {};
    return Wal::Open(*files_, (*dir)->log_folder(), (*dir)->identity(),
                     {.witness_path = (*dir)->witness_path(), .prepare_inline = true}, contents_)
        .status();
  }
  // It is refused in those words, and makes nothing.
  void Refused(const std::string& wal_dir, const std::string& words,
               const std::string& data = "data", DataDirId fresh = kFresh) {
    const bool there = fs::exists(root_ + "/" + wal_dir);
    const absl::Status started = Start(wal_dir, data, fresh);
    EXPECT_EQ(started.code(), absl::StatusCode::kFailedPrecondition) << started;
    EXPECT_THAT(std::string(started.message()), HasSubstr(words));
    EXPECT_EQ(fs::exists(root_ + "/" + wal_dir), there);
  }
  // All of its files, as an operator does it.
  void Move(const std::string& from, const std::string& to) {
    fs::create_directories(root_ + "/" + to);
    for (const auto& entry : fs::directory_iterator(root_ + "/" + from)) {
      fs::rename(entry.path(), fs::path(root_ + "/" + to) / entry.path().filename());
    }
  }
  bool HasLog(const std::string& folder) {
    return fs::exists(root_ + "/" + folder + "/0000000000000001.wal");
  }

  std::string root_;
  WalContents contents_;
  const std::unique_ptr<FileSystem> files_ = MakePosixFileSystem();
};

TEST_F(LogPlaceTest, TheLogLiesWhereItIsTold) {
  ASSERT_TRUE(Start("fast/wal").ok());
  EXPECT_TRUE(HasLog("fast/wal"));
  EXPECT_FALSE(fs::exists(root_ + "/data/member/log"));
  EXPECT_TRUE(fs::exists(root_ + "/data/member/log.witness"));
  EXPECT_EQ(*LogFolderOf(*files_, root_ + "/data"), root_ + "/fast/wal");
  // However it is spelled.
  EXPECT_TRUE(Start("fast/../fast/./wal//").ok());
  EXPECT_FALSE(contents_.damaged);
}

TEST_F(LogPlaceTest, TheNoteIsWhatTheDocumentSays) {
  LogPlace place(*files_, root_ + "/member", "/wal");
  ASSERT_TRUE(files_->MakeFolder(root_ + "/member").ok());
  EXPECT_FALSE(place.IsWithin("/wa"));
  EXPECT_TRUE(place.IsWithin("/wal"));
  std::ofstream(root_ + "/member/log.place") << "/wal\ncrc32c 04acc2c5\n";
  EXPECT_EQ(*LogFolderOf(*files_, root_), "/wal");
}

// An empty log where there was one would be a member that has forgotten its votes.
TEST_F(LogPlaceTest, AnotherFolderThanItsOwnIsRefused) {
  ASSERT_TRUE(Start("wal").ok());
  Refused("", "use --wal-dir=" + root_ + "/wal");
  Refused("other", "use --wal-dir=" + root_ + "/wal");
  ASSERT_TRUE(Start("", "plain").ok());
  Refused("other", "omit --wal-dir", "plain");
  // What is there instead of the data-dir's own means nothing.
  ASSERT_TRUE(Start("third", "third-data", {.high = 3, .low = 3}).ok());
  Refused("third", "use --wal-dir=" + root_ + "/wal");
  EXPECT_TRUE(Start("wal").ok());
  EXPECT_TRUE(Start("", "plain").ok());
}

TEST_F(LogPlaceTest, ADiskThatIsNotMountedIsRefused) {
  ASSERT_TRUE(Start("wal").ok());
  fs::rename(root_ + "/wal", root_ + "/away");
  Refused("wal", "check that its disk is mounted");
  fs::create_directory(root_ + "/wal");
  Refused("wal", "check that its disk is mounted");
  fs::remove(root_ + "/wal");
  fs::rename(root_ + "/away", root_ + "/wal");
  EXPECT_TRUE(Start("wal").ok());
  EXPECT_FALSE(contents_.damaged);
}

TEST_F(LogPlaceTest, MovedFilesAreFollowed) {
  ASSERT_TRUE(Start("").ok());
  Move("data/member/log", "wal");
  ASSERT_TRUE(Start("wal").ok());
  EXPECT_FALSE(contents_.created || contents_.damaged);
  Move("wal", "wal2");
  ASSERT_TRUE(Start("wal2").ok());
  Refused("wal", "use --wal-dir=" + root_ + "/wal2");
  Move("wal2", "data/member/log");
  ASSERT_TRUE(Start("").ok());
  EXPECT_FALSE(contents_.created || contents_.damaged);
  EXPECT_FALSE(fs::exists(root_ + "/data/member/log.place"));
  Refused("wal2", "omit --wal-dir");
}

// Which of the two is the newer one is not for us to guess.
TEST_F(LogPlaceTest, ACopyBesideTheLogIsRefused) {
  ASSERT_TRUE(Start("wal").ok());
  fs::copy(root_ + "/wal", root_ + "/copy");
  Refused("copy", "use --wal-dir=" + root_ + "/wal");
}

TEST_F(LogPlaceTest, ADamagedNoteIsMendedByTheRightFlag) {
  ASSERT_TRUE(Start("wal").ok());
  const std::string note = root_ + "/data/member/log.place";
  const std::string good = *files_->ReadWhole(note);
  std::ofstream(note) << "nonsense";
  EXPECT_EQ(LogFolderOf(*files_, root_ + "/data").status().code(), absl::StatusCode::kDataLoss);
  Refused("", "use the --wal-dir");
  Refused("other", "use the --wal-dir");
  ASSERT_TRUE(Start("wal").ok());
  EXPECT_EQ(*files_->ReadWhole(note), good);
}

TEST_F(LogPlaceTest, ANewLogWantsAnEmptyFolder) {
  fs::create_directories(root_ + "/wal/lost+found");
  std::ofstream(root_ + "/wal/0-0.wal") << "etcd's";
  Refused("wal", "--wal-dir=" + root_ + "/wal is not empty (0-0.wal)");
  fs::remove(root_ + "/wal/0-0.wal");
  EXPECT_TRUE(Start("wal").ok());
  Refused("wal", "is not empty", "second");
}

TEST_F(LogPlaceTest, OneFolderIsForOneMember) {
  const auto held = DataDir::Claim(*files_, root_ + "/a", kClaimant, kFresh, root_ + "/wal");
  ASSERT_TRUE(held.ok()) << held.status();
  Refused("wal", "in use by another process", "b");
}

// Whether the disk for it is mounted in the data-dir, or below it.
TEST_F(LogPlaceTest, MayLieInTheDataDir) {
  for (const std::string place : {"wal", "member/wal", "member/log"}) {
    const std::string data = "data-" + std::to_string(place.size()) + place.back();
    fs::create_directories(root_ + "/" + data + "/" + place);
    for (int i = 0; i < 2; ++i) {
      const absl::Status started = Start(data + "/" + place, data);
      ASSERT_TRUE(started.ok()) << started;
    }
    EXPECT_TRUE(HasLog(data + "/" + place));
  }
  EXPECT_TRUE(Start("", "data-10g").ok());
  fs::create_directories(root_ + "/mounted/member/log/lost+found");
  EXPECT_TRUE(Start("", "mounted").ok());
  fs::create_directories(root_ + "/foreign/member/log/letters");
  Refused("", "(member)", "foreign");
}

// A first start that ended before there was a log binds nobody.
TEST_F(LogPlaceTest, BeforeTheFirstLogAnyFolderWillDo) {
  ASSERT_TRUE(DataDir::Claim(*files_, root_ + "/data", kClaimant, kFresh, root_ + "/wrong").ok());
  ASSERT_TRUE(Start("right").ok());
  Refused("wrong", "use --wal-dir=" + root_ + "/right");
}

TEST_F(LogPlaceTest, AMigrationKeepsTheWalOutOfWhatIsDeletedWithEtcdsFiles) {
  const auto wal_of = [&](const std::string& data, const std::string& wal) {
    return Beside({root_ + data, root_ + wal}).wal_dir;
  };
  fs::create_directories(root_ + "/data/member/wal");
  fs::create_directories(root_ + "/disk");
  fs::create_directory_symlink("data", root_ + "/alias");
  fs::create_directory_symlink("data/member/wal", root_ + "/into");
  fs::create_directory_symlink("../../disk", root_ + "/data/member/out");
  fs::create_directory_symlink("data/member/out", root_ + "/through");
  fs::create_directory_symlink("loop", root_ + "/loop");
  for (const bool is_deleted : {false, true}) {
    if (is_deleted) fs::remove_all(root_ + "/data/member");
    for (const char* data : {"/data", "/alias/"}) {
      for (const char* wal : {"/data/member/wal", "/alias/member/wal/", "/data/./member", "/into",
                              "/data/member/out", "/through/wal"})
        EXPECT_EQ(wal_of(data, wal), "") << data << " " << wal << " " << is_deleted;
      for (const std::string wal : {"/disk", "/data/wal", "/data/members", "/loop"})
        EXPECT_EQ(wal_of(data, wal), root_ + wal + "/pintle");
    }
  }
}

}  // namespace
}  // namespace pintle::server::storage
