#include "server/kube/admission/webhook/webhook.h"

#include <algorithm>
#include <utility>

#include "absl/strings/escaping.h"
#include "server/kube/resources/row_parts.h"

namespace pintle::server::kube {

Callee Callee::Of(const Json& client) {
  Callee callee;
  callee.url = StringAt(client, {"url"});
  callee.service_namespace = StringAt(client, {"service", "namespace"});
  callee.service_name = StringAt(client, {"service", "name"});
  callee.service_path = StringAt(client, {"service", "path"});
  callee.service_port = IntAt(client, {"service", "port"}, 443);
  callee.takes_any_certificate = At(client, {"insecureSkipTLSVerify"}) == true;
  absl::Base64Unescape(StringAt(client, {"caBundle"}), &callee.authorities);
  return callee;
}

bool Webhook::MeetsConditions(const HookedWrite& write, const Json& request) const {
  constexpr int64_t kSteps = 100'000;
  return std::all_of(conditions.begin(), conditions.end(), [&](const auto& condition) {
    int64_t budget = kSteps;
    const absl::StatusOr<Json> holds = condition->EvaluateWith(
        {{"object", &write.object}, {"oldObject", &write.old_object}, {"request", &request}},
        budget);
    return !holds.ok() || *holds != false;
  });
}

std::vector<Webhook> WebhooksOf(const Json& configuration) {
  std::vector<Webhook> hooks;
  for (const Json& each : At(configuration, {"webhooks"})) {
    Webhook hook;
    hook.name = StringAt(each, {"name"});
    hook.callee = Callee::Of(At(each, {"clientConfig"}));
    hook.timeout = absl::Seconds(IntAt(each, {"timeoutSeconds"}, 10));
    hook.is_required = StringAt(each, {"failurePolicy"}) != "Ignore";
    hook.again = StringAt(each, {"reinvocationPolicy"}) == "IfNeeded";
    hook.matcher = WriteMatcher::OfWebhook(each);
    for (const Json& condition : At(each, {"matchConditions"})) {
      auto parsed = CelExpression::Parse(StringAt(condition, {"expression"}),
                                         {"object", "oldObject", "request"});
      if (parsed.ok()) hook.conditions.push_back(*std::move(parsed));
    }
    hooks.push_back(std::move(hook));
  }
  return hooks;
}

}  // namespace pintle::server::kube
