// How `pintle snapshot save` makes a backup count only once its file is stored. Other clients'
// backups count once they are sent.
#pragma once

#include <string_view>

namespace pintle::server::etcd {

// A SnapshotRequest with field 1000 set to 1, which etcd and earlier releases ignore.
inline constexpr std::string_view kSnapshotWithReceipt = "\xc0\x3e\x01";
// Takes a google.protobuf.Int64Value, the backup's Unix time, and returns an empty message.
inline constexpr char kBackupReceiptMethod[] = "/pintle.Backup/Stored";

}  // namespace pintle::server::etcd
