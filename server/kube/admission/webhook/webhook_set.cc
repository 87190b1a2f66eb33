#include "server/kube/admission/webhook/webhook_set.h"

#include <algorithm>
#include <utility>

namespace pintle::server::kube {

WebhookSet::OneKind::OneKind(Store& store, const char* plural)
    : configurations_(store, kAdmissionGroup, plural, WebhooksOf) {}

Result<WebhookSet::ListPtr> WebhookSet::OneKind::Current() {
  const std::lock_guard lock(mutex_);
  if (configurations_.CatchUp()) {
    List all;
    for (const auto& configuration : configurations_.all())
      all.insert(all.end(), configuration.second.begin(), configuration.second.end());
    all_ = std::make_shared<const List>(std::move(all));
  }
  KUBE_RETURN_IF_ERROR(configurations_.CheckComplete());
  return all_;
}

Result<WebhookSet::ListPtr> WebhookSet::OneKind::For(const RequestInfo& info) {
  // Nobody can lock the cluster by a webhook that refuses its own removal.
  if (info.resource->group == kAdmissionGroup) return ListPtr();
  KUBE_ASSIGN_OR_RETURN(ListPtr hooks, Current());
  const auto may_match = [&](const Webhook& hook) { return hook.matcher.MayMatch(info); };
  return std::ranges::any_of(*hooks, may_match) ? std::move(hooks) : nullptr;
}

WebhookSet::WebhookSet(Store& store)
    : mutating_(store, "mutatingwebhookconfigurations"),
      validating_(store, "validatingwebhookconfigurations") {}

}  // namespace pintle::server::kube
