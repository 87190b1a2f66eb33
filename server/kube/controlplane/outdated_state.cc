#include "server/kube/controlplane/outdated_state.h"

#include <string>
#include <string_view>

#include "absl/container/flat_hash_set.h"
#include "object/model/kinds/structural/custom_shape.h"
#include "object/text.h"
#include "server/kube/metrics/api_metrics.h"
#include "server/kube/selection/index_set.h"
#include "server/kube/storage/encryption/encryption.h"

namespace pintle::server::kube {
namespace {

void DropEncryptionSeries(const Encryption& encryption, const Registry& registry) {
  if (!registry.is_complete()) return;
  absl::flat_hash_set<std::string> names;
  // A built-in resource is counted by its stored group, which need not be served.
  for (const Resource& resource : AllResources()) names.insert(resource.qualified());
  for (const Resource* resource : registry.resources()) names.insert(resource->qualified());
  encryption.transformations().DropUnless(
      [&](const std::string& resource) { return names.contains(resource); });
}

}  // namespace

void DropOutdatedCaches(FaceContext& face) {
  face.indexes->DropOutdated([&face](const Resource& indexed) {
    const RegistryPtr registry = face.kinds.registry();
    const Resource* current = registry->Find(indexed.group, indexed.version, indexed.plural);
    if (current == nullptr) return !registry->is_complete();
    return current->crd != nullptr && current->crd->identity == indexed.crd->identity;
  });
  face.apis.DropOutdated();
}

void DropOutdatedSeries(FaceContext& face) {
  absl::flat_hash_set<std::string> webhooks, api_services;
  for (WebhookSet* set : {&face.mutating_webhooks, &face.validating_webhooks}) {
    const WebhookSet::ListPtr all = set->All();
    for (const auto& webhook : *all) webhooks.insert(webhook->name);
  }
  for (const auto& api : face.apis.All()) api_services.insert(api->name);
  const RegistryPtr registry = face.kinds.registry();
  const auto has_resource = [&](std::string_view group, std::string_view version,
                                std::string_view resource) {
    if (resource.empty()) return api_services.contains(StrCat(version, ".", group));
    return !registry->is_complete() || registry->Find(group, version, resource) != nullptr;
  };
  const auto has_webhook = [&](std::string_view name) {
    return webhooks.contains(std::string(name));
  };
  const auto has_api_service = [&](std::string_view name) {
    return api_services.contains(std::string(name));
  };
  face.metrics->DropOutdated({has_resource, has_webhook, has_api_service});
  face.flow.DropOutdatedSeries();
  if (face.options.encryption != nullptr) DropEncryptionSeries(*face.options.encryption, *registry);
}

}  // namespace pintle::server::kube
