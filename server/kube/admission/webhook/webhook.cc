#include "server/kube/admission/webhook/webhook.h"

#include <utility>

#include "absl/strings/escaping.h"
#include "object/model/document/path.h"
#include "object/model/kinds/apiserver/webhook_client.h"

namespace pintle::server::kube {

std::vector<Webhook> WebhooksOf(const Json& configuration) {
  std::vector<Webhook> hooks;
  AdmissionCompiler compiler(nullptr, /*is_stored=*/true);
  for (const Json& each : At(configuration, {"webhooks"})) {
    Webhook hook;
    hook.name = StringAt(each, {"name"});
    hook.configuration = StringAt(configuration, {"metadata", "name"});
    hook.callee = Callee::Of(At(each, {"clientConfig"}));
    hook.timeout = absl::Seconds(IntAt(each, {"timeoutSeconds"}, 10));
    hook.callee.is_optional = StringAt(each, {"failurePolicy"}) == "Ignore";
    hook.again = StringAt(each, {"reinvocationPolicy"}) == "IfNeeded";
    hook.matcher = WriteMatcher::OfWebhook(each);
    hook.review_version = PreferredReviewVersion(At(each, {"admissionReviewVersions"}));
    for (const Json& condition : At(each, {"matchConditions"}))
      hook.conditions.push_back(
          compiler.Compile(StringAt(condition, {"expression"}), ExpressionUse::kCondition));
    hooks.push_back(std::move(hook));
  }
  return hooks;
}

}  // namespace pintle::server::kube
