#include "server/convert/backup/store_filler.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/byte_codec.h"
#include "base/hash64.h"
#include "base/status_macros.h"
#include "kv/auth/auth_record.h"
#include "kv/mvcc/alarm_set.h"
#include "kv/record/record.h"
#include "proto/etcd/rpc.pb.h"
#include "proto/parse.h"
#include "raft/membership.h"
#include "server/convert/backup/etcd_schema.h"
#include "server/replica/core/cluster_requests.h"
#include "server/replica/membership/member_list.h"
#include "server/replica/membership/restore_origin.h"

namespace pintle::server::backup {
namespace {

constexpr size_t kBatchBytes = size_t{1} << 20;

// Members may restore one revision from different files, such as each from its own archive, and
// must get the same store. Those files can differ in their last entries and elections, and so in
// their oldest epochs. Claiming fewer entries than the store has is safe: no write then counts as
// shared that is not.
replica::EpochChain ChainToRestore(replica::EpochChain chain) {
  std::vector<replica::Epoch>& epochs = chain.epochs;
  while (epochs.size() > 1 && epochs.back().reason == replica::Epoch::Reason::kElection &&
         epochs.back().start.revision == chain.end.revision)
    epochs.pop_back();
  chain.end.index = epochs.back().start.index;
  while (epochs.size() > replica::EpochChain::kMaxEpochs / 2) epochs.erase(epochs.begin());
  return chain;
}

// Fills a new store.
class StoreFiller {
 public:
  StoreFiller(kv::Backend& backend, const StoreBeginning& beginning, uint64_t all_bytes,
              const StoppableProgress& progress)
      : backend_(backend), beginning_(beginning), all_bytes_(all_bytes), progress_(progress) {}

  absl::StatusOr<Restored> Fill(const BoltReader& database) {
    PINTLE_RETURN_IF_ERROR(Each(database, kKeyBucket, &StoreFiller::Record));
    PINTLE_RETURN_IF_ERROR(Each(database, kLeaseBucket, &StoreFiller::Lease));
    PINTLE_RETURN_IF_ERROR(Each(database, kAuthRolesBucket, &StoreFiller::Role));
    PINTLE_RETURN_IF_ERROR(Each(database, kAuthUsersBucket, &StoreFiller::User));
    PINTLE_RETURN_IF_ERROR(Each(database, kAuthBucket, &StoreFiller::Auth));
    PINTLE_RETURN_IF_ERROR(Each(database, kMetaBucket, &StoreFiller::Meta));
    if (beginning_.goes_on)
      PINTLE_RETURN_IF_ERROR(Each(database, kAlarmBucket, &StoreFiller::Alarm));
    PINTLE_RETURN_IF_ERROR(Finish());
    return restored_;
  }

 private:
  using Take = absl::Status (StoreFiller::*)(std::string_view key, std::string_view value);

  absl::Status Each(const BoltReader& database, const char* bucket, Take take) {
    return database.ForEach(bucket, [&](std::string_view key, std::string_view value) {
      return (this->*take)(key, value);
    });
  }

  absl::Status Damaged(const std::string& what) const {
    if (beginning_.goes_on) {
      return absl::DataLossError(absl::StrCat("etcd's database is corrupt: ", what,
                                              ". Restore this member's data directory, or remove "
                                              "the member and add it again with an empty one"));
    }
    return absl::DataLossError(absl::StrCat("the snapshot file is corrupt: ", what,
                                            ". Take a new snapshot, or use another copy of it"));
  }

  // All members must come to the same hash: it stands for what they have been through.
  absl::Status Put(std::string key, std::string value) {
    hash_ = base::Hash64(value, base::Hash64(key, hash_));
    batch_bytes_ += key.size() + value.size();
    batch_.Put(std::move(key), std::move(value));
    return batch_bytes_ < kBatchBytes ? absl::OkStatus() : Write();
  }

  absl::Status Write() {
    PINTLE_RETURN_IF_ERROR(backend_.Apply(batch_));
    batch_ = {};
    written_bytes_ += std::exchange(batch_bytes_, 0);
    return progress_("restoring", written_bytes_, std::max(all_bytes_, written_bytes_));
  }

