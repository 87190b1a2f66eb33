// Entries of a data or WAL directory that are not the member's, and do not keep it from starting.
#pragma once

#include <string>
#include <string_view>

#include "absl/strings/str_cat.h"
#include "server/storage/file_system.h"

namespace pintle::server::storage {

// Commands move previous data into a subdirectory whose name starts with this.
inline constexpr char kSetAsidePrefix[] = "set-aside-";

// `pintle member run` of releases 1.1.0 and 1.2.0 leaves the empty file format-3.
inline bool IsIgnoredEntry(std::string_view name) {
  return name == "lost+found" || name == "format-3" || name.starts_with(kSetAsidePrefix);
}

// `stem`, or `stem`-2, `stem`-3, …
inline std::string UnusedPath(FileSystem& files, const std::string& stem) {
  std::string path = stem;
  for (int number = 2; files.Exists(path); ++number) path = absl::StrCat(stem, "-", number);
  return path;
}

}  // namespace pintle::server::storage
