// DataDir: the folder of one member, claimed by this process for as long as the object lives.
//
//   <data-dir>/member/lock            held with FileSystem::Lock
//   <data-dir>/member/identity        which format, cluster and member, and the data-dir's own id
//   <data-dir>/member/identity.copy   the same; either of them is enough
//   <data-dir>/member/log/            the write-ahead log (wal.h), if it lies here (log_place.h)
//   <data-dir>/member/log.witness     how far the log had got at least (wal_witness.h)
//   <data-dir>/member/peers           who the others are, and where (peer_notes.h)
//   <data-dir>/member/forced          there after --force-new-cluster
//   (server/replica/recovery) <data-dir>/member/store           names the store that counts
//   <data-dir>/member/store-<n>/      the store (store/segment_store.h)
//
// Layout in bytes: docs/formats/data-dir.md. A new store is built beside the old one in a folder of
// its own; one rename makes it count (UseStore), so that a crash leaves the old one or the new one.
// A store that is filled while in use is provisional until then: a restart removes it.
//
// Claim refuses, with one line that says what to do, and touches nothing: a folder with foreign
// files, one that another process holds, one of another member or cluster, and a --wal-dir that is
// not where its log lies (FAILED_PRECONDITION); that of a member that was an etcd's lies within
// etcd's (server/process/startup/etcd_files.h).
// DATA_LOSS: both copies of the identity are damaged, or the log and its witness are gone. Threads:
// any.
#pragma once

#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "server/storage/file_system.h"
#include "server/storage/log/log_place.h"
#include "server/storage/log/wal_format.h"

namespace pintle::server::storage {

// Drawn at random when the data-dir is made: who lost its data and comes back with an empty folder
// under the same name is told from who did not.
struct DataDirId {
  uint64_t high = 0;
  uint64_t low = 0;
  friend bool operator==(const DataDirId&, const DataDirId&) = default;
};

// How the store is kept. Only a conversion changes it (server/convert/conversion/conversion.h).
enum class DataDirFormat : uint8_t { kLeveldb = 2, kSegments = 3 };

class DataDir {
 public:
  // `identity` without its data_dir. `fresh` becomes the id if the data-dir is new. `wal_dir`:
  // where the log lies; empty: in the data-dir.
  static absl::StatusOr<std::unique_ptr<DataDir>> Claim(FileSystem& files, const std::string& path,
                                                        const WalIdentity& identity,
                                                        DataDirId fresh,
                                                        const std::string& wal_dir = "");
  DataDir(const DataDir&) = delete;
  DataDir& operator=(const DataDir&) = delete;

  DataDirId id() const { return id_; }
  // For the log: with data_dir.
  WalIdentity identity() const { return identity_; }
  bool created() const { return created_; }

  DataDirFormat format() const { return format_; }
  // Durably, in both copies of the identity. Before other threads use this.
  absl::Status SetFormat(DataDirFormat format);

  const std::string& path() const { return path_; }
  std::string reserve_path() const { return member_ + "/reserve"; }
  const std::string& log_folder() const { return log_.folder(); }
  std::string witness_path() const { return log_.witness(); }
  std::string peers_path() const { return member_ + "/peers"; }
  std::string peer_memory_path() const { return member_ + "/peer_memory"; }
  std::string spool_folder() const { return member_ + "/spool"; }
  std::string forced_path() const { return member_ + "/forced"; }
  // The store in use; the folder need not be there yet.
  std::string store_folder() const;
  // If this file exists, the store in use differs from the majority's and must not be opened.
  std::string diverged_path() const { return store_folder() + kDivergedMark; }
  absl::Status MarkDiverged();

  // The rest from any thread. An empty folder for a new store, beside the one in use. One at
  // a time: what was begun before and never used is removed.
  absl::StatusOr<std::string> NewStoreFolder();
  // The new store, complete and synced, counts from now on.
  absl::Status UseNewStore();
  // The new store is incomplete, but in use from now on. The one that counts stays on disk.
  void UseNewStoreProvisionally();
  // The provisional store, complete and synced, counts from now on.
  absl::Status ConfirmStore();
  // The new store will not be used.
  absl::Status DropNewStore();
  // What the files of all stores take, of those that do not count, too.
  uint64_t StoreBytes() const;
  // Those that were in use earlier, when nobody reads them any more, but never the one that counts.
  // Claim leaves only that one. A diverged store is set aside instead.
  absl::Status RemoveOldStores();
  // Before a snapshot replaces data that may be of another history. Copies the WAL into a new data
  // directory, to which the store moves once it is replaced. Returns that directory.
  // RESOURCE_EXHAUSTED: the disk is full, or there are too many such directories.
  absl::StatusOr<std::string> SetAsideUnmatched();

 private:
  static constexpr char kDivergedMark[] = "/diverged";

  DataDir(FileSystem& files, const std::string& path, const std::string& wal_dir)
      : files_(files), path_(path), member_(path + "/member"), log_(files, member_, wal_dir) {}

  std::string StoreFolder(uint64_t number) const;
  std::string UnmatchedFolder(uint64_t store) const;
  absl::Status Lock();
  absl::Status ReadIdentity();
  absl::Status WriteIdentity(DataDirFormat format);
  absl::Status LoadIdentity(const WalIdentity& wanted, DataDirId fresh);
  absl::Status CheckLog();
  absl::Status LoadPointer();
  absl::Status WritePointer(uint64_t number);
  absl::Status RemoveStores(bool newer);

  FileSystem& files_;
  const std::string path_;
  const std::string member_;
  LogPlace log_;
  std::unique_ptr<FileLock> lock_;
  WalIdentity identity_;
  DataDirId id_;
  DataDirFormat format_ = DataDirFormat::kSegments;
  bool created_ = false;
  mutable std::mutex mutex_;
  uint64_t store_ = 1;     // in use
  uint64_t pointer_ = 1;   // the store that counts; lower than store_ if that is provisional
  uint64_t diverged_ = 0;  // in case its mark could not be written
};

// Below member/.
inline constexpr const char* kIdentityCopies[] = {"/identity", "/identity.copy"};

// What the identity file says; for `pintle inspect`. DATA_LOSS when it is not what was written.
struct DataDirIdentity {
  uint64_t cluster_id = 0;
  uint64_t member_id = 0;
  DataDirId id;
  DataDirFormat format = DataDirFormat::kSegments;

  WalIdentity of_log() const { return {cluster_id, member_id, id.high}; }
};
absl::StatusOr<DataDirIdentity> ParseIdentity(const std::string& text);
// From either copy. NOT_FOUND: neither exists.
absl::StatusOr<DataDirIdentity> IdentityIn(FileSystem& files, const std::string& data_dir);
// The number in the pointer file; DATA_LOSS when it is not what was written.
absl::StatusOr<uint64_t> ParsePointer(const std::string& text);

// The directories of DataDir::SetAsideUnmatched.
std::vector<std::string> UnmatchedDataIn(FileSystem& files, const std::string& data_dir);

// The directories of a member's stores.
struct Stores {
  std::string active;    // it need not exist
  absl::Status pointer;  // after an error, the oldest is active: only it was certainly complete
  std::vector<std::string> obsolete;  // replaced or unfinished
};
absl::StatusOr<Stores> StoresIn(FileSystem& files, const std::string& data_dir);

}  // namespace pintle::server::storage
