#include "bench/load/process_stats.h"

#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <string>
#include <string_view>
#include <system_error>

namespace pintle::bench {
namespace {

int64_t SwitchesOf(pid_t pid) {
  constexpr std::string_view kName = "voluntary_ctxt_switches:";
  int64_t switches = 0;
  std::error_code gone;
  const std::filesystem::path tasks("/proc/" + std::to_string(pid) + "/task");
  for (const auto& task : std::filesystem::directory_iterator(tasks, gone)) {
    std::ifstream status(task.path() / "status");
    for (std::string line; std::getline(status, line);) {
      if (line.starts_with(kName)) switches += std::stoll(line.substr(kName.size()));
    }
  }
  return switches;
}

double ThreadSecondsOf(pid_t pid, std::string_view thread) {
  std::error_code gone;
  const std::filesystem::path tasks("/proc/" + std::to_string(pid) + "/task");
  for (const auto& task : std::filesystem::directory_iterator(tasks, gone)) {
    std::string name;
    double nanoseconds = 0;
    std::ifstream(task.path() / "comm") >> name;
    if (name == thread && std::ifstream(task.path() / "schedstat") >> nanoseconds)
      return nanoseconds / 1e9;
  }
  return 0;
}

int64_t WrittenBytesOf(pid_t pid) {
  std::ifstream io("/proc/" + std::to_string(pid) + "/io");
  std::string name;
  for (int64_t value = 0; io >> name >> value;) {
    if (name == "write_bytes:") return value;
  }
  return 0;
}

}  // namespace

ProcessStats ReadProcessStats(const std::vector<pid_t>& pids) {
  ProcessStats stats;
  const double tick = static_cast<double>(sysconf(_SC_CLK_TCK));
  for (const pid_t pid : pids) {
    std::ifstream stat("/proc/" + std::to_string(pid) + "/stat");
    std::string line;
    if (!std::getline(stat, line)) continue;
    // The name may hold spaces: fields are counted behind its closing parenthesis; utime and stime
    // are 14 and 15.
    std::istringstream rest(line.substr(line.rfind(')') + 2));
    std::string skip;
    for (int field = 3; field < 14; ++field) rest >> skip;
    int64_t user = 0;
    int64_t system = 0;
    rest >> user >> system;
    stats.cpu_seconds += static_cast<double>(user + system) / tick;
    stats.threads[pid] = {ThreadSecondsOf(pid, "loop"), ThreadSecondsOf(pid, "apply")};
    stats.switches += SwitchesOf(pid);
    stats.written_bytes += WrittenBytesOf(pid);
    std::ifstream statm("/proc/" + std::to_string(pid) + "/statm");
    int64_t total = 0;
    int64_t resident = 0;
    statm >> total >> resident;
    stats.rss_bytes = std::max(stats.rss_bytes, resident * sysconf(_SC_PAGESIZE));
  }
  return stats;
}

double OwnCpuSeconds() {
  rusage usage{};
  getrusage(RUSAGE_SELF, &usage);
  const auto seconds = [](const timeval& time) {
    return static_cast<double>(time.tv_sec) + static_cast<double>(time.tv_usec) / 1e6;
  };
  return seconds(usage.ru_utime) + seconds(usage.ru_stime);
}

}  // namespace pintle::bench
