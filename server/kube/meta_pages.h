// MetaPages: what the façade answers outside of resources: discovery, version, OpenAPI.
// Threads: any; the documents are made once.
#pragma once

#include "server/kube/handlers/call.h"
#include "server/kube/openapi_pages.h"

namespace pintle::server::kube {

class MetaPages {
 public:
  explicit MetaPages(FaceContext& face) : face_(face) {}

  // True when the path is one of these pages; the exchange is then answered, now or later.
  bool Handle(const CallPtr& call);

 private:
  bool HandleDiscovery(const net::HttpRequest& request, const Reply& reply);
  bool HandleIssuer(const net::HttpRequest& request, const Reply& reply);  // authentication/

  FaceContext& face_;
  OpenApiPages openapi_{face_};
};

}  // namespace pintle::server::kube
