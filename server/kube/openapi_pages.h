// OpenApiPages: /openapi/v2 and /openapi/v3. The documents are built on a worker, and after a CRD
// has changed only its group's v3 document is built again. Threads: any.
#pragma once

#include <string>

#include "base/mutex.h"
#include "server/kube/handlers/call.h"

namespace pintle::server::kube {

class OpenApiPages {
 public:
  explicit OpenApiPages(FaceContext& face) : face_(face) {}

  // True if there is such a document; the exchange then gets it, now or later.
  bool Handle(const CallPtr& call);

 private:
  const OpenApiDocuments::Body& Build(const RegistryPtr& registry, const std::string& path,
                                      bool as_protobuf);

  FaceContext& face_;
  base::Mutex mutex_;
  RegistryPtr last_ ABSL_GUARDED_BY(mutex_);  // whose documents were last asked for
};

}  // namespace pintle::server::kube
