#include "server/process/startup/memory_limits.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>

namespace pintle::server {
namespace {

TEST(DivideMemory, ThePartsLeaveRoomForTheStore) {
  for (const uint64_t total : {uint64_t{1} << 29, uint64_t{1} << 30, uint64_t{1} << 36}) {
    const MemoryLimits parts = DivideMemory(total, 10'000, 1 << 20);
    uint64_t sum = parts.value_cache + parts.watch_window + parts.derived_cache + parts.indexes +
                   parts.api_clients.work + parts.api_clients.requests + parts.etcd_uploads;
    for (const net::Account::Limits& clients : {parts.etcd_clients, parts.api_clients})
      sum += clients.responses + clients.heads;
    EXPECT_LE(sum, total / 4 * 3) << total;
    // The initial windows of the clients that wait count as the memory of their connections.
    EXPECT_LE(sum - parts.etcd_uploads + parts.etcd_clients.requests, total) << total;
    EXPECT_GE(parts.etcd_clients.requests, 2 * parts.etcd_uploads) << total;
  }
}

TEST(DivideMemory, ConnectionsFollowTheFilesAndTheMemory) {
  constexpr uint64_t kGibibyte = uint64_t{1} << 30;
  EXPECT_EQ(DivideMemory(8 * kGibibyte, 500, 1 << 20).connections, 500);
  EXPECT_EQ(DivideMemory(8 * kGibibyte, 500'000, 1 << 20).connections, 65'536);
  EXPECT_EQ(DivideMemory(8 * kGibibyte, 500'000, 1 << 20).api_clients.connections, 32'768);
  EXPECT_EQ(DivideMemory(kGibibyte / 2, 500'000, 1 << 20).connections, 10'000);
}

TEST(AvailableMemory, IsTheLowestLimitAboveTheProcess) {
  const std::filesystem::path root = ::testing::TempDir() + "cgroups" + std::to_string(getpid());
  const auto write = [&root](const char* path, const char* text) {
    std::filesystem::create_directories((root / path).parent_path());
    std::ofstream(root / path) << text;
  };
  write("proc/self/cgroup", "0::/a/b\n");
  write("sys/fs/cgroup/a/b/memory.max", "max\n");
  EXPECT_GT(AvailableMemory(root), 1u << 20);
  write("sys/fs/cgroup/a/memory.max", "5000\n");
  EXPECT_EQ(AvailableMemory(root), 5000u);
  write("sys/fs/cgroup/a/b/memory.high", "6000\n");
  write("sys/fs/cgroup/a/memory.high", "max\n");
  EXPECT_EQ(AvailableMemory(root), 5000u);
  write("sys/fs/cgroup/a/b/memory.high", "4000\n");
  EXPECT_EQ(AvailableMemory(root), 4000u);
  write("sys/fs/cgroup/a/memory.high", "3000\n");
  EXPECT_EQ(AvailableMemory(root), 3000u);
  write("proc/self/cgroup", "4:memory:/docker/x\n0::/\n");
  write("sys/fs/cgroup/memory/memory.limit_in_bytes", "7000\n");
  EXPECT_EQ(AvailableMemory(root), 7000u);
  std::filesystem::remove_all(root);
}

}  // namespace
}  // namespace pintle::server
