#include "server/convert/backup/etcd_export.h"

#include <map>
#include <nlohmann/json.hpp>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/str_format.h"
#include "base/status_macros.h"
#include "kv/auth/auth_record.h"
#include "kv/mvcc/alarm_set.h"
#include "kv/record/record.h"
#include "raft/membership.h"
#include "server/convert/backup/bolt_writer.h"
#include "server/convert/backup/etcd_schema.h"
#include "server/replica/membership/member_codec.h"
#include "server/replica/membership/member_list.h"

namespace pintle::server::backup {
namespace {

using Pairs = std::map<std::string, std::string>;

// Empty when there is none.
absl::StatusOr<std::string> Read(const kv::BackendReader& content, const std::string& key) {
  absl::StatusOr<std::string> value = content.Get(key);
  if (absl::IsNotFound(value.status())) return std::string();
  return value;
}

absl::Status Damaged(const char* what) {
  return absl::DataLossError(absl::StrFormat("the store's %s are corrupt", what));
}

// As etcd writes its Member; what is not known is left out.
std::string MemberJson(const replica::ClusterMember& member) {
  nlohmann::ordered_json json{{"id", member.id}, {"peerURLs", member.peer_urls}};
  if (member.is_learner) json["isLearner"] = true;
  if (!member.name.empty()) json["name"] = member.name;
  if (!member.client_urls.empty()) json["clientURLs"] = member.client_urls;
  return json.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
}

std::vector<uint64_t> Numbers(const std::vector<raft::MemberId>& ids) {
  std::vector<uint64_t> numbers;
  for (const raft::MemberId id : ids) numbers.push_back(id.value());
  return numbers;
}

// As etcd writes its raftpb.ConfState.
std::string ConfStateJson(const raft::ConfState& conf) {
  nlohmann::ordered_json json{{"voters", Numbers(conf.voters)}};
  if (!conf.learners.empty()) json["learners"] = Numbers(conf.learners);
  if (!conf.outgoing.empty()) json["voters_outgoing"] = Numbers(conf.outgoing);
  json["auto_leave"] = false;
  return json.dump();
}

absl::StatusOr<Pairs> Alarms(const kv::BackendReader& content) {
  PINTLE_ASSIGN_OR_RETURN(const std::string bytes,
                          Read(content, kv::ServerKey(kv::kAlarmsMetaName)));
  kv::AlarmSet alarms;
  if (!alarms.Parse(bytes)) return Damaged("alarms");
  Pairs pairs;
  for (const kv::Alarm& alarm : alarms.list()) pairs[EtcdAlarmKey(alarm)] = "";
  return pairs;
}

absl::StatusOr<Pairs> Auth(const kv::BackendReader& content) {
  PINTLE_ASSIGN_OR_RETURN(const std::string bytes,
                          Read(content, kv::ServerKey(kv::auth::kAuthMetaName)));
  std::optional<kv::auth::AuthSwitch> state = kv::auth::AuthSwitch();
  if (!bytes.empty()) state = kv::auth::ParseSwitch(bytes);
  if (!state) return Damaged("authentication settings");
  return Pairs{{kAuthEnabledName, std::string(1, state->enabled ? '\1' : '\0')},
               {kAuthRevisionName, BigEndian64(state->revision)}};
}

absl::StatusOr<replica::MemberList> Members(const kv::BackendReader& content) {
  absl::StatusOr<replica::MemberList> list = replica::ReadMemberList(content);
  if (absl::IsNotFound(list.status())) return replica::MemberList();
  return list;
}

absl::StatusOr<Pairs> Meta(const kv::BackendReader& content, const kv::StoredState& state) {
  Pairs pairs{{kConsistentIndexName, BigEndian64(state.sequence.value())},
              {kTermName, BigEndian64(state.term)}};
  PINTLE_ASSIGN_OR_RETURN(const std::string conf_bytes,
                          Read(content, kv::ServerKey(replica::kConfStateMeta)));
  raft::ConfChange conf;
  if (!conf_bytes.empty()) {
    if (!raft::DecodeConfChange(conf_bytes, conf)) return Damaged("voters");
    pairs[kConfStateName] = ConfStateJson(conf.conf_state);
    // The oldest version that has this field: etcd rejects one that is newer than itself.
    pairs[kStorageVersionName] = "3.6.0";
  }
  const std::pair<const char*, std::string> compactions[] = {
      {kScheduledCompactionName, kv::ScheduledCompactionKey()},
      {kFinishedCompactionName, kv::FinishedCompactionKey()}};
  for (const auto& [name, key] : compactions) {
    PINTLE_ASSIGN_OR_RETURN(const std::string value, Read(content, key));
    if (value.empty()) continue;
    const std::optional<int64_t> revision = kv::ParseNumber(value);
    if (!revision) return Damaged("compactions");
    pairs[name] = EtcdRecordKey({.revision = {*revision, 0}});
  }
  return pairs;
}

}  // namespace

// Once through everything, a slice at a time.
class EtcdExport::Pass {
 public:
  Pass(const kv::BackendReader& content, const std::optional<BackupOrigin>& origin,
       BoltWriter::Output output)
      : content_(content), origin_(origin), writer_(output) {}

