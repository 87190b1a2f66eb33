// When a log file is rotated, and how many old files are kept.
#pragma once

#include <cstdint>

namespace pintle::server {

struct LogRotation {
  int64_t max_megabytes = 100;
  int64_t max_age_days = 0;  // 0: any
  int64_t max_backups = 0;   // 0: any number
  bool local_time = false;   // in the names
};

}  // namespace pintle::server
