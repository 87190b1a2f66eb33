#include "server/process/startup/memory_limits.h"

#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <sstream>

#include "base/small_file.h"

namespace pintle::server {
namespace {

constexpr uint64_t kMebibyte = uint64_t{1} << 20;

// Inside a container the directory of its own cgroup is mounted as the root, which is read last.
uint64_t LowestCgroupLimit(const std::string& mount, std::filesystem::path cgroup,
                           const char* file) {
  uint64_t lowest = UINT64_MAX;
  for (;; cgroup = cgroup.parent_path()) {
    uint64_t limit = 0;  // "max" is no number
    if (std::istringstream(base::ReadOrEmpty(mount + (cgroup / file).string())) >> limit)
      lowest = std::min(lowest, limit);
    if (!cgroup.has_relative_path()) return lowest;
  }
}

}  // namespace

MemoryLimits DivideMemory(uint64_t total, int max_connections, uint64_t max_request_bytes) {
  const auto part = [total](uint64_t divisor, uint64_t least_mebibytes, uint64_t most_mebibytes) {
    return std::clamp(total / divisor, least_mebibytes * kMebibyte, most_mebibytes * kMebibyte);
  };
  constexpr uint64_t kBytesPerConnection = 256 << 10;
  const uint64_t connections = std::min(std::max<uint64_t>(2 * total / kBytesPerConnection, 10'000),
                                        static_cast<uint64_t>(max_connections));
  const uint64_t busy_connections = std::max<uint64_t>(total / kBytesPerConnection, 1024);
  const uint64_t etcd_buffers = part(32, 16, 256);
  const uint64_t etcd_uploads =
      std::max(etcd_buffers, std::min(4 * max_request_bytes, 256 * kMebibyte));
  return {.total = total,
          .value_cache = part(16, 4, 88),
          .watch_window = part(32, 4, 64),
          .derived_cache = part(16, 4, 112),
          .indexes = part(16, 4, 512),
          .catch_up_log = total / 8,
          .etcd_uploads = etcd_uploads,
          .etcd_watches = std::max(total / 2, 64 * kMebibyte),
          .connections = static_cast<int>(connections),
          .buffering_strangers = busy_connections,
          .etcd_clients = {.responses = etcd_buffers,
                           // Also holds the initial windows of the clients that wait.
                           .requests = std::max(part(4, 64, 1024), 2 * etcd_uploads),
                           .heads = etcd_buffers},
          .api_clients = {
              .responses = part(16, 16, 256),
              .requests = part(16, 32, 256),
              .heads = part(32, 16, 256),
              .work = std::max(total / 4, 64 * kMebibyte),
              .connections = std::min(busy_connections, static_cast<uint64_t>(max_connections))}};
}

uint64_t AvailableMemory(const std::string& root) {
  uint64_t bytes =
      static_cast<uint64_t>(sysconf(_SC_PHYS_PAGES)) * static_cast<uint64_t>(sysconf(_SC_PAGESIZE));
  std::istringstream cgroups(base::ReadOrEmpty(root + "/proc/self/cgroup"));
  for (std::string line; std::getline(cgroups, line);) {
    const size_t path = line.find(":/");
    if (path == std::string::npos) continue;
    const std::string controller = line.substr(0, path), cgroup = line.substr(path + 1);
    if (controller == "0:") {
      for (const char* file : {"memory.max", "memory.high"}) {
        bytes = std::min(bytes, LowestCgroupLimit(root + "/sys/fs/cgroup", cgroup, file));
      }
    } else if (controller.ends_with(":memory")) {
      bytes = std::min(bytes, LowestCgroupLimit(root + "/sys/fs/cgroup/memory", cgroup,
                                                "memory.limit_in_bytes"));
    }
  }
  return bytes;
}

}  // namespace pintle::server
