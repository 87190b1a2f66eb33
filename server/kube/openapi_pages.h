// OpenApiPages: /openapi/v2 and /openapi/v3. The documents are built and compressed on a worker.
// Threads: any. Limit: kMaxCompressedBytes are kept, of the documents that were last asked for.
#pragma once

#include <cstddef>
#include <list>
#include <memory>
#include <optional>
#include <string>

#include "base/mutex.h"
#include "base/shared_bytes.h"
#include "object/model/apidocs/document.h"
#include "server/kube/handlers/call.h"

namespace pintle::server::kube {

// The gzip forms of documents. One thread at a time.
class CompressedDocuments {
 public:
  explicit CompressedDocuments(size_t max_bytes) : max_bytes_(max_bytes) {}

  base::SharedBytes Of(const OpenApiDocuments::BodyPtr& body);
  void Clear() { entries_.clear(); }

 private:
  struct Entry {
    std::weak_ptr<const OpenApiDocuments::Body> body;
    base::SharedBytes gzip;
  };

  const size_t max_bytes_;
  std::list<Entry> entries_;  // the most recently used first
};

class OpenApiPages {
 public:
  static constexpr size_t kMaxCompressedBytes = size_t{32} << 20;

  explicit OpenApiPages(FaceContext& face) : face_(face) {}

  // True if there is such a document; the exchange then gets it, now or later.
  bool Handle(const CallPtr& call);
  // Forgets all documents once half of their custom resources are gone. Until then, the parts that
  // the next documents can reuse are worth more than the memory of the others.
  void DropOutdated(const Registry& current);

 private:
  struct Request;
  void Build(Request& request);
  static void Send(const std::shared_ptr<Request>& request);

  FaceContext& face_;
  base::Mutex mutex_;
  RegistryPtr registry_ ABSL_GUARDED_BY(mutex_);  // owns the resources of documents_
  std::optional<OpenApiDocuments> documents_ ABSL_GUARDED_BY(mutex_);
  CompressedDocuments compressed_ ABSL_GUARDED_BY(mutex_){kMaxCompressedBytes};
  size_t max_custom_count_ ABSL_GUARDED_BY(mutex_) = 0;  // that documents_ has had
};

}  // namespace pintle::server::kube
