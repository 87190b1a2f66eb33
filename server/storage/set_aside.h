// Entries of a data or WAL directory that are not the member's, and do not keep it from starting.
#pragma once

#include <string_view>

namespace pintle::server::storage {

// Commands move previous data into a subdirectory whose name starts with this.
inline constexpr char kSetAsidePrefix[] = "set-aside-";

inline bool IsIgnoredEntry(std::string_view name) {
  return name == "lost+found" || name.starts_with(kSetAsidePrefix);
}

}  // namespace pintle::server::storage
