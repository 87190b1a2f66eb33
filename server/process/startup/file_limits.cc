#include "server/process/startup/file_limits.h"

#include <sys/resource.h>

#include <algorithm>

namespace pintle::server {
namespace {

constexpr uint64_t kForPeers = 128;   // as many as they may open to us, and we to them
constexpr uint64_t kForTheRest = 64;  // log, locks, listeners, threads' own
constexpr uint64_t kStores = 2;       // a new one is made beside the old one
constexpr uint64_t kFewestTables = 74, kMostTables = 1000;  // open segments of a store
constexpr uint64_t kFewestConnections = 16, kMostConnections = INT32_MAX;

}  // namespace

FileLimits DivideFiles(uint64_t all) {
  const auto left_after = [all](uint64_t taken) { return all > taken ? all - taken : 0; };
  const uint64_t others = kForPeers + kForTheRest;
  const uint64_t tables = std::clamp(left_after(others) / 4, kFewestTables, kMostTables);
  const uint64_t connections =
      std::clamp(left_after(others + kStores * tables), kFewestConnections, kMostConnections);
  return {
      .all = all, .store = static_cast<int>(tables), .connections = static_cast<int>(connections)};
}

FileLimits RaiseFileLimit() {
  rlimit limit{};
  if (getrlimit(RLIMIT_NOFILE, &limit) != 0) return DivideFiles(0);
  const rlimit raised{.rlim_cur = limit.rlim_max, .rlim_max = limit.rlim_max};
  if (setrlimit(RLIMIT_NOFILE, &raised) == 0) limit = raised;
  return DivideFiles(limit.rlim_cur);
}

}  // namespace pintle::server
