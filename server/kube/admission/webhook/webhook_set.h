// WebhookSet: the webhooks of the cluster, in step with the store.
//
// In the order of their configurations' names, as upstream asks them. Owner: FaceContext. Threads:
// any. Without webhooks a question costs one load and an empty list.
#pragma once

#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "server/kube/admission/webhook/webhook.h"
#include "server/kube/storage/kept_objects.h"

namespace pintle::server::kube {

class WebhookSet {
 public:
  using List = std::vector<Webhook>;
  using ListPtr = std::shared_ptr<const List>;

  // `store` outlives this.
  explicit WebhookSet(Store& store);

  // Null: none can match the request. An error: a configuration that might match is unreadable.
  Result<ListPtr> Mutating(const RequestInfo& info) { return mutating_.For(info); }
  Result<ListPtr> Validating(const RequestInfo& info) { return validating_.For(info); }

 private:
  class OneKind {
   public:
    OneKind(Store& store, const char* plural);
    Result<ListPtr> For(const RequestInfo& info);

   private:
    Result<ListPtr> Current();

    std::mutex mutex_;  // guards the rest
    KeptObjects<List> configurations_;
    ListPtr all_ = std::make_shared<const List>();
  };

  OneKind mutating_;
  OneKind validating_;
};

}  // namespace pintle::server::kube
