// EtcdState: what a running etcd reports about itself, and whether that allows a migration. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "server/health/finding.h"

namespace pintle::server::cli {

struct EtcdState {
  std::string version;
  std::vector<std::string> errors{};  // its alarms, and the lack of a leader
  int64_t database_bytes = 0;
  int64_t used_bytes = 0;
  int64_t quota_bytes = 0;  // 0 or less: none
  int64_t free_bytes = 0;   // on the disk of its data directory
};

// One finding for each check, also for those that pass.
std::vector<health::Finding> DiagnoseEtcdState(const EtcdState& etcd);

}  // namespace pintle::server::cli
