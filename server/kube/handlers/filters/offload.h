// Heavy writes run on worker threads, so that health checks and Lease updates on the same I/O
// thread do not wait for them.
#pragma once

#include <memory>
#include <string>

#include "net/http/http.h"
#include "net/io/executor.h"
#include "server/kube/handlers/call.h"

namespace pintle::server::kube {

// By the size of its body and of the stored object, and by whether a small body can expand.
bool IsHeavyWrite(const Call& call);

// An exchange whose executor is `worker`. Its response goes to `exchange`, on that one's thread. It
// cannot stream.
std::shared_ptr<net::HttpExchange> OffloadExchange(std::shared_ptr<net::HttpExchange> exchange,
                                                   net::Executor& worker, std::string description);

}  // namespace pintle::server::kube
