// DiskUsage: the space that a member's directories take, counted as du does, and what is left on
// their file systems. Measured in the background, so that a slow disk delays no request.
//
// Owner: Overview. Threads: any. Limit: kMaxFiles.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "server/replica/local_member.h"

namespace pintle::server::webui {

class DiskUsage {
 public:
  static constexpr size_t kMaxFiles = 100'000;
  static constexpr absl::Duration kInterval = absl::Seconds(5);
  static constexpr absl::Duration kMaxAge = absl::Minutes(1);

  struct Space {
    uint64_t used_bytes = 0;
    // Of the file system with the least free space.
    uint64_t free_bytes = 0;
    uint64_t capacity_bytes = 0;
  };

  // Blocks. Empty names are skipped, and one directory may contain another. nullopt: one of them
  // cannot be read, or they hold more than kMaxFiles.
  static std::optional<Space> Measure(std::span<const std::string> directories);

  DiskUsage(replica::LocalMember& member, std::vector<std::string> directories);

  // The last measurement, unless it is older than kMaxAge. Starts the next one when that is due.
  std::optional<Space> Read();

 private:
  struct State;

  replica::LocalMember& member_;
  const std::shared_ptr<State> state_;  // shared with the background thread
};

}  // namespace pintle::server::webui
