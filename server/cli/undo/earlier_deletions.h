// EarlierDeletions: what was deleted in the minute before the state that an undo restores. A pause,
// or a write to a key that is then deleted, splits what the operator saw as one deletion.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "server/cli/past/past.h"

namespace pintle::server::cli {

class EarlierDeletions {
 public:
  struct Deleted {
    std::string key;
    std::string last_value;
    int64_t revision = 0;
    absl::Time time;
  };

  // In the order of the replay. Ignores a deletion whose time is unknown.
  void Add(const archive::Change& deletion, std::string last_value = {});

  // Oldest first, valid until the next Add. A key may repeat, and may exist again at `time`.
  std::vector<const Deleted*> ShortlyBefore(absl::Time time) const;

  // For a plan that misses `count` keys or objects, including the first.
  static std::string Warning(const std::string& first_label, int64_t first_revision, size_t count);

 private:
  static constexpr absl::Duration kWindow = absl::Minutes(1);

  std::deque<Deleted> recent_;
};

}  // namespace pintle::server::cli
