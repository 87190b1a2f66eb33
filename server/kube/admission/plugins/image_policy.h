// ImagePolicy: the ImagePolicyWebhook plugin, which asks a webhook about a pod's images. Threads:
// any.
#pragma once

#include <functional>
#include <utility>

#include "server/kube/admission/admission_config.h"
#include "server/kube/admission/admission_request.h"
#include "server/kube/webhook/review_webhook.h"

namespace pintle::server::kube {

class ImagePolicy {
 public:
  ImagePolicy(const ImagePolicyConfig& config, std::function<absl::Time()> now)
      : webhook_(std::make_shared<ReviewWebhook>(config.webhook, "imagepolicy.k8s.io",
                                                 "ImageReview", "allowed", std::move(now))),
        allows_on_failure_(config.allows_on_failure) {}

  // `done` keeps `request` alive, and runs on the executor's thread.
  void Review(AdmissionRequest& request, net::Executor& executor,
              absl::AnyInvocable<void(Result<Done>)> done);

 private:
  const std::shared_ptr<ReviewWebhook> webhook_;
  const bool allows_on_failure_;
};

}  // namespace pintle::server::kube
