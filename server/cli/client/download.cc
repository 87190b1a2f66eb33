#include "server/cli/client/download.h"

#include <memory>
#include <span>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "proto/etcd/rpc.pb.h"
#include "server/convert/backup/backup_file.h"
#include "server/convert/backup/sha256.h"
#include "server/etcd/cluster/backup_receipt.h"
#include "server/storage/file_system.h"

namespace pintle::server::cli {

absl::Status ReceiveSnapshot(Client& client, const backup::Progress& progress,
                             SnapshotWriter write) {
  // The member reads its whole store once before it sends the first byte.
  constexpr absl::Duration kPatience = absl::Minutes(10);
  backup::Sha256 hash;
  std::string stored_hash;
  uint64_t written = 0;
  const auto take = [&](const std::string& message) {
    etcdserverpb::SnapshotResponse response;
    if (!response.ParseFromString(message))
      return absl::DataLossError("the member sent an invalid SnapshotResponse");
    const std::string_view piece = response.blob();
    // The hash comes last, alone, when nothing remains.
    if (response.remaining_bytes() == 0 && piece.size() == backup::Sha256::kBytes) {
      stored_hash = piece;
    } else {
      hash.Add(piece);
    }
    PINTLE_RETURN_IF_ERROR(write(written, piece));
    written += piece.size();
    progress("saving", written, written + response.remaining_bytes());
    return absl::OkStatus();
  };
  PINTLE_RETURN_IF_ERROR(client.Receive("Maintenance/Snapshot",
                                        std::string(etcd::kSnapshotWithReceipt), kPatience, take));
  if (stored_hash == hash.Finish()) return absl::OkStatus();
  return absl::DataLossError(
      absl::StrCat("the received snapshot (", written,
                   " bytes) has a wrong or missing SHA-256 checksum: try again"));
}

absl::Status WriteSnapshotFile(const std::string& path,
                               absl::FunctionRef<absl::Status(SnapshotWriter)> produce) {
  // The disk is often a member's, whose log would wait while the kernel writes gigabytes at once.
  constexpr uint64_t kMaxDirtyBytes = uint64_t{256} << 10;
  uint64_t written_out = 0;
  return backup::WriteWholeFile(*storage::MakePosixFileSystem(), path, [&](storage::File& file) {
    return produce([&](uint64_t offset, std::string_view piece) {
      PINTLE_RETURN_IF_ERROR(file.WriteAt(offset, std::span(&piece, 1)));
      if (offset + piece.size() - written_out < kMaxDirtyBytes) return absl::OkStatus();
      const uint64_t from = std::exchange(written_out, offset + piece.size());
      return file.WriteOut(from, written_out - from);
    });
  });
}

absl::Status DownloadSnapshot(Client& client, const std::string& path,
                              const backup::Progress& progress) {
  return WriteSnapshotFile(
      path, [&](SnapshotWriter write) { return ReceiveSnapshot(client, progress, write); });
}

}  // namespace pintle::server::cli
