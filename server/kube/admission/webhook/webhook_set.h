// WebhookSet: the mutating or the validating webhooks of the cluster, in step with the store.
//
// Static ones first, then in the order of their configurations' names, as upstream asks them.
// Owner: FaceContext. Threads: any. Without webhooks a question costs one load and an empty list.
#pragma once

#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "server/kube/admission/static_manifests.h"
#include "server/kube/admission/webhook/webhook.h"
#include "server/kube/storage/kept_objects.h"

namespace pintle::server::kube {

class WebhookSet {
 public:
  using List = std::vector<std::shared_ptr<const Webhook>>;
  using ListPtr = std::shared_ptr<const List>;

  // `store` outlives this.
  WebhookSet(Store& store, const char* plural);

  // Null: none can match the request. An error: a configuration that might match is unreadable.
  Result<ListPtr> For(const RequestInfo& info);
  ListPtr All();  // that can be read
  void SetStatic(const StaticManifests& manifests);

 private:
  Result<ListPtr> Current(const RequestInfo& info);
  void Merge();  // needs the mutex

  std::mutex mutex_;  // guards the rest
  KeptObjects<List> configurations_;
  ListPtr static_ = std::make_shared<const List>(), all_ = static_;
};

}  // namespace pintle::server::kube
