// KeySizes: which keys take the room, and which are written most. Counted from the key index, in
// slices on a thread that no request waits for, and only while somebody wants to know.
//
// Owner: Overview. Threads: any. The member outlives the work that it is given.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "server/activity/key_tally.h"
#include "server/replica/local_member.h"

namespace pintle::server::webui {

class KeySizes {
 public:
  static constexpr int kKeysAtATime = 10000;  // about a millisecond
  static constexpr absl::Duration kWritesWindow = absl::Seconds(30);

  struct Sizes : activity::KeyTally::Result {
    absl::Time time{};        // monotonic
    absl::Duration window{};  // of the writes
    bool is_window_estimated = false;
  };

  // `key_roots`: as KeyTally takes them. It is called in Read.
  KeySizes(replica::LocalMember& member, std::function<std::vector<std::string>()> key_roots);

  // Every few seconds: the revisions say which writes are recent.
  void NoteRevision();
  // The newest that is known; null: nothing yet, or nothing recent. Starts a count if one is due.
  std::shared_ptr<const Sizes> Read();
  bool is_counting() const;

 private:
  struct Count;
  const std::shared_ptr<Count> count_;
  const std::function<std::vector<std::string>()> key_roots_;
};

}  // namespace pintle::server::webui
