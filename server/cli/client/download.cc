#include "server/cli/client/download.h"

#include <memory>
#include <span>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "proto/etcd/rpc.pb.h"
#include "server/backup/backup_file.h"
#include "server/backup/sha256.h"
#include "server/etcd/cluster/backup_receipt.h"
#include "server/storage/file_system.h"

namespace pintle::server::cli {
namespace {

// The disk is often a member's, whose log would wait while the kernel writes gigabytes at once.
constexpr uint64_t kMaxDirtyBytes = uint64_t{256} << 10;

// Writes what comes, all but the hash at its end.
class SnapshotWriter {
 public:
  SnapshotWriter(storage::File& file, const backup::Progress& progress)
      : file_(file), progress_(progress) {}

  absl::Status Take(const std::string& message) {
    etcdserverpb::SnapshotResponse response;
    if (!response.ParseFromString(message))
      return absl::DataLossError("the member sent an invalid SnapshotResponse");
    const std::string_view piece = response.blob();
    // The hash comes last, alone, when nothing remains.
    if (response.remaining_bytes() == 0 && piece.size() == backup::Sha256::kBytes) {
      stored_hash_ = piece;
    } else {
      hash_.Add(piece);
    }
    PINTLE_RETURN_IF_ERROR(file_.WriteAt(written_, std::span(&piece, 1)));
    written_ += piece.size();
    progress_("saving", written_, written_ + response.remaining_bytes());
    if (written_ - written_out_ < kMaxDirtyBytes) return absl::OkStatus();
    const uint64_t from = std::exchange(written_out_, written_);
    return file_.WriteOut(from, written_ - from);
  }

  absl::Status Finish() {
    if (stored_hash_.empty() || stored_hash_ != hash_.Finish()) {
      return absl::DataLossError(
          absl::StrCat("the received snapshot (", written_,
                       " bytes) has a wrong or missing SHA-256 checksum: try again"));
    }
    return absl::OkStatus();
  }

 private:
  storage::File& file_;
  const backup::Progress& progress_;
  backup::Sha256 hash_;
  std::string stored_hash_;
  uint64_t written_ = 0;
  uint64_t written_out_ = 0;
};

absl::Status SaveTo(storage::File& file, Client& client, const backup::Progress& progress) {
  // The member reads its whole store once before it sends the first byte.
  constexpr absl::Duration kPatience = absl::Minutes(10);
  SnapshotWriter writer(file, progress);
  PINTLE_RETURN_IF_ERROR(
      client.Receive("Maintenance/Snapshot", std::string(etcd::kSnapshotWithReceipt), kPatience,
                     [&](const std::string& message) { return writer.Take(message); }));
  return writer.Finish();
}

}  // namespace

absl::Status DownloadSnapshot(Client& client, const std::string& path,
                              const backup::Progress& progress) {
  return backup::WriteWholeFile(*storage::MakePosixFileSystem(), path, [&](storage::File& file) {
    return SaveTo(file, client, progress);
  });
}

}  // namespace pintle::server::cli
