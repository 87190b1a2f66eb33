// The contents of stores and directories, for comparison.
#pragma once

#include <map>
#include <string>

#include "absl/status/statusor.h"
#include "base/status_macros.h"
#include "kv/backend.h"
#include "server/convert/conversion/leveldb_store.h"
#include "server/storage/overlay_file_system.h"

namespace pintle::server::conversion {

using Entries = std::map<std::string, std::string>;

inline absl::StatusOr<Entries> EntriesOf(const kv::BackendReader& store) {
  Entries entries;
  PINTLE_RETURN_IF_ERROR(store.Scan("", "\xff", [&](std::string_view key, std::string_view value) {
    return entries.emplace(key, value).second;
  }));
  return entries;
}

inline absl::StatusOr<Entries> EntriesIn(storage::FileSystem& files, const std::string& folder) {
  storage::OverlayFileSystem overlay(files);
  PINTLE_ASSIGN_OR_RETURN(const auto store, OpenAnyStore(overlay, folder));
  return EntriesOf(*store);
}

// By path, of all files below `folder`.
inline Entries FilesIn(storage::FileSystem& files, const std::string& folder) {
  Entries found;
  for (const std::string& name : files.List(folder).value_or(std::vector<std::string>())) {
    const std::string path = folder + "/" += name;
    if (const auto bytes = files.ReadWhole(path); bytes.ok()) {
      found[path] = *bytes;
    } else {
      found.merge(FilesIn(files, path));
    }
  }
  return found;
}

}  // namespace pintle::server::conversion
