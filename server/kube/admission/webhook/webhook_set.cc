#include "server/kube/admission/webhook/webhook_set.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace pintle::server::kube {
namespace {

// Shared, so that a change of one configuration does not copy the rules of all others.
WebhookSet::List SharedWebhooksOf(const Json& configuration) {
  WebhookSet::List hooks;
  for (Webhook& hook : WebhooksOf(configuration))
    hooks.push_back(std::make_shared<const Webhook>(std::move(hook)));
  return hooks;
}

}  // namespace

WebhookSet::WebhookSet(Store& store, const char* plural)
    : configurations_(store, kAdmissionGroup, plural, SharedWebhooksOf) {}

void WebhookSet::SetStatic(const StaticManifests& manifests) {
  List hooks;
  for (const Json& configuration : manifests.objects)
    std::ranges::move(SharedWebhooksOf(configuration), std::back_inserter(hooks));
  const std::lock_guard lock(mutex_);
  static_ = std::make_shared<const List>(std::move(hooks));
  Merge();
}

void WebhookSet::Merge() {
  List all = *static_;
  for (const auto& configuration : configurations_.all())
    all.insert(all.end(), configuration.second.begin(), configuration.second.end());
  all_ = std::make_shared<const List>(std::move(all));
}

WebhookSet::ListPtr WebhookSet::All() {
  const std::lock_guard lock(mutex_);
  if (configurations_.CatchUp()) Merge();
  return all_;
}

Result<WebhookSet::ListPtr> WebhookSet::Current(const RequestInfo& info) {
  const std::lock_guard lock(mutex_);
  // Nobody can lock the cluster by a webhook that refuses its own removal.
  if (info.resource->group == kAdmissionGroup) return static_;
  if (configurations_.CatchUp()) Merge();
  KUBE_RETURN_IF_ERROR(configurations_.CheckComplete());
  return all_;
}

Result<WebhookSet::ListPtr> WebhookSet::For(const RequestInfo& info) {
  KUBE_ASSIGN_OR_RETURN(ListPtr hooks, Current(info));
  const auto may_match = [&](const auto& hook) { return hook->matcher.MayMatch(info); };
  return std::ranges::any_of(*hooks, may_match) ? std::move(hooks) : nullptr;
}

}  // namespace pintle::server::kube
