#include "server/kube/admission/plugins/image_policy.h"

#include <string>

#include "object/model/document/path.h"
#include "object/text.h"
#include "server/kube/admission/steps.h"

namespace pintle::server::kube {
namespace {

// Null: the request sets no images.
Json ImageReviewSpec(const AdmissionRequest& request) {
  const RequestInfo& info = request.context.info;
  const bool is_ephemeral = info.handler() == SubresourceHandler::kEphemeralContainers;
  if (!info.resource->group.empty() || info.resource->plural != "pods" ||
      request.operation == Operation::kDelete || (info.subresource != nullptr && !is_ephemeral))
    return nullptr;
  Json spec = {{"namespace", info.name_space}};
  for (const std::string_view list : {"initContainers", "containers", "ephemeralContainers"}) {
    if (is_ephemeral != (list == "ephemeralContainers")) continue;
    for (const Json& container : At(request.object, {"spec", list}))
      spec["containers"].push_back({{"image", StringAt(container, {"image"})}});
  }
  for (const auto& [key, value] : At(request.object, {"metadata", "annotations"}).items()) {
    if (Contains(key, ".image-policy.k8s.io/")) spec["annotations"][key] = value;
  }
  return spec;
}

}  // namespace

void ImagePolicy::Review(AdmissionRequest& request, net::Executor& executor,
                         absl::AnyInvocable<void(Result<Done>)> done) {
  const Json spec = ImageReviewSpec(request);
  if (spec.is_null()) return done(Done{});
  const UserPtr& user = request.context.info.user;
  webhook_->Ask(
      spec, user == nullptr ? "" : user->name, executor,
      [this, &request, done = std::move(done)](const absl::StatusOr<Json>& status) mutable {
        const auto note = [notes = request.context.audit_notes](std::string_view key,
                                                                std::string value) {
          if (notes != nullptr)
            (*notes)[StrCat("imagepolicywebhook.image-policy.k8s.io/", key)] = std::move(value);
        };
        if (IsOverload(status.status())) return done(Overloaded());
        if (!status.ok() && allows_on_failure_) {
          note("failed-open", "true");
          return done(Done{});
        }
        if (!status.ok())
          return done(
              RefusedByAdmission(request, request.object, std::string(status.status().message())));
        for (const auto& [key, value] : At(*status, {"auditAnnotations"}).items())
          note(key, StringAt(value, {}));
        if (At(*status, {"allowed"}) == true) return done(Done{});
        const std::string reason = StringAt(*status, {"reason"});
        done(RefusedByAdmission(
            request, request.object,
            reason.empty() ? "one or more images rejected by webhook backend"
                           : "image policy webhook backend denied one or more images: " + reason));
      });
}

}  // namespace pintle::server::kube
