#include "server/storage/disk_reserve.h"

#include <gtest/gtest.h>

#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "tests/unit/server/storage/memory_file_system.h"

namespace pintle::server::storage {
namespace {

class DiskReserveTest : public ::testing::Test {
 protected:
  static constexpr uint64_t kMib = uint64_t{1} << 20;

  DiskReserveTest() {
    EXPECT_TRUE(disk_->MakeFolder("/d").ok());
    disk_->SetRoom(10 * kMib);
    reserve_.Resize(4 * kMib, 0);
  }
  static absl::Status Write(FileSystem& files, const std::string& path, uint64_t size) {
    const std::string bytes(size, 'x');
    const std::string_view piece = bytes;
    return files.OpenForWrite(path).value()->WriteAt(0, std::span(&piece, 1));
  }

  std::shared_ptr<MemoryFileSystem> disk_ = std::make_shared<MemoryFileSystem>();
  DiskReserve reserve_{disk_, "/d/reserve"};
};

TEST_F(DiskReserveTest, FollowsItsTargetButLeavesSpaceFree) {
  reserve_.Resize(20 * kMib, 3 * kMib);
  EXPECT_EQ(reserve_.size_bytes(), 7 * kMib);
  reserve_.Resize(kMib, 3 * kMib);
  EXPECT_EQ(reserve_.size_bytes(), kMib);
}

TEST_F(DiskReserveTest, ReleasesOnlyWhatAWriteNeeds) {
  disk_->SetRoom(0);
  EXPECT_TRUE(Write(reserve_.files(), "/d/a", kMib).ok());
  EXPECT_GT(reserve_.size_bytes(), 5 * kMib / 2);
  EXPECT_TRUE(absl::IsResourceExhausted(Write(reserve_.files(), "/d/b", 4 * kMib)));
}

TEST_F(DiskReserveTest, KeepsHalfFromTheWal) {
  disk_->SetRoom(0);
  const auto wal = reserve_.Wrap(*disk_, DiskReserve::Share::kHalf);
  EXPECT_TRUE(absl::IsResourceExhausted(Write(*wal, "/d/a", 3 * kMib)));
  EXPECT_EQ(reserve_.size_bytes(), 2 * kMib);
}

TEST_F(DiskReserveTest, IsNotSpentOnAnotherDisk) {
  MemoryFileSystem other;
  ASSERT_TRUE(other.MakeFolder("/o").ok());
  other.SetRoom(0);
  EXPECT_FALSE(Write(*reserve_.Wrap(other, DiskReserve::Share::kAll), "/o/a", kMib).ok());
  EXPECT_EQ(reserve_.size_bytes(), 4 * kMib);
}

}  // namespace
}  // namespace pintle::server::storage
