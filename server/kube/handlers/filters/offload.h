// Heavy writes run on worker threads, so that health checks and Lease updates on the same I/O
// thread do not wait for them.
#pragma once

#include <memory>
#include <string>

#include "net/http/http.h"
#include "net/io/executor.h"
#include "server/kube/handlers/call.h"

namespace pintle::server::kube {

struct WriteCost {
  size_t text_bytes = 0;  // of its body or of the stored object, whichever is larger
  bool is_heavy = false;  // by that, or because a small body can expand
};
WriteCost CostOfWrite(const Call& call);  // nothing for a read

// An exchange whose executor is `worker`. Its response goes to `exchange`, on that one's thread. It
// cannot stream.
std::shared_ptr<net::HttpExchange> OffloadExchange(std::shared_ptr<net::HttpExchange> exchange,
                                                   net::Executor& worker, std::string description);

}  // namespace pintle::server::kube
