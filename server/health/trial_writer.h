// TrialWriter: commits a write that changes nothing, for a `pintle status` that the client port
// does not let in (docs/formats/peers.md). At most one is under way, however often it is asked.
//
// Any thread. It does not block, because the Raft loop calls it for the peer port.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "base/mutex.h"
#include "server/replica/local_member.h"

namespace pintle::server::health {

class TrialWriter : public std::enable_shared_from_this<TrialWriter> {
 public:
  // Begins a write unless one is under way. Returns JSON: the writes are numbered from 1, `begun`
  // is the last that began before this call, and `committed` the last that this member has applied.
  std::string Try(replica::LocalMember& member);

 private:
  base::Mutex mutex_;
  bool is_writing_ ABSL_GUARDED_BY(mutex_) = false;
  uint64_t begun_ ABSL_GUARDED_BY(mutex_) = 0;
  uint64_t committed_ ABSL_GUARDED_BY(mutex_) = 0;
};

}  // namespace pintle::server::health
