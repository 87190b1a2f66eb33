// The status of CustomResourceDefinitions: whether their names are free, and since when they are
// served. Settled in the very write that makes or changes one, so that who created it may use it at
// once. Pure; any thread.
#pragma once

#include "absl/time/time.h"
#include "server/kube/request/registry.h"

namespace pintle::server::kube {

inline constexpr std::string_view kDefinitionCleanup = "customresourcecleanup.apiextensions.k8s.io";

inline bool IsDefinitionKind(const Resource& resource) {
  return resource.plural == "customresourcedefinitions" && resource.group == "apiextensions.k8s.io";
}

// Sets acceptedNames and conditions, given the kinds that are served. Upstream's controllers do
// that after the write, so a dry run leaves it out.
void SettleDefinitionStatus(const Registry& registry, Json& definition, absl::Time now);

// Adds the finalizer that keeps it until its objects are gone (definition_cleanup.h).
void BeginDefinitionDeletion(Json& definition, absl::Time now);

}  // namespace pintle::server::kube
