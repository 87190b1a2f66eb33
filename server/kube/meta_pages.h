// MetaPages: what the façade answers outside of resources: discovery, version, OpenAPI.
// Threads: any; the documents are made once.
#pragma once

#include <string_view>

#include "server/kube/apidocs/document.h"
#include "server/kube/handlers/call.h"

namespace pintle::server::kube {

class MetaPages {
 public:
  explicit MetaPages(FaceContext& face) : face_(face) {}

  // True when the path is one of these pages; the exchange is then answered, now or later.
  bool Handle(const net::HttpRequest& request, const Reply& reply);

 private:
  bool HandleDiscovery(const net::HttpRequest& request, const Reply& reply);
  bool HandleOpenApi(const net::HttpRequest& request, const Reply& reply);
  bool HandleIssuer(const net::HttpRequest& request, const Reply& reply);  // authentication/
  void SendDocument(const net::HttpRequest& request, const Reply& reply,
                    std::string_view content_type, const OpenApiDocuments::Body& body);

  FaceContext& face_;
};

}  // namespace pintle::server::kube
