// Entries of a data or WAL directory that are not the member's, and do not keep it from starting.
#pragma once

#include <string_view>

namespace pintle::server::storage {

// Commands move previous data into a subdirectory whose name starts with this.
inline constexpr char kSetAsidePrefix[] = "set-aside-";

// Release 1.0.0 of `pintle member run` takes a format that it cannot read for lost data, and
// replaces the member, unless it finds a file that it does not know.
inline constexpr char kFormatGuard[] = "format-3";

inline bool IsIgnoredEntry(std::string_view name) {
  return name == "lost+found" || name == kFormatGuard || name.starts_with(kSetAsidePrefix);
}

}  // namespace pintle::server::storage
