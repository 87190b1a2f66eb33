// Webhook configurations and policies from files (staticManifestsDir). They apply from the first
// request on, before those of the API, and also to writes of those. For startup and reloads.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "object/model/document/json.h"
#include "server/kube/meta/model.h"

namespace pintle::server::kube {

// Their names must end with it, and those of the API's must not.
inline constexpr std::string_view kStaticSuffix = ".static.k8s.io";

// The kind that an admission plugin reads from manifests; empty: it reads none.
std::string_view StaticKindOf(std::string_view plugin);

struct StaticManifests {
  // Any invalid document is an error.
  static absl::StatusOr<StaticManifests> Read(std::string_view plugin,
                                              const std::string& directory);

  std::vector<Json> objects, bindings;  // valid, with their defaults, and sorted by name
};

}  // namespace pintle::server::kube
