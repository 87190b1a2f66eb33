// HelmRecord: the Secret or ConfigMap in which Helm keeps one revision of a release. Helm takes the
// newest record for the state of the cluster, so objects must not change without it. A plain value.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "server/undo/history/object_keys.h"

namespace pintle::server::undo {

struct HelmRecord {
  // nullopt: the object has no record's name.
  static std::optional<HelmRecord> Of(const ObjectKey& object);

  // For a shell. Revision 0 is the time before the release was installed.
  std::string CommandToReturnTo(int64_t earlier_revision) const;

  std::string name_space;
  std::string release;
  int64_t revision = 0;
};

}  // namespace pintle::server::undo
