// The bytes that this process has read from and written to its members' files, by which a long
// start is told from one that hangs. Any thread.
#pragma once

#include "base/counters.h"

namespace pintle::server::storage {

inline base::Counter& FileTraffic() {
  static base::Counter bytes;
  return bytes;
}

}  // namespace pintle::server::storage
