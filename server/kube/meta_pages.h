// MetaPages: what the façade answers outside of resources: discovery, version, OpenAPI.
// Threads: any; the long documents are made once for each set of resources.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "base/mutex.h"
#include "server/kube/handlers/call.h"
#include "server/kube/openapi_pages.h"

namespace pintle::server::kube {

class MetaPages {
 public:
  explicit MetaPages(FaceContext& face) : face_(face) {}

  // True when the path is one of these pages; the exchange is then answered, now or later.
  bool Handle(const CallPtr& call);
  // The cached documents would keep deleted CRDs until somebody asks for them again.
  // It waits for an OpenAPI document that is being built.
  void DropOutdated();

 private:
  struct Document {
    std::string json, etag;
  };
  // What discovery is made from.
  struct Sources {
    RegistryPtr registry;
    std::vector<ApiGroupVersion> api_services;
    bool operator==(const Sources&) const = default;
  };
  // The documents that list every group.
  struct Documents {
    Sources sources;
    std::map<std::string, std::shared_ptr<const Document>> by_name;
  };

  // `make` runs without the lock.
  std::shared_ptr<const Document> Cached(const Sources& sources, const std::string& name,
                                         absl::FunctionRef<Json()> make);
  bool HandleDiscovery(const net::HttpRequest& request, const Reply& reply);
  bool HandleIssuer(const CallPtr& call);  // issuer_pages.cc

  FaceContext& face_;
  base::Mutex mutex_;
  Documents documents_ ABSL_GUARDED_BY(mutex_);
  OpenApiPages openapi_{face_};
};

}  // namespace pintle::server::kube