  absl::Status Record(std::string_view key, std::string_view value) {
    const std::optional<kv::RecordId> id = ParseEtcdRecordKey(key);
    if (!id) return Damaged("bucket \"key\" contains an invalid revision");
    const std::string where = absl::StrCat("the record at revision ", id->revision.main);
    restored_.revision = std::max(restored_.revision, id->revision.main);
    // What a restore with --bump-revision leaves to say the revision.
    if (value.empty() && !id->tombstone) {
      constexpr size_t kMaxNoted = 1000;
      if (restored_.empty_records.size() < kMaxNoted)
        restored_.empty_records.push_back(id->revision.main);
      return absl::OkStatus();
    }
    kv::KeyValueView pair;
    if (!kv::ParseKeyValue(value, pair) || pair.key.empty())
      return Damaged(where + " cannot be read");
    if (id->tombstone) {
      pair = {.key = pair.key, .mod_revision = id->revision.main};
    } else if (pair.mod_revision != id->revision.main || pair.version <= 0 ||
               pair.create_revision <= 0 || pair.create_revision > pair.mod_revision) {
      return Damaged(where + " is inconsistent");
    }
    ++restored_.records;
    return Put(kv::RecordKey(id->revision, id->tombstone), kv::EncodeKeyValue(pair));
  }

  absl::Status Lease(std::string_view key, std::string_view value) {
    const std::optional<kv::StoredLease> lease = kv::ParseLease(value);
    if (!lease || ParseBigEndian64(key) != static_cast<uint64_t>(lease->id.value()))
      return Damaged("a lease cannot be read");
    ++restored_.leases;
    return Put(kv::LeaseKey(lease->id), kv::EncodeLease(*lease));
  }

  absl::Status Role(std::string_view key, std::string_view value) {
    const std::optional<kv::auth::StoredRole> role = kv::auth::ParseRole(value);
    if (!role || role->name != key) return Damaged("a role cannot be read");
    ++restored_.roles;
    return Put(kv::auth::RoleKey(key), kv::auth::EncodeRole(role->name, role->permissions));
  }

  absl::Status User(std::string_view key, std::string_view value) {
    const std::optional<kv::auth::User> user = kv::auth::ParseUser(value);
    if (!user || user->name != key) return Damaged("a user cannot be read");
    ++restored_.users;
    return Put(kv::auth::UserKey(key), kv::auth::EncodeUser(*user));
  }

  absl::Status Auth(std::string_view key, std::string_view value) {
    if (key == kAuthEnabledName) auth_.enabled = value == std::string_view("\1", 1);
    if (key != kAuthRevisionName) return absl::OkStatus();
    const std::optional<uint64_t> revision = ParseBigEndian64(value);
    if (!revision) return Damaged("the authentication settings cannot be read");
    auth_.revision = *revision;
    return absl::OkStatus();
  }

  absl::Status Meta(std::string_view key, std::string_view value) {
    const bool scheduled = key == kScheduledCompactionName;
    if (!scheduled && key != kFinishedCompactionName) return absl::OkStatus();
    const std::optional<kv::RecordId> id = ParseEtcdRecordKey(value);
    if (!id) return Damaged("the compaction revision cannot be read");
    (scheduled ? scheduled_ : finished_) = id->revision.main;
    return absl::OkStatus();
  }

  absl::Status Alarm(std::string_view key, std::string_view) {
    etcdserverpb::AlarmMember alarm;
    if (!proto::Parse(key, alarm) ||
        !alarms_
             .Execute({.action = kv::AlarmRequest::Action::kActivate,
                       .alarm = {.member_id = alarm.memberid(),
                                 .type = static_cast<kv::AlarmType>(alarm.alarm())}})
             .ok())
      return Damaged("an alarm cannot be read");
    return absl::OkStatus();
  }

  absl::Status PutCompactions() {
    scheduled_ = std::max(scheduled_, finished_);
    restored_.revision = std::max(restored_.revision, scheduled_);
    file_revision_ = restored_.revision;
    restored_.revision += beginning_.bump_revision;
    if (beginning_.mark_compacted) scheduled_ = restored_.revision;
    if (scheduled_ >= 0)
      PINTLE_RETURN_IF_ERROR(Put(kv::ScheduledCompactionKey(), kv::EncodeNumber(scheduled_)));
    if (finished_ < 0 || beginning_.goes_on) return absl::OkStatus();
    return Put(kv::FinishedCompactionKey(), kv::EncodeNumber(finished_));
  }

