#include "server/replica/space/room_watch.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "tests/unit/server/storage/memory_file_system.h"

namespace pintle::server::replica {
namespace {

constexpr uint64_t kLeast = 1000;

TEST(RoomWatch, IsLowUntilThereIsHalfAsMuchMore) {
  storage::MemoryFileSystem files;
  RoomWatch watch(files, kLeast);
  const std::vector<std::pair<uint64_t, bool>> steps = {{kLeast, false},         {kLeast - 1, true},
                                                        {kLeast, true},          {0, true},
                                                        {kLeast * 3 / 2, false}, {kLeast, false}};
  for (const auto& [free, low] : steps) {
    files.SetRoom(free);
    watch.Look({"/log", "/store"});
    EXPECT_EQ(watch.low(), low) << free;
  }
}

TEST(RoomWatch, IsAmpleOnlyFarFromTheLimit) {
  storage::MemoryFileSystem files;
  RoomWatch watch(files, kLeast);
  EXPECT_FALSE(watch.ample());
  constexpr uint64_t kGiB = uint64_t{1} << 30;
  for (const uint64_t free : {2 * kGiB, kGiB, 2 * kGiB, kLeast - 1, 2 * kGiB}) {
    files.SetRoom(free);
    watch.Look({"/log", "/store"});
    EXPECT_EQ(watch.ample(), free > kGiB) << free;
  }
}

TEST(RoomWatch, IsNeverLowWithoutABound) {
  storage::MemoryFileSystem files;
  RoomWatch watch(files, 0);
  files.SetRoom(0);
  watch.Look({"/log", "/store"});
  EXPECT_FALSE(watch.low());
}

}  // namespace
}  // namespace pintle::server::replica
