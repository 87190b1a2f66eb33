// The files of a live migration (docs/formats/data-dir.md), and the stage that they show.
//
// Renaming etcd's database is the commit point. Before it, etcd's files are the member's and
// Pintle's are a disposable copy; after it, it is the other way round.
#pragma once

#include <optional>
#include <string>

#include "absl/status/status.h"
#include "server/convert/takeover/etcd_rules.h"
#include "server/convert/takeover/layout.h"
#include "server/storage/file_system.h"

namespace pintle::server::takeover {

// Relative to the data directory.
inline constexpr char kDirectory[] = "/pintle.migration";
inline constexpr char kLockFile[] = "/pintle.migration/lock";  // held by the standby
inline constexpr char kSnapshotFile[] = "/pintle.migration/snapshot.db";
inline constexpr char kServiceFile[] = "/pintle.migration/service";
inline constexpr char kVersionFile[] = "/pintle.migration/version";  // etcd's
inline constexpr char kLeasesFile[] = "/pintle.migration/leases";    // the standby's IDs, by line
inline constexpr char kAuthFile[] = "/pintle.migration/auth";        // its AuthListing
inline constexpr char kErrorFile[] = "/pintle.migration/error";      // why the last standby exited
// It exists if the command has accepted the loss of the v2 keys.
inline constexpr char kDropsV2File[] = "/pintle.migration/drops-v2";
// `pintle migrate check` has all of these, and Pintle's copy, in here.
inline constexpr char kScratchDirectory[] = "/pintle.check";
// Relative to Pintle's own directory: it is only a copy.
inline constexpr char kCopyMarker[] = "/copy";

// Pintle's files are the member's.
bool IsMigrated(storage::FileSystem& files, const std::string& data_dir);
// etcd cannot start again.
bool IsFenced(storage::FileSystem& files, const std::string& data_dir);

// nullopt: no migration has noted it.
std::optional<EtcdVersion> NotedVersion(storage::FileSystem& files, const std::string& data_dir);

// etcd is dead, and the copy has all of its log.
absl::Status Commit(storage::FileSystem& files, const Place& etcd);
// After a restart or an abort: deletes a copy, or completes an interrupted Commit.
absl::Status Recover(storage::FileSystem& files, const Place& etcd);

}  // namespace pintle::server::takeover
