#include "server/kube/admission/webhook/webhook_set.h"

#include <algorithm>
#include <utility>

namespace pintle::server::kube {
namespace {

constexpr char kHookGroup[] = "admissionregistration.k8s.io";

}  // namespace

WebhookSet::OneKind::OneKind(replica::LocalMember& member, const char* plural)
    : configurations_(member, kHookGroup, plural, WebhooksOf) {}

WebhookSet::ListPtr WebhookSet::OneKind::Current() {
  const std::lock_guard lock(mutex_);
  if (!configurations_.CatchUp()) return all_;
  List all;
  for (const auto& configuration : configurations_.all())
    all.insert(all.end(), configuration.second.begin(), configuration.second.end());
  all_ = std::make_shared<const List>(std::move(all));
  return all_;
}

WebhookSet::WebhookSet(replica::LocalMember& member)
    : mutating_(member, "mutatingwebhookconfigurations"),
      validating_(member, "validatingwebhookconfigurations") {}

bool WebhookSet::MayWant(const Resource& resource, std::string_view subresource) {
  // Nobody can lock the cluster by a webhook that refuses its own removal.
  if (resource.group == kHookGroup) return false;
  for (const ListPtr& list : {mutating(), validating()}) {
    if (std::any_of(list->begin(), list->end(), [&](const Webhook& hook) {
          return hook.matcher.MayWant(resource, subresource);
        }))
      return true;
  }
  return false;
}

}  // namespace pintle::server::kube
