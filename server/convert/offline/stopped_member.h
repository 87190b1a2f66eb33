// StoppedMember: reads a member's files without the member, in any layout and either store format.
// It changes no file and takes no lock. One thread.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "server/replica/lineage/epoch_chain.h"
#include "server/storage/data_dir.h"
#include "server/storage/layout.h"
#include "server/storage/overlay_file_system.h"

namespace pintle::server::replica {
class Member;
}

namespace pintle::server::offline {

class StoppedMember {
 public:
  // `given`: --data-dir and --wal-dir. FAILED_PRECONDITION, with the reason: it has no usable data.
  static absl::StatusOr<std::unique_ptr<StoppedMember>> Open(const storage::Place& given);
  // `disk` outlives the result.
  static absl::StatusOr<std::unique_ptr<StoppedMember>> Open(storage::FileSystem& disk,
                                                             const storage::Place& given);
  ~StoppedMember();

  const storage::Layout& layout() const { return layout_; }
  const storage::DataDirIdentity& identity() const { return identity_; }
  const std::string& store_folder() const { return store_folder_; }
  // Writes stay in memory. The stores that a start would remove are hidden.
  storage::FileSystem& files() { return files_; }

  // As of the store, which may be behind the WAL. NOT_FOUND: it has no such value.
  absl::StatusOr<std::string> Meta(std::string_view name);

  // kWholeLog: also what may have been acknowledged without the member's knowledge. It is then
  // recovered, and on a timeline of its own.
  enum class Extent : uint8_t { kCommitted, kWholeLog };
  // The member with its WAL applied, until the next call. Errors: those of replica::Member::Open.
  absl::StatusOr<const replica::Member*> Replay(Extent extent);
  // After Replay: the history of the data, without the recovery that the replay has added.
  replica::EpochChain ReplayedEpochs() const;

 private:
  struct Replayed;

  explicit StoppedMember(storage::FileSystem& disk);

  storage::OverlayFileSystem files_;
  storage::Layout layout_;
  storage::DataDirIdentity identity_;
  std::string store_folder_;
  std::unique_ptr<Replayed> replayed_;
};

}  // namespace pintle::server::offline
