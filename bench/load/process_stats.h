// What the kernel has counted for the servers under load, by pid: CPU time, how often a thread has
// gone to sleep, bytes written to disk, and resident memory.
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <map>
#include <vector>

namespace pintle::bench {

// The CPU time of the two threads through which every write passes.
struct ThreadSeconds {
  double loop = 0;
  double apply = 0;
};

struct ProcessStats {
  double cpu_seconds = 0;  // user and system, all threads, all pids together
  std::map<pid_t, ThreadSeconds> threads;
  int64_t switches = 0;       // voluntary, of the threads that are there, all pids together
  int64_t written_bytes = 0;  // without the file system's journal, all pids together
  int64_t rss_bytes = 0;      // the largest of them
};

// Pids that are gone count as zero.
ProcessStats ReadProcessStats(const std::vector<pid_t>& pids);
// Of this process.
double OwnCpuSeconds();

}  // namespace pintle::bench
