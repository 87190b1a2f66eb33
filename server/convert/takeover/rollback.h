// RollBack: turns the data directory of a stopped member into that of an etcd member with the same
// data (export_member.h). The previous files are moved aside; nothing is deleted.
//
// Renaming rollback.unfinished/ to rollback.ready/ is the commit point. After a crash before it
// Pintle starts as usual; after a crash past it RollBack must be run again, and until then Pintle
// does not start and etcd starts only on the complete result (docs/formats/data-dir.md).
//
// One thread. Errors are one line and say what to do.
#pragma once

#include <functional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "server/convert/takeover/layout.h"
#include "server/storage/file_system.h"

namespace pintle::server::takeover {

// Returns the directory that holds the previous files.
absl::StatusOr<std::string> RollBack(storage::FileSystem& files, const Place& given);

// Fails as RollBack would, and changes no data. `inspect` gets the path of the converted database.
absl::Status CheckRollBack(storage::FileSystem& files, const Place& given,
                           const std::function<void(const std::string&)>& inspect);

}  // namespace pintle::server::takeover
