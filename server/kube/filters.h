// The way of a request from its first byte to its handler. Thread: the exchange's.
#pragma once

#include <memory>

#include "net/http/http.h"
#include "server/kube/handlers/call.h"

namespace pintle::server::kube {

// Responds exactly once, now or later.
void Receive(FaceContext& face, net::HttpRequest request,
             std::shared_ptr<net::HttpExchange> exchange, Origin origin);

}  // namespace pintle::server::kube
