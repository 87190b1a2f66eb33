// Checks a LevelDB MANIFEST before LevelDB reads it. LevelDB skips zeros, and its checksums do not
// cover a record's position, so a lost or misplaced edit would silently drop tables. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

namespace pintle::server::conversion {

struct IntactManifest {
  size_t bytes = 0;  // up to the end of the last complete edit
  uint64_t log = 0;  // the number of the log that belongs to the tables; 0: none
};

// nullopt: it is corrupt. Each edit is synced before the next is written, so a crash can tear only
// the last one, which is left out.
std::optional<IntactManifest> CheckManifest(std::string_view bytes);

}  // namespace pintle::server::conversion
