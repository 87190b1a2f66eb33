// The warning for a new object that nothing will act on.
//
// Owner: FaceContext. Threads: any.
#pragma once

#include <atomic>
#include <memory>
#include <string>

#include "net/http/http.h"
#include "object/model/kinds/resource.h"
#include "server/kube/meta/model.h"
#include "server/kube/storage/store_view.h"

namespace pintle::server::kube {

// Whether kube-controller-manager runs: it holds its Lease or, without leader election, watches
// this member.
class UpstreamControllers {
 public:
  // The watch counts while the result lives.
  std::shared_ptr<void> NoteWatch(const net::HttpRequest& request);
  bool AreRunning(const StoreView& view, absl::Time now) const;

 private:
  const std::shared_ptr<std::atomic<int>> watches_ = std::make_shared<std::atomic<int>>(0);
};

// Empty: no warning.
std::string UnreconciledWarning(const Resource& resource, const UpstreamControllers& upstream,
                                const StoreView& view, absl::Time now);

}  // namespace pintle::server::kube
