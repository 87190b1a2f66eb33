#include "server/convert/takeover/origin.h"

#include <sys/stat.h>

#include <memory>
#include <optional>
#include <sstream>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "base/hash64.h"
#include "base/log.h"
#include "base/shell_word.h"
#include "base/status_macros.h"
#include "server/convert/backup/guard_file.h"
#include "server/convert/takeover/etcd_member.h"
#include "server/storage/layout.h"
#include "server/storage/log/checked_text.h"
#include "server/storage/log/log_place.h"

namespace pintle::server::takeover {
namespace {

// Relative to Pintle's directory.
constexpr char kOriginFile[] = "/etcd.origin";
constexpr char kTransactionFile[] = "/etcd";  // the only record that release e2d60fe knows
constexpr char kTaggedFile[] = "/etcd.outdated";

struct MigratedFiles {
  uint64_t position = 0;
  uint64_t hash = 0;
  std::string stamp;
};

std::string TransactionText(uint64_t transaction) {
  return storage::WithChecksum(
      absl::StrFormat("made of etcd's database, transaction %d\n", transaction));
}

// Changes whenever the content may have.
std::string StampOf(const std::string& path) {
  struct stat info {};
  if (stat(path.c_str(), &info) != 0) return "none";
  return absl::StrFormat("%d-%d-%d.%09d", info.st_ino, info.st_size, info.st_ctim.tv_sec,
                         info.st_ctim.tv_nsec);
}

absl::StatusOr<uint64_t> HashOf(storage::FileSystem& files, const std::string& path) {
  PINTLE_ASSIGN_OR_RETURN(const std::unique_ptr<storage::File> file, files.OpenForRead(path));
  std::string chunk(size_t{1} << 20, '\0');
  uint64_t hash = 0;
  for (uint64_t offset = 0;; offset += chunk.size()) {
    PINTLE_ASSIGN_OR_RETURN(const size_t size, file->ReadAt(offset, chunk.size(), chunk.data()));
    if (size == 0) return hash;
    hash = base::Hash64({chunk.data(), size}, hash);
  }
}

absl::Status WriteOrigin(storage::FileSystem& files, const std::string& own_dir,
                         const MigratedFiles& origin) {
  return storage::WriteDurably(
      files, own_dir + kOriginFile,
      storage::WithChecksum(absl::StrFormat("position %d\nhash %016x\nstamp %s\n", origin.position,
                                            origin.hash, origin.stamp)));
}

std::optional<MigratedFiles> ReadMigratedFiles(storage::FileSystem& files,
                                               const std::string& own_dir) {
  const absl::StatusOr<std::string> text = files.ReadWhole(own_dir + kOriginFile);
  if (!text.ok() || !storage::IsIntact(*text)) return std::nullopt;
  MigratedFiles origin;
  std::string label;
  std::istringstream in(*text);
  in >> label >> origin.position >> label >> std::hex >> origin.hash >> label >> origin.stamp;
  return in ? std::optional(origin) : std::nullopt;
}

absl::Status TwoStates(const Place& etcd) {
  const Place own = Beside(etcd);
  const bool wal_in_member =
      !own.wal_dir.empty() &&
      storage::AbsolutePath(own.wal_dir)
          .starts_with(storage::AbsolutePath(etcd.data_dir) + storage::kMemberPath + "/");
  return absl::FailedPreconditionError(absl::StrFormat(
      "etcd has run on %1$s since Pintle migrated it, or %1$s/member was restored or replaced: "
      "there are two sets of data, and neither was changed. To use the data in member, move "
      "%2$s%3$s out of the data directory on every member (and %1$s/proxy, to run etcd on it); to "
      "keep Pintle's data, move %1$s/member out of it%4$s",
      etcd.data_dir, own.data_dir, own.wal_dir.empty() ? "" : " and " + own.wal_dir,
      wal_in_member ? ", but leave " + own.wal_dir + " in place" : ""));
}

// Release e2d60fe recorded no hash, which leaves the transaction number and the IDs to compare.
absl::StatusOr<raft::Index> AdoptOrigin(storage::FileSystem& files, const Place& etcd) {
  const std::string own_dir = Beside(etcd).data_dir;
  const uint64_t transaction = DatabaseVersion(files, etcd.data_dir);
  if (transaction == 0) return raft::Index();
  if (files.ReadWhole(own_dir + kTransactionFile).value_or("") != TransactionText(transaction))
    return TwoStates(etcd);
  const absl::StatusOr<EtcdMember> member =
      OpenEtcdMember(files, etcd.data_dir, etcd.wal_dir, Unreported);
  const auto own = storage::IdentityIn(files, own_dir);
  if (member.ok() && own.ok() &&
      (member->wal->cluster_id() != own->cluster_id ||
       member->wal->member_id() != own->member_id)) {
    return TwoStates(etcd);
  }
  const raft::Index position = member.ok() ? member->position.index : raft::Index();
  const absl::Status recorded = RecordOrigin(files, etcd, own_dir, position);
  if (!absl::IsResourceExhausted(recorded)) PINTLE_RETURN_IF_ERROR(recorded);
  return position;
}

}  // namespace

absl::Status RecordOrigin(storage::FileSystem& files, const Place& etcd, const std::string& own_dir,
                          raft::Index position) {
  const std::string database = etcd.data_dir + storage::kEtcdDatabasePath;
  MigratedFiles origin{.position = position.value(), .stamp = StampOf(database)};
  PINTLE_ASSIGN_OR_RETURN(origin.hash, HashOf(files, database));
  PINTLE_RETURN_IF_ERROR(WriteOrigin(files, own_dir, origin));
  return storage::WriteDurably(files, own_dir + kTransactionFile,
                               TransactionText(DatabaseVersion(files, etcd.data_dir)));
}

absl::StatusOr<raft::Index> CheckOrigin(storage::FileSystem& files, const Place& etcd) {
  const std::string own_dir = Beside(etcd).data_dir;
  const std::string database = etcd.data_dir + storage::kEtcdDatabasePath;
  if (storage::IdentityIn(files, etcd.data_dir).ok())
    return TwoStates(etcd);  // from pintle snapshot restore
  // A restore by root may be unreadable, and must not look like a deleted directory.
  const absl::Status readable = files.FileSize(database).status();
  if (absl::IsNotFound(readable)) return raft::Index();
  PINTLE_RETURN_IF_ERROR(readable);
  if (files.Exists(own_dir + kTaggedFile) &&
      !files.Exists(etcd.data_dir + storage::kOutdatedTagPath))
    return TwoStates(etcd);
  std::optional<MigratedFiles> origin = ReadMigratedFiles(files, own_dir);
  if (!origin) return AdoptOrigin(files, etcd);
  if (const std::string stamp = StampOf(database); stamp != origin->stamp) {
    PINTLE_ASSIGN_OR_RETURN(const uint64_t hash, HashOf(files, database));
    if (hash != origin->hash) return TwoStates(etcd);
    origin->stamp = stamp;
    WriteOrigin(files, own_dir, *origin).IgnoreError();  // only saves time at the next start
  }
  return raft::Index(origin->position);
}

absl::Status MarkOriginOutdated(storage::FileSystem& files, const Place& etcd) {
  const std::string database = etcd.data_dir + storage::kEtcdDatabasePath;
  if (files.Exists(database)) {
    absl::Status marked = backup::WriteGuardFile(files, etcd.data_dir + storage::kOutdatedTagPath);
    if (marked.ok())
      marked = MoveIfPresent(files, database, etcd.data_dir + storage::kOutdatedDatabasePath);
    if (absl::IsPermissionDenied(marked)) {  // etcd's files may be read-only
      base::LogWarning("{} is outdated and cannot be renamed: do not copy it as a backup",
                       database);
      return absl::OkStatus();
    }
    if (!marked.ok()) return marked;
  }
  return backup::WriteGuardFile(files, Beside(etcd).data_dir + kTaggedFile);
}

absl::Status CheckNotOutdated(storage::FileSystem& files, const std::string& database) {
  const std::string path = storage::AbsolutePath(database);
  if (!path.ends_with(storage::kEtcdDatabasePath)) return absl::OkStatus();
  const std::string data_dir =
      path.substr(0, path.size() - std::size(storage::kEtcdDatabasePath) + 1);
  if (!backup::IsGuardFile(files, data_dir + storage::kFencePath)) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrFormat(
      "%1$s is etcd's database from before the migration, and lacks every write since. To get a "
      "current one, run: pintle rollback --data-dir=%2$s",
      database, base::ShellWord(data_dir)));
}

}  // namespace pintle::server::takeover
