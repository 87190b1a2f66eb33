// What else a data directory may hold. Installers keep configuration files, logs and certificates
// there, which Pintle leaves alone. But a member's data in the wrong place shows that --data-dir is
// wrong, and a new member must not hide that (docs/decisions/0039-founding.md).
//
// Only reads; any thread. Limits: kMaxForeignEntries, and kMaxForeignDepth levels of directories.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "server/storage/file_system.h"

namespace pintle::server::storage {

inline constexpr size_t kMaxForeignEntries = 1000;
inline constexpr int kMaxForeignDepth = 4;

// Whether Pintle or etcd keeps data in that entry of a data or WAL directory, or marks it with it.
bool IsReservedEntry(FileSystem& files, const std::string& directory, const std::string& name);

// Whether that entry is a broken link to a migrated member's data, whose disk may not be mounted.
bool IsLinkToMissingData(FileSystem& files, const std::string& directory, const std::string& name);

// FAILED_PRECONDITION, which names a path: one of these entries of `directory` is reserved, holds
// what looks like a member's data, or cannot be examined.
absl::Status CheckAreForeign(FileSystem& files, const std::string& directory,
                             const std::vector<std::string>& names);

}  // namespace pintle::server::storage
