// Rehearsal: a standby on a thread of `pintle migrate check`, with its files in a scratch
// directory. It never takes etcd's place.
#pragma once

#include <atomic>
#include <thread>

#include "server/convert/takeover/standby.h"

namespace pintle::server::takeover {

class Rehearsal {
 public:
  // `options.target` must have the migration's directory; `options.wait` is ignored. Errors are
  // left in that directory, as any standby's.
  explicit Rehearsal(Standby::Options options);
  ~Rehearsal();

 private:
  std::atomic<bool> is_ending_ = false;
  std::thread thread_;
};

}  // namespace pintle::server::takeover
