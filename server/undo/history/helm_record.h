// HelmRecord: the Secret or ConfigMap in which Helm keeps one revision of a release. Helm takes the
// newest record for the state of the cluster, so objects must not change without it. A plain value.
#pragma once

#include <cstdint>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>

#include "server/undo/history/object_keys.h"

namespace pintle::server::undo {

// Annotations of the objects that a release has deployed.
inline constexpr char kHelmReleaseName[] = "meta.helm.sh/release-name";
inline constexpr char kHelmReleaseNamespace[] = "meta.helm.sh/release-namespace";

struct HelmRecord {
  // nullopt: the object has no record's name.
  static std::optional<HelmRecord> Of(const ObjectKey& object);

  // "NAMESPACE/NAME", as ReleaseOfObject has it.
  std::string QualifiedRelease() const { return name_space + "/" + release; }

  std::string name_space;
  std::string release;
  int64_t revision = 0;
};

// "NAMESPACE/NAME" of the release that has deployed the object. Empty: none.
std::string ReleaseOfObject(const nlohmann::json& object);

}  // namespace pintle::server::undo
