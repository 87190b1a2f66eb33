// Report: what a member knows about its archive. A plain value without secrets.
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/time/time.h"

namespace pintle::server::archive {

// A state that can be restored.
struct Point {
  int64_t revision = 0;
  absl::Time time;
};

// Nothing between these two can be restored.
struct Gap {
  Point from;
  Point to;
};

struct Report {
  static constexpr size_t kMaxListed = 8;

  std::string location{};
  std::string series{};  // empty: it has none yet
  bool is_encrypted = false;
  std::optional<bool> leaves_machine{};  // nullopt: it has not examined the location yet
  bool is_writing_base = false;
  bool is_stuck = false;  // its first access to the location, the key or the credentials hangs
  std::optional<Point> oldest{};
  std::optional<Point> newest{};
  std::vector<Gap> gaps{};            // the newest
  std::vector<std::string> others{};  // series that another cluster has written lately
  std::string error{};                // while attempts fail
  std::string retention_error{};
  uint64_t written_bytes = 0;
  uint64_t failures = 0;
};

}  // namespace pintle::server::archive
