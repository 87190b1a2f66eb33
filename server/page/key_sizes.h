// KeySizes: which keys take the room, by the beginnings that they share. Counted in slices on a
// thread that no request waits for, and only while somebody wants to know.
//
// Owner: Overview. Threads: any. The member outlives the work that it is given. Limits:
// kKeysAtATime; kMostInFolder, beyond which "/shop/…/" are counted as "/shop/"; kMostPrefixes,
// beyond which keys are counted as others.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "server/replica/local_member.h"

namespace pintle::server::page {

// "/registry/pods/" of "/registry/pods/default/web", "jobs/" of "jobs/7", "bench" of "bench0001".
std::string_view SharedBeginning(std::string_view key);

class KeySizes {
 public:
  static constexpr int kKeysAtATime = 10000;  // about a millisecond
  static constexpr size_t kMostInFolder = 200;
  static constexpr size_t kMostPrefixes = 2000;

  struct Prefix {
    std::string text;   // empty: others
    int64_t keys = 0;   // that are not deleted
    int64_t bytes = 0;  // of all versions that can be read
  };
  using Sizes = std::vector<Prefix>;  // the largest first

  explicit KeySizes(replica::LocalMember& member);
  // The newest that is known; null: nothing yet, or nothing recent.
  std::shared_ptr<const Sizes> Read();

 private:
  struct Count;
  const std::shared_ptr<Count> count_;
};

}  // namespace pintle::server::page
