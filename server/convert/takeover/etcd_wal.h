// EtcdWal: the write-ahead log of an etcd member, as etcd itself would read it at its next start.
//
// Files: <sequence>-<first index>.wal, both 16 hexadecimal digits. A file is a row of records, each
// behind its length (8 bytes, little-endian; in the top byte, when its highest bit is set, how many
// bytes of padding follow). A record is a WalRecord of proto/etcd/files.proto. Its checksum is
// a CRC-32C over the data of all records so far, through all files; each file begins with a record
// that repeats it. Source: etcd's package server/storage/wal.
//
// Damage is what it is to etcd: a last write that was cut short is dropped, and torn() says so;
// anything else is DATA_LOSS, and etcd would not start either. Entries that were replaced later are
// not there. Nothing is written.
//
// The log of a running etcd can be followed. Its files stay open, since etcd deletes old ones.
//
// Owner and thread: one at a time. Memory: the largest record, and 32 bytes an entry.
// Limit: kMaxFileBytes.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "raft/types.h"
#include "server/convert/backup/progress.h"
#include "server/storage/file_system.h"

namespace etcdfilepb {
class WalRecord;
}  // namespace etcdfilepb

namespace pintle::server::takeover {

// Types of walpb.Record.
inline constexpr uint64_t kMetadataRecord = 1;
inline constexpr uint64_t kEntryRecord = 2;
inline constexpr uint64_t kStateRecord = 3;
inline constexpr uint64_t kChecksumRecord = 4;
inline constexpr uint64_t kSnapshotRecord = 5;

// raftpb.EntryType.
enum class EtcdEntryType : uint8_t { kNormal = 0, kConfChange = 1, kConfChangeV2 = 2 };

class EtcdWal {
 public:
  static constexpr uint64_t kMaxFileBytes = uint64_t{1} << 30;

  struct Entry {
    uint64_t term = 0;
    uint64_t offset = 0;  // of its record in the file
    uint32_t bytes = 0;
    uint32_t file = 0;
    EtcdEntryType type = EtcdEntryType::kNormal;
  };

  // While etcd runs, an unreadable end of the log is a write in progress.
  enum class Writer : bool { kStopped, kRunning };

  // NOT_FOUND: there is no log in the folder.
  static absl::StatusOr<std::unique_ptr<EtcdWal>> Read(storage::FileSystem& files,
                                                       const std::string& folder,
                                                       const backup::StoppableProgress& progress,
                                                       Writer writer = Writer::kStopped);

  // Reads what has been written since.
  absl::Status ReadMore(Writer writer);
  // Forgets the entries before `index`, and closes the files that held only those.
  void DropBefore(raft::Index index);

  uint64_t cluster_id() const { return cluster_id_; }
  uint64_t member_id() const { return member_id_; }
  const raft::HardState& hard_state() const { return hard_state_; }
  // Those that count: committed, oldest first. The first one of a log is {0, 0}.
  std::vector<raft::EntryId> snapshots() const;
  // Empty, or what was dropped from the end.
  const std::string& torn() const { return torn_; }

  // Without gaps, in [first(), last()]; last() < first() when there are none.
  raft::Index first() const { return first_; }
  raft::Index last() const { return first_ + entries_.size() - 1; }
  const Entry& At(raft::Index index) const { return entries_[index - first_]; }
  absl::StatusOr<std::string> DataOf(raft::Index index) const;

 private:
  using Record = etcdfilepb::WalRecord;

  EtcdWal(storage::FileSystem& files, std::string folder)
      : files_(files), folder_(std::move(folder)) {}

  absl::Status FindFiles();
  absl::Status ReadFile();
  absl::Status ReadRecords(std::string_view bytes, uint64_t file_bytes, uint64_t& wanted);
  absl::Status TakeChecksum(const Record& record);
  absl::Status Take(const Record& record, uint64_t record_bytes);
  absl::Status TakeEntry(std::string_view data, uint64_t record_bytes);
  absl::Status TakeHardState(std::string_view data);
  absl::Status TakeSnapshot(std::string_view data);
  absl::Status TakeMetadata(std::string_view data);
  absl::Status EndOr(bool torn, uint64_t at, const char* what);
  bool in_last_file() const { return file_ + 1 == names_.size(); }

  storage::FileSystem& files_;
  const std::string folder_;
  std::vector<std::string> names_;
  std::vector<std::unique_ptr<storage::File>> open_;  // as names_
  Writer writer_ = Writer::kStopped;
  uint32_t file_ = 0;    // the one that is read
  uint64_t offset_ = 0;  // of its next record
  uint32_t checksum_ = 0;
  std::string metadata_;
  uint64_t cluster_id_ = 0;
  uint64_t member_id_ = 0;
  raft::HardState hard_state_;
  std::vector<raft::EntryId> snapshots_;
  raft::Index first_{1};
  std::deque<Entry> entries_;
  std::string torn_;
};

}  // namespace pintle::server::takeover