  absl::Status Step() { return done() ? absl::OkStatus() : (this->*stage_)(); }
  bool done() const { return stage_ == nullptr; }
  std::string TakePages() { return writer_.TakePages(); }
  const BoltMeta& meta() const { return writer_.meta(); }

 private:
  using Stage = absl::Status (Pass::*)();
  using Visit = absl::Status (Pass::*)(std::string_view key, std::string_view value);

  // The next steps visit [first, last), and the step that reaches its end calls `then`.
  absl::Status StartScan(std::string first, std::string last, Visit visit, Stage then) {
    scan_ = {std::move(first), std::move(last), visit, then};
    stage_ = &Pass::ScanSlice;
    return absl::OkStatus();
  }

  absl::Status ScanSlice() {
    size_t bytes = 0;
    absl::Status status;
    bool at_end = true;
    const std::string first = scan_.from;  // the visitor moves it on
    PINTLE_RETURN_IF_ERROR(
        content_.Scan(first, scan_.last, [&](std::string_view key, std::string_view value) {
          at_end = bytes < kSliceBytes;
          if (!at_end) {
            scan_.from = key;
            return false;
          }
          bytes += key.size() + value.size();
          status = (this->*scan_.visit)(key, value);
          return status.ok();
        }));
    return status.ok() && at_end ? (this->*scan_.then)() : status;
  }

  absl::Status Bucket(std::string_view name, const Pairs& pairs) {
    writer_.BeginBucket(name);
    for (const auto& [key, value] : pairs) PINTLE_RETURN_IF_ERROR(writer_.Put(key, value));
    writer_.EndBucket();
    return absl::OkStatus();
  }

  absl::Status Begin() {
    PINTLE_ASSIGN_OR_RETURN(const std::string bytes, Read(content_, kv::StateKey()));
    const std::optional<kv::StoredState> state = kv::ParseState(bytes);
    // A store that nothing was ever applied to has none.
    if (!bytes.empty() && !state) return Damaged("metadata records");
    if (state) state_ = *state;
    PINTLE_ASSIGN_OR_RETURN(const Pairs alarms, Alarms(content_));
    PINTLE_RETURN_IF_ERROR(Bucket(kAlarmBucket, alarms));
    PINTLE_ASSIGN_OR_RETURN(const Pairs auth, Auth(content_));
    PINTLE_RETURN_IF_ERROR(Bucket(kAuthBucket, auth));
    writer_.BeginBucket(kAuthRolesBucket);
    return StartScan(kv::auth::RoleKey(""), kv::auth::EndOfRoleKeys(), &Pass::OneNamed,
                     &Pass::Users);
  }

  // Roles and users: their messages are etcd's, under their names.
  absl::Status OneNamed(std::string_view key, std::string_view value) {
    return writer_.Put(key.substr(1), value);
  }
  absl::Status Users() {
    writer_.EndBucket();
    writer_.BeginBucket(kAuthUsersBucket);
    return StartScan(kv::auth::UserKey(""), kv::auth::EndOfUserKeys(), &Pass::OneNamed,
                     &Pass::Keys);
  }

  absl::Status Keys() {
    writer_.EndBucket();
    PINTLE_RETURN_IF_ERROR(Bucket(kClusterBucket, {}));
    writer_.BeginBucket(kKeyBucket);
    return StartScan(kv::FirstRecordKey(0), kv::FirstRecordKey(-1), &Pass::OneRecord,
                     &Pass::Leases);
  }

