// WebhookSet: the webhooks of the cluster, in step with the store.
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
  using List = std::vector<Webhook>;
  using ListPtr = std::shared_ptr<const List>;

  // `store` outlives this.
  explicit WebhookSet(Store& store);

  // Null: none can match the request. An error: a configuration that might match is unreadable.
  Result<ListPtr> Mutating(const RequestInfo& info) { return mutating_.For(info); }
  Result<ListPtr> Validating(const RequestInfo& info) { return validating_.For(info); }

  void SetStatic(bool mutating, const StaticManifests& manifests) {
    (mutating ? mutating_ : validating_).SetStatic(manifests);
  }

 private:
  class OneKind {
   public:
    OneKind(Store& store, const char* plural);
    Result<ListPtr> For(const RequestInfo& info);
    void SetStatic(const StaticManifests& manifests);

   private:
    Result<ListPtr> Current(const RequestInfo& info);
    void Merge();  // needs the mutex

    std::mutex mutex_;  // guards the rest
    KeptObjects<List> configurations_;
    ListPtr static_ = std::make_shared<const List>(), all_ = static_;
  };

  OneKind mutating_;
  OneKind validating_;
};

}  // namespace pintle::server::kube
