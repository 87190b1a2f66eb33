#include "server/convert/takeover/etcd_member.h"

#include <fcntl.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "raft/membership.h"
#include "server/convert/backup/bolt_reader.h"
#include "server/convert/backup/etcd_schema.h"
#include "server/convert/takeover/etcd_entry.h"
#include "server/convert/takeover/etcd_members.h"
#include "server/convert/takeover/origin.h"
#include "server/storage/descriptor.h"
#include "server/storage/layout.h"

namespace pintle::server::takeover {
namespace {

// Of the log before the database's position; as many as etcd keeps for members that are behind.
constexpr uint64_t kMostKept = 5000;
constexpr uint64_t kMostKeptBytes = uint64_t{64} << 20;

std::string SnapFolder(const std::string& data_dir) { return data_dir + storage::kEtcdSnapPath; }

// The entry that a database names, as far as it does: etcd 3.4 notes no term.
struct Noted {
  uint64_t index = 0;
  uint64_t term = 0;
  EtcdVersion cluster_version;  // without a patch release
};

absl::StatusOr<Noted> NotedIn(const backup::EtcdSnapshot& database) {
  Noted noted;
  PINTLE_RETURN_IF_ERROR(database.database().ForEach(
      backup::kMetaBucket, [&noted](std::string_view key, std::string_view value) {
        const std::optional<uint64_t> number = backup::ParseBigEndian64(value);
        if (key == backup::kConsistentIndexName) noted.index = number.value_or(0);
        if (key == backup::kTermName) noted.term = number.value_or(0);
        return absl::OkStatus();
      }));
  PINTLE_RETURN_IF_ERROR(database.database().ForEach(
      backup::kClusterBucket, [&noted](std::string_view key, std::string_view value) {
        if (key == "clusterVersion") noted.cluster_version = EtcdVersion::Parse(std::string(value));
        return absl::OkStatus();
      }));
  return noted;
}

bool HasRecordLock(const std::string& path) {
  const storage::Descriptor file(open(path.c_str(), O_RDONLY | O_CLOEXEC));
  struct flock lock {};
  lock.l_type = F_WRLCK;
  return file.valid() && fcntl(file.get(), F_OFD_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;
}

class Opener {
 public:
  Opener(storage::FileSystem& files, const std::string& data_dir, const EtcdSettings& settings)
      : files_(files), data_dir_(data_dir) {
    member_.settings = settings;
  }

  absl::StatusOr<EtcdMember> OpenStopped(const std::string& wal_folder,
                                         const backup::StoppableProgress& progress) {
    PINTLE_RETURN_IF_ERROR(Lock(wal_folder));
    PINTLE_ASSIGN_OR_RETURN(member_.wal, EtcdWal::Read(files_, wal_folder, progress));
    PINTLE_ASSIGN_OR_RETURN(noted_, OpenDatabaseAt(SnapFolder(data_dir_) + "/db"));
    PINTLE_RETURN_IF_ERROR(LoadMembers());
    PINTLE_RETURN_IF_ERROR(OpenReceivedDatabase());
    return Finish();
  }

  // Raft's newest snapshot may be later than the database. A change of members in between then
  // fails when the log is translated.
  absl::StatusOr<EtcdMember> OpenRunning(std::unique_ptr<EtcdWal> wal,
                                         const std::string& snapshot) {
    member_.wal = std::move(wal);
    PINTLE_ASSIGN_OR_RETURN(noted_, OpenDatabaseAt(snapshot));
    PINTLE_RETURN_IF_ERROR(member_.wal->ReadMore(EtcdWal::Writer::kRunning));
    PINTLE_RETURN_IF_ERROR(LoadMembers());
    return Finish();
  }

 private:
  const EtcdWal& wal() const { return *member_.wal; }

  absl::Status LoadMembers() {
    PINTLE_ASSIGN_OR_RETURN(members_,
                            EtcdMembers::Load(files_, SnapFolder(data_dir_), wal().snapshots()));
    const bool has_gap =
        wal().first() > members_.as_of().index + 1 && wal().last() >= wal().first();
    if (noted_.cluster_version >= EtcdVersion{3, 6} &&
        (has_gap || members_.as_of() < NewestSnap())) {
      members_ = EtcdMembers::OfDatabase({raft::Term(noted_.term), raft::Index(noted_.index)});
      return absl::OkStatus();
    }
    return has_gap ? Contradiction("the WAL starts after the newest snapshot") : absl::OkStatus();
  }

  raft::EntryId NewestSnap() const {
    const std::vector<raft::EntryId> snapshots = wal().snapshots();
    return snapshots.empty() ? raft::EntryId() : snapshots.back();
  }

  absl::StatusOr<EtcdMember> Finish() {
    // Every release since then makes the same checks.
    if (!member_.settings.version && noted_.cluster_version >= EtcdVersion{3, 7})
      member_.settings.version = noted_.cluster_version;
    PINTLE_RETURN_IF_ERROR(NoteStoredMembers());
    PINTLE_RETURN_IF_ERROR(FindPosition());
    if (wal().hard_state().commit_index > std::max(wal().last(), member_.position.index))
      return Contradiction("the WAL ends before its commit index");
    PINTLE_RETURN_IF_ERROR(FindBase());
    member_.conf_state = members_.conf_state();
    member_.members = members_.list();
    PINTLE_RETURN_IF_ERROR(CheckMembers());
    return std::move(member_);
  }

  absl::Status Contradiction(std::string_view what) const {
    return absl::DataLossError(
        absl::StrCat("etcd's files in ", data_dir_, " are inconsistent (", std::string(what),
                     "), and etcd would not start either. Restore this member's data directory, or "
                     "remove the member and add it again with an empty one"));
  }

  absl::Status Lock(const std::string& wal_folder) {
    absl::StatusOr<std::unique_ptr<storage::FileLock>> lock =
        LockOutEtcd(files_, data_dir_, wal_folder);
    if (absl::IsNotFound(lock.status()) &&
        files_.Exists(data_dir_ + storage::kOutdatedDatabasePath)) {
      return absl::FailedPreconditionError(absl::StrCat("Pintle's data is missing from ", data_dir_,
                                                        ", and etcd's lacks every write since the "
                                                        "migration. To use it anyway, rename ",
                                                        data_dir_, storage::kOutdatedDatabasePath,
                                                        " to db"));
    }
    if (absl::IsNotFound(lock.status())) {
      return absl::FailedPreconditionError(
          absl::StrCat(data_dir_,
                       " is an etcd data directory without a database: etcd never ran, or its "
                       "files were lost. Restore them, or use an empty data directory"));
    }
    if (absl::IsFailedPrecondition(lock.status())) {
      return absl::FailedPreconditionError(
          absl::StrCat("etcd is still running on ", data_dir_, ": stop it first"));
    }
    PINTLE_RETURN_IF_ERROR(lock.status());
    member_.lock = *std::move(lock);
    return absl::OkStatus();
  }

  absl::StatusOr<Noted> OpenDatabaseAt(const std::string& path) {
    PINTLE_ASSIGN_OR_RETURN(member_.database,
                            backup::EtcdSnapshot::Open(files_, path, backup::HashCheck::kSkipped));
    return NotedIn(*member_.database);
  }

  // The leader's database waits under another name until etcd starts again, if it ended while it
  // was about to use it.
  absl::Status OpenReceivedDatabase() {
    const uint64_t snapshot =
        (members_.is_of_database() ? NewestSnap() : members_.as_of()).index.value();
    if (noted_.index >= snapshot) return absl::OkStatus();
    const std::string received =
        absl::StrCat(SnapFolder(data_dir_), "/", absl::Hex(snapshot, absl::kZeroPad16), ".snap.db");
    if (files_.Exists(received)) {
      PINTLE_ASSIGN_OR_RETURN(noted_, OpenDatabaseAt(received));
    }
    if (noted_.index >= snapshot) return LoadMembers();
    return Contradiction("the database is older than the snapshot");
  }

  absl::Status NoteStoredMembers() {
    const backup::BoltReader& database = member_.database->database();
    PINTLE_RETURN_IF_ERROR(database.ForEach(backup::kMembersBucket, [this](auto id, auto json) {
      members_.NoteStored(id, json);
      return absl::OkStatus();
    }));
    return database.ForEach(backup::kMembersRemovedBucket, [this](auto id, auto) {
      members_.NoteRemoved(id);
      return absl::OkStatus();
    });
  }

  std::optional<raft::EntryId> IdAt(raft::Index index) const {
    if (index == members_.as_of().index) return members_.as_of();
    if (index < wal().first() || index > wal().last()) return std::nullopt;
    return raft::EntryId{raft::Term(wal().At(index).term), index};
  }

  // Moves on over what is committed and changes no content: so the members with whom a cluster
  // begins are there, and what etcd 3.4 does not note.
  absl::Status FindPosition() {
    const raft::Index noted(noted_.index);
    for (raft::Index index = members_.as_of().index + 1; index <= std::min(noted, wal().last());
         ++index) {
      PINTLE_RETURN_IF_ERROR(FollowMembers(index));
    }
    std::optional<raft::EntryId> id = IdAt(noted);
    // Applied, and lost from the log: the log begins anew behind it.
    if (!id && noted > wal().last() && noted_.term != 0)
      id = raft::EntryId{raft::Term(noted_.term), noted};
    if (!id) return Contradiction("the database is ahead of the WAL");
    member_.position = *id;
    const raft::Index committed = std::min(wal().hard_state().commit_index, wal().last());
    for (raft::Index index = noted + 1; index <= committed; ++index) {
      PINTLE_ASSIGN_OR_RETURN(const std::string data, wal().DataOf(index));
      if (!KeepsContent(wal().At(index).type, data)) break;
      if (index > members_.as_of().index) PINTLE_RETURN_IF_ERROR(FollowMembers(index));
      member_.position = *IdAt(index);
    }
    return absl::OkStatus();
  }

  absl::Status FollowMembers(raft::Index index) {
    const EtcdEntryType type = wal().At(index).type;
    if (type == EtcdEntryType::kNormal) return absl::OkStatus();
    if (type == EtcdEntryType::kConfChangeV2)
      return absl::FailedPreconditionError(absl::StrCat(
          "etcd's WAL changes several members at once at entry ", index.value(),
          ", which no etcd release does. Restore a snapshot instead: pintle snapshot restore"));
    PINTLE_ASSIGN_OR_RETURN(const std::string data, wal().DataOf(index));
    // The flag may have changed since, so it decides only entries that the database lacks.
    return members_.Apply(data, index.value() > noted_.index ? member_.settings.max_learners : 1);
  }

  // Back over what can be said in our log, and is applied already.
  absl::Status FindBase() {
    const raft::Index first = members_.is_of_database()
                                  ? wal().first()
                                  : std::max(members_.as_of().index + 1, wal().first());
    const raft::Index position = member_.position.index;
    member_.base = member_.position;
    uint64_t bytes = 0;
    for (raft::Index index = position; index >= first && index <= wal().last(); --index) {
      const EtcdWal::Entry& entry = wal().At(index);
      bytes += entry.bytes;
      if (position - index >= kMostKept || bytes > kMostKeptBytes) break;
      PINTLE_ASSIGN_OR_RETURN(const std::string data, wal().DataOf(index));
      const absl::StatusOr<raft::Entry> translated = Translated(*IdAt(index), entry.type, data);
      if (!translated.ok() || (!member_.settings.version && MayDependOnRelease(*translated))) break;
      const std::optional<raft::EntryId> before = IdAt(index - 1);
      if (!before) break;
      member_.base = *before;
    }
    return absl::OkStatus();
  }

  absl::Status CheckMembers() const {
    const raft::MemberId self(wal().member_id());
    if (member_.position.index == raft::Index() || !raft::IsValid(member_.conf_state)) {
      return absl::FailedPreconditionError(
          absl::StrCat("etcd never recorded any members in ", data_dir_,
                       ": there is nothing to migrate. Use an empty data directory"));
    }
    if (raft::IsMember(member_.conf_state, self)) return absl::OkStatus();
    return absl::FailedPreconditionError(absl::StrCat(
        "the member has been permanently removed from the cluster: the data directory ", data_dir_,
        " can no longer be used. To rejoin, add the member again and use an empty data directory"));
  }

  storage::FileSystem& files_;
  const std::string& data_dir_;
  EtcdMember member_;
  EtcdMembers members_;
  Noted noted_;
};

}  // namespace

absl::StatusOr<EtcdMember> OpenEtcdMember(storage::FileSystem& files, const std::string& data_dir,
                                          const std::string& wal_dir,
                                          const backup::StoppableProgress& progress,
                                          const EtcdSettings& settings) {
  return Opener(files, data_dir, settings)
      .OpenStopped(EtcdWalFolder({data_dir, wal_dir}), progress);
}

absl::StatusOr<EtcdMember> OpenRunningEtcdMember(storage::FileSystem& files,
                                                 const std::string& data_dir,
                                                 std::unique_ptr<EtcdWal> wal,
                                                 const std::string& snapshot,
                                                 const EtcdSettings& settings) {
  return Opener(files, data_dir, settings).OpenRunning(std::move(wal), snapshot);
}

// The WAL comes first: etcd holds a lock there as long as it lives, but lets go of its database to
// defragment it or to install a snapshot, and would then wait for our lock.
absl::StatusOr<std::unique_ptr<storage::FileLock>> LockOutEtcd(storage::FileSystem& files,
                                                               const std::string& data_dir,
                                                               const std::string& wal_folder) {
  for (const std::string& name : files.List(wal_folder).value_or(std::vector<std::string>())) {
    if (name.ends_with(".wal") && HasRecordLock(absl::StrCat(wal_folder, "/", name)))
      return absl::FailedPreconditionError("etcd holds the lock on its WAL");
  }
  return files.LockUnchanged(SnapFolder(data_dir) + "/db");
}

uint64_t DatabaseVersion(storage::FileSystem& files, const std::string& data_dir) {
  const absl::StatusOr<std::unique_ptr<storage::File>> file =
      files.OpenForRead(SnapFolder(data_dir) + "/db");
  if (!file.ok()) return 0;
  const absl::StatusOr<uint64_t> bytes = (*file)->Size();
  if (!bytes.ok()) return 0;
  const auto database = backup::BoltReader::Open(**file, *bytes);
  return database.ok() ? (*database)->meta().transaction : 0;
}

}  // namespace pintle::server::takeover
