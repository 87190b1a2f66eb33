// A request whose body is too large gets its 413 from net, and never reaches the API. For the audit
// log and the metrics, its head goes through the filters afterwards.
#pragma once

#include <memory>

#include "server/kube/handlers/filters/filter.h"

namespace pintle::server::kube {

// Stands in for its connection, and sends nothing. Null: there is no memory for `head`.
std::shared_ptr<net::HttpExchange> DetachedExchange(FaceContext& face, net::Executor& executor,
                                                    const net::HttpRequest& head);
// Whatever the filters find, the log gets the response that the client got.
std::shared_ptr<net::HttpExchange> RespondingTooLarge(std::shared_ptr<net::HttpExchange> exchange);
void RejectLargeBody(const PassPtr& pass);

}  // namespace pintle::server::kube