  absl::Status PutHistory() {
    replica::Timeline pending{.kind = replica::Timeline::Kind::kRestored,
                              .raises_revision = beginning_.raise_revision};
    if (const std::optional<BackupOrigin>& origin = beginning_.origin) {
      pending.ancestors = origin->timeline.LineageAt(file_revision_);
      pending.former_cluster = origin->cluster_id;
      if (!origin->epochs.empty()) {
        PINTLE_RETURN_IF_ERROR(Put(kv::ServerKey(replica::kEpochsMeta),
                                   EncodeEpochChain(ChainToRestore(origin->epochs))));
      }
    }
    return Put(kv::ServerKey(replica::kTimelineMeta), EncodeTimeline(pending));
  }

  absl::Status Finish() {
    PINTLE_RETURN_IF_ERROR(PutCompactions());
    if (!beginning_.goes_on) PINTLE_RETURN_IF_ERROR(PutHistory());
    PINTLE_RETURN_IF_ERROR(
        Put(kv::ServerKey(kv::auth::kAuthMetaName), kv::auth::EncodeSwitch(auth_)));
    PINTLE_RETURN_IF_ERROR(Put(kv::ServerKey(replica::kConfStateMeta),
                               raft::EncodeConfChange(beginning_.conf_state, {})));
    absl::Status written;
    replica::WriteMemberList(
        {.members = beginning_.members, .feature_level = beginning_.level.level},
        [&](std::string_view name, const std::string& bytes) {
          written.Update(Put(kv::ServerKey(name), bytes));
        });
    PINTLE_RETURN_IF_ERROR(written);
    if (const std::string& target = beginning_.level.downgrade_target; !target.empty())
      PINTLE_RETURN_IF_ERROR(Put(kv::ServerKey(replica::kDowngradeMeta), target));
    if (const std::string alarms = alarms_.Encode(); !alarms.empty())
      PINTLE_RETURN_IF_ERROR(Put(kv::ServerKey(kv::kAlarmsMetaName), alarms));
    PINTLE_RETURN_IF_ERROR(Put(kv::FormatKey(), kv::EncodeNumber(kv::kRecordFormatVersion)));
    kv::StoredState state{.sequence = kv::Sequence(beginning_.position.index.value()),
                          .revision = restored_.revision,
                          .term = beginning_.position.term.value()};
    if (beginning_.goes_on) {
      batch_.Put(kv::ServerKey(replica::kTakenOverMeta), "1");
    } else {
      state.hash = std::max<uint64_t>(hash_, 1);
      batch_.Put(kv::ServerKey(replica::kRestoredMeta),
                 replica::EncodeRestoreOrigin({.revision = state.revision, .hash = state.hash}));
    }
    batch_.Put(kv::StateKey(), kv::EncodeState(state));
    batch_.sequence = state.sequence;
    PINTLE_RETURN_IF_ERROR(Write());
    return backend_.Flush();
  }

  kv::Backend& backend_;
  const StoreBeginning& beginning_;
  const uint64_t all_bytes_;
  const StoppableProgress& progress_;
  kv::BackendBatch batch_;
  size_t batch_bytes_ = 0;
  uint64_t written_bytes_ = 0;
  uint64_t hash_ = 0;
  kv::auth::AuthSwitch auth_;
  kv::AlarmSet alarms_;
  int64_t file_revision_ = 0;
  int64_t scheduled_ = -1;
  int64_t finished_ = -1;
  Restored restored_;
};

}  // namespace

absl::StatusOr<Restored> FillStore(kv::Backend& backend, const EtcdSnapshot& snapshot,
                                   const StoreBeginning& beginning,
                                   const StoppableProgress& progress) {
  return StoreFiller(backend, beginning, snapshot.database_bytes(), progress)
      .Fill(snapshot.database());
}

}  // namespace pintle::server::backup
