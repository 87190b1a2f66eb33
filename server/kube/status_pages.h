// /statusz and /flagz: the release, the uptime and the API's flags, as text or as objects.
#pragma once

#include "net/http/http.h"
#include "server/kube/handlers/call.h"

namespace pintle::server::kube {

// False: the request is for another page.
bool HandleStatusPage(const FaceContext& face, const net::HttpRequest& request, const Reply& reply);

}  // namespace pintle::server::kube
