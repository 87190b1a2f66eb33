// PolicySet: the mutating or the validating policies that are bound, in step with the store.
//
// Static ones first, then in the order of their bindings' names. Owner: FaceContext. Threads: any.
// Without policies a question costs two loads and an empty list.
#pragma once

#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "server/kube/admission/policy/policy.h"
#include "server/kube/admission/static_manifests.h"
#include "server/kube/storage/kept_objects.h"

namespace pintle::server::kube {

struct BoundPolicy {
  std::shared_ptr<const AdmissionPolicy> policy;
  std::shared_ptr<const PolicyBinding> binding;
};

class PolicySet {
 public:
  using List = std::vector<BoundPolicy>;
  using ListPtr = std::shared_ptr<const List>;

  // `store` outlives this.
  PolicySet(Store& store, const char* policies, const char* bindings);

  // Null: none can match the request. An error: a policy or binding that might is unreadable.
  Result<ListPtr> For(const RequestInfo& info);
  void SetStatic(const StaticManifests& manifests);

 private:
  Result<ListPtr> Current(const RequestInfo& info);
  void Bind();  // needs the mutex

  std::mutex mutex_;  // guards the rest
  KeptObjects<std::shared_ptr<const AdmissionPolicy>> policies_;
  KeptObjects<std::shared_ptr<const PolicyBinding>> bindings_;
  ListPtr static_ = std::make_shared<const List>(), bound_ = static_;
};

}  // namespace pintle::server::kube