  absl::Status OneRecord(std::string_view key, std::string_view value) {
    const std::optional<kv::RecordId> id = kv::ParseRecordKey(key);
    kv::KeyValueView pair;
    if (!id || !kv::ParseKeyValue(value, pair)) return Damaged("records");
    last_main_ = id->revision.main;
    const auto etcd_key = kv::InlineRecordKey::OfEtcd(id->revision, id->tombstone);
    if (!id->tombstone) return writer_.Put(etcd_key.view(), value);
    return writer_.Put(etcd_key.view(), kv::EncodeKeyValue(kv::KeyValueView{.key = pair.key}));
  }

  // etcd takes the revision of its newest record for the store's. Where ours is beyond it, an empty
  // record says so, as after a restore with --bump-revision.
  absl::Status Leases() {
    if (last_main_ < state_.revision && state_.revision > 1) {
      PINTLE_RETURN_IF_ERROR(writer_.Put(EtcdRecordKey({.revision = {state_.revision, 0}}), ""));
    }
    writer_.EndBucket();
    writer_.BeginBucket(kLeaseBucket);
    return StartScan(kv::LeaseKey(kv::LeaseId(0)), kv::EndOfLeaseKeys(), &Pass::OneLease,
                     &Pass::NegativeLeases);
  }

  absl::Status OneLease(std::string_view, std::string_view value) {
    std::optional<kv::StoredLease> lease = kv::ParseLease(value);
    if (!lease) return Damaged("leases");
    // Without lease checkpoints, etcd never clears this, and would renew the lease to it for ever.
    lease->remaining_ttl_seconds = 0;
    return writer_.Put(BigEndian64(static_cast<uint64_t>(lease->id.value())),
                       kv::EncodeLease(*lease));
  }

  // etcd's ids are sorted as if they had no sign.
  absl::Status NegativeLeases() {
    return StartScan(kv::FirstLeaseKey(), kv::LeaseKey(kv::LeaseId(0)), &Pass::OneLease,
                     &Pass::End);
  }

  absl::Status End() {
    writer_.EndBucket();
    PINTLE_ASSIGN_OR_RETURN(const replica::MemberList list, Members(content_));
    Pairs members;
    Pairs removed;
    for (const auto& member : list.members) {
      members[absl::StrFormat("%x", member.id)] = MemberJson(member);
    }
    for (const uint64_t id : list.removed) removed[absl::StrFormat("%x", id)] = "removed";
    PINTLE_RETURN_IF_ERROR(Bucket(kMembersBucket, members));
    PINTLE_RETURN_IF_ERROR(Bucket(kMembersRemovedBucket, removed));
    PINTLE_ASSIGN_OR_RETURN(Pairs meta, Meta(content_, state_));
    if (origin_) {
      PINTLE_ASSIGN_OR_RETURN(meta[kOriginName],
                              EncodeOrigin(*origin_, content_, state_.sequence.value()));
    }
    PINTLE_RETURN_IF_ERROR(Bucket(kMetaBucket, meta));
    writer_.Finish();
    stage_ = nullptr;
    return absl::OkStatus();
  }

  const kv::BackendReader& content_;
  const std::optional<BackupOrigin>& origin_;
  BoltWriter writer_;
  Stage stage_ = &Pass::Begin;  // null: done
  struct {
    std::string from, last;
    Visit visit = nullptr;
    Stage then = nullptr;
  } scan_;
  kv::StoredState state_;
  int64_t last_main_ = 0;
};

EtcdExport::EtcdExport(std::shared_ptr<const kv::BackendReader> content,
                       std::optional<BackupOrigin> origin)
    : content_(std::move(content)),
      origin_(std::move(origin)),
      pass_(std::make_unique<Pass>(*content_, origin_, BoltWriter::Output::kMetaOnly)) {}

EtcdExport::~EtcdExport() = default;

absl::StatusOr<bool> EtcdExport::Measure() {
  PINTLE_RETURN_IF_ERROR(pass_->Step());
  if (!pass_->done()) return true;
  pages_ = pass_->meta().pages;
  preface_ = BoltPreface(pass_->meta());
  pass_ = std::make_unique<Pass>(*content_, origin_, BoltWriter::Output::kPages);
  return false;
}

uint64_t EtcdExport::total_bytes() const { return pages_ * kBoltPageBytes; }

absl::StatusOr<std::string> EtcdExport::Next() {
  std::string bytes = std::exchange(preface_, {});
  while (bytes.empty() && !pass_->done()) {
    PINTLE_RETURN_IF_ERROR(pass_->Step());
    bytes = pass_->TakePages();
  }
  return bytes;
}

}  // namespace pintle::server::backup
