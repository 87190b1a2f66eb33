#include "server/replica/cluster/cluster.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_format.h"
#include "base/check.h"
#include "base/fault_point.h"
#include "base/log.h"
#include "base/status_macros.h"
#include "kv/record/record.h"
#include "raft/membership.h"
#include "server/replica/codec/downgrade_codec.h"
#include "server/replica/core/cluster_requests.h"
#include "server/replica/feature_level.h"
#include "server/replica/membership/member_rules.h"
#include "server/storage/fatal.h"

namespace pintle::server::replica {
namespace {

MemberList Sorted(std::vector<ClusterMember> members) {
  std::ranges::sort(members, {}, &ClusterMember::id);
  return {.members = std::move(members)};
}

bool SaysTheSame(const ClusterMember& a, const ClusterMember& b) {
  return a.name == b.name && a.client_urls == b.client_urls && a.data_dir == b.data_dir &&
         a.feature_level == b.feature_level;
}

MemberList WithOnly(uint64_t survivor, MemberList list) {
  list.pending.reset();
  Apply({.kind = MemberChange::Kind::kPromote, .id = survivor}, list);
  for (const ClusterMember& member : std::vector(list.members)) {
    if (member.id != survivor) Apply({.kind = MemberChange::Kind::kRemove, .id = member.id}, list);
  }
  return list;
}

}  // namespace

Cluster::Cluster(std::vector<ClusterMember> initial, kv::Store& store, uint64_t cluster_id)
    : store_(store),
      initial_(Sorted(std::move(initial))),
      first_timeline_(std::make_shared<const Timeline>(FirstTimeline(cluster_id))) {
  Load();
}

void Cluster::SetObserver(Observer& observer) {
  PINTLE_CHECK(observer_ == nullptr, "there is only one observer");
  observer_ = &observer;
}

void Cluster::Notify() {
  PINTLE_CHECK(observer_ != nullptr, "the transport would miss this change");
  observer_->MembersChanged();
}

void Cluster::Reload() {
  release_change_index_ = store_.sequence().value();
  Load();
  Notify();
}

void Cluster::Load() {
  const absl::StatusOr<MemberList> list = ReadMemberList(store_);
  if (absl::IsDataLoss(list.status())) return storage::Fatal(std::string(list.status().message()));
  Timeline timeline = *first_timeline_;
  if (const auto stored = store_.GetMeta(kTimelineMeta);
      stored && !DecodeTimeline(*stored, timeline))
    return storage::Fatal("cannot read the timeline in the store");
  if (!DecodeEpochChain(store_.GetMeta(kEpochsMeta).value_or(""), applied_epochs_))
    return storage::Fatal("cannot read the epochs in the store");
  epoch_id_ = applied_epochs_.empty() ? 0 : applied_epochs_.epochs.back().id;
  {
    const std::lock_guard lock(mutex_);
    list_ = std::make_shared<const MemberList>(list.value_or(initial_));
    timeline_ = std::make_shared<const Timeline>(std::move(timeline));
    recorded_ = list.ok();
    taking_over_ = store_.GetMeta(kTakenOverMeta).has_value();
    downgrade_target_ = store_.GetMeta(kDowngradeMeta).value_or("");
    epochs_ = applied_epochs_;
  }
  UpdateTakesStamps();
  EndBatch();
}

// A restored store has its backup's chain before it has a feature level.
bool Cluster::HasEpochs() const {
  return list()->feature_level >= kEpochsLevel || !applied_epochs_.empty();
}

void Cluster::UpdateTakesStamps() { takes_stamps_ = HasEpochs() && !timeline()->is_pending(); }

uint64_t Cluster::ApplyStamp(const Stamp& stamp, raft::EntryId entry) {
  if (!takes_stamps_) return 0;
  if (stamp.epoch != epoch_id_) {
    const Position start{entry.index.value(), store_.applied_revision()};
    BeginEpoch({.id = stamp.epoch, .term = entry.term.value(), .start = start, .began = stamp.time},
               {start.index - 1, start.revision});
  }
  return applied_epochs_.epochs.back().number;
}

void Cluster::BeginEpoch(const Epoch& epoch, Position parent_end) {
  applied_epochs_.end = parent_end;
  applied_epochs_.Begin(epoch);
  store_.PutMeta(kEpochsMeta, EncodeEpochChain(applied_epochs_));
  epoch_id_ = epoch.id;
}

void Cluster::EndBatch() {
  // Until its timeline begins, a restored store stays at the end of its backup.
  if (applied_epochs_.empty() || !takes_stamps_) return;
  const std::lock_guard lock(mutex_);
  if (epochs_.empty() || epochs_.epochs.back().id != epoch_id_) epochs_ = applied_epochs_;
  epochs_.end = {store_.sequence().value(), store_.applied_revision()};
}

EpochChain Cluster::epochs() const {
  const std::lock_guard lock(mutex_);
  return epochs_;
}

EpochChain Cluster::epochs_of_timeline() const {
  const std::lock_guard lock(mutex_);
  const bool is_pending = timeline_->is_pending() && !WasSkipped(*timeline_, *list_);
  return is_pending ? EpochChain() : epochs_;
}

absl::StatusOr<EpochChain> ReadEpochChain(const kv::BackendReader& store) {
  const auto read = [&](const std::string& key) -> absl::StatusOr<std::string> {
    absl::StatusOr<std::string> value = store.Get(key);
    return absl::IsNotFound(value.status()) ? std::string() : std::move(value);
  };
  PINTLE_ASSIGN_OR_RETURN(const std::string epochs, read(kv::ServerKey(kEpochsMeta)));
  PINTLE_ASSIGN_OR_RETURN(const std::string stored_timeline, read(kv::ServerKey(kTimelineMeta)));
  PINTLE_ASSIGN_OR_RETURN(const std::string state, read(kv::StateKey()));
  EpochChain chain;
  Timeline timeline;
  if (!DecodeEpochChain(epochs, chain) || !DecodeTimeline(stored_timeline, timeline))
    return absl::DataLossError("cannot read the epochs in the store");
  if (const auto at = kv::ParseState(state); at && !chain.empty() && !timeline.is_pending())
    chain.end = {at->sequence.value(), at->revision};
  return chain;
}

void Cluster::Store(MemberList list) {
  base::FaultPoint("apply.members");
  WriteMemberList(list, [this](std::string_view name, std::string bytes) {
    store_.PutMeta(name, std::move(bytes));
  });
  {
    const std::lock_guard lock(mutex_);
    list_ = std::make_shared<const MemberList>(std::move(list));
    recorded_ = true;
  }
  UpdateTakesStamps();
  Notify();
}

void Cluster::Begin(const ClusterRequest& request) {
  MemberList list;
  if (!recorded() && DecodeInitialMembers(request, list)) Store(std::move(list));
}

void Cluster::Publish(std::string_view attributes, raft::Index index) {
  ClusterMember said;
  if (!recorded() || !DecodeAttributes(attributes, said)) return;
  MemberList now = *list();
  const auto member = std::ranges::find(now.members, said.id, &ClusterMember::id);
  if (member == now.members.end() || SaysTheSame(*member, said)) return;
  // Whoever lost its data is somebody else.
  if (member->data_dir != storage::DataDirId{} && member->data_dir != said.data_dir) return;
  if (member->feature_level != said.feature_level && member->feature_level != 0)
    release_change_index_ = index.value();
  member->name = std::move(said.name);
  member->client_urls = std::move(said.client_urls);
  member->data_dir = said.data_dir;
  member->feature_level = said.feature_level;
  Store(std::move(now));
}

void Cluster::RaiseFeatureLevel(const ClusterRequest& request) {
  uint32_t level = 0;
  MemberList now = *list();
  if (!recorded() || !DecodeFeatureLevel(request, level) || level <= now.feature_level) return;
  base::LogInfo("the cluster's feature level is now {}", level);
  now.feature_level = level;
  Store(std::move(now));
}

void Cluster::SetDowngrade(std::string_view body) {
  std::string target;
  if (!DecodeDowngrade(body, target) || target == downgrade_target()) return;
  base::LogInfo("{}", target.empty() ? "The server is in downgrade cancellation state"
                                     : "The server is ready to downgrade");
  store_.PutMeta(kDowngradeMeta, target);
  const std::lock_guard lock(mutex_);
  downgrade_target_ = std::move(target);
}

void Cluster::FinishTakeOver(const ClusterRequest& request) {
  if (!taking_over()) return;
  for (kv::auth::UserChangePassword& change : PasswordsIn(request))
    store_.Apply(kv::auth::Request(std::move(change)));
  store_.PutMeta(kTakenOverMeta, "");
  store_.BeginHashChain();
  base::LogInfo("finished the migration from etcd; all members now hold the same state");
  const std::lock_guard lock(mutex_);
  taking_over_ = false;
}

bool Cluster::BeginTimeline(std::string_view body, raft::EntryId entry) {
  const std::shared_ptr<const Timeline> before = timeline();
  TimelineStart start;
  if (!DecodeTimelineStart(body, start) || (start.survivor == 0 && !before->is_pending()))
    return false;
  const int64_t revision = store_.applied_revision();
  const bool raises = start.raises_revision || (before->is_pending() && before->raises_revision);
  Timeline next{
      .id = start.id,
      .kind = start.survivor == 0 ? Timeline::Kind::kRestored : Timeline::Kind::kRecovered,
      .began = start.now,
      .index = entry.index.value(),
      .first_revision = raises ? RaisedRevision(revision, start.now) : revision,
      .ancestors = before->LineageAt(revision),
      .former_cluster = before->is_pending() ? before->former_cluster : 0,
      .raises_revision = raises};
  if (!before->is_pending()) next.ancestors.front().unconfirmed = start.unconfirmed;
  next.ancestors.resize(std::min(next.ancestors.size(), Timeline::kMaxAncestors));
  for (const ClusterMember& member : members()) {
    if (start.survivor != 0 && member.id != start.survivor)
      next.dropped.push_back({.id = member.id, .peer_urls = member.peer_urls});
  }
  for (const ClusterMember& member : before->dropped) {
    if (next.dropped.size() < raft::kMaxMembers &&
        FindByPeerUrls(*list(), member.peer_urls) == nullptr)
      next.dropped.push_back(member);
  }
  std::ranges::sort(next.dropped, {}, &ClusterMember::id);
  if (raises) store_.RaiseRevision(next.first_revision);
  if (HasEpochs()) {
    // A backup can be made by hand, and its chain may not fit its records.
    if (applied_epochs_.end.revision > revision) applied_epochs_ = {};
    // A recovery has appended one entry before this one (force_new_cluster.cc).
    const Position before_entry{next.index - (start.survivor == 0 ? 1 : 2), revision};
    const bool is_backup = before->is_pending() && !applied_epochs_.empty();
    BeginEpoch({.id = start.id,
                .reason = before->is_pending() ? Epoch::Reason::kRestore : Epoch::Reason::kRecovery,
                .term = entry.term.value(),
                .start = {next.index, next.first_revision},
                .began = start.now},
               is_backup ? applied_epochs_.end : before_entry);
  }
  store_.PutMeta(kTimelineMeta, TimelineRecord(next, list()->feature_level));
  base::LogInfo("{} begins at revision {}{}", Describe(next), next.first_revision,
                raises ? "; earlier revisions are compacted" : "");
  {
    const std::lock_guard lock(mutex_);
    timeline_ = std::make_shared<const Timeline>(std::move(next));
    epochs_ = applied_epochs_;
  }
  UpdateTakesStamps();
  // Release 1.2.0 can be asked to recover a member whose list is only in a log that it cannot
  // apply. It then appends this entry, but not the removals that follow it otherwise.
  if (start.survivor != 0 && list()->feature_level >= kTypedStateLevel)
    Store(WithOnly(start.survivor, *list()));
  Notify();
  return raises;
}

bool WasSkipped(const Timeline& timeline, const MemberList& list) {
  return timeline.is_pending() && std::ranges::any_of(list.members, HasPublished);
}

std::shared_ptr<const Timeline> Cluster::timeline() const {
  const std::lock_guard lock(mutex_);
  return WasSkipped(*timeline_, *list_) ? first_timeline_ : timeline_;
}

bool Cluster::Change(uint64_t request_id, const ClusterRequest& request, bool joint) {
  MemberChange change;
  if (!recorded() || !DecodeMemberChange(request, change)) return true;
  MemberList now = *list();
  if (joint) {
    now.pending = {request_id, std::move(change)};
  } else {
    Apply(change, now);
  }
  Store(std::move(now));
  return !joint;
}

std::optional<uint64_t> Cluster::FinishChange() {
  MemberList now = *list();
  const std::optional<MemberList::Pending> pending = std::exchange(now.pending, std::nullopt);
  if (!pending) return std::nullopt;
  Apply(pending->change, now);
  Store(std::move(now));
  return pending->request_id;
}

std::shared_ptr<const MemberList> Cluster::list() const {
  const std::lock_guard lock(mutex_);
  return list_;
}

std::vector<raft::MemberId> Cluster::voters() const {
  std::vector<raft::MemberId> voters;
  const std::shared_ptr<const MemberList> now = list();
  for (const ClusterMember& member : now->members) {
    if (!member.is_learner) voters.emplace_back(member.id);
  }
  return voters;
}

bool Cluster::recorded() const {
  const std::lock_guard lock(mutex_);
  return recorded_;
}

bool Cluster::AwaitsRise() const {
  const std::lock_guard lock(mutex_);
  return recorded_ && list_->feature_level < kLowestFeatureLevel;
}

bool Cluster::taking_over() const {
  const std::lock_guard lock(mutex_);
  return taking_over_;
}

std::string Cluster::downgrade_target() const {
  const std::lock_guard lock(mutex_);
  return downgrade_target_;
}

bool Cluster::Published(const ClusterMember& member) const {
  const std::shared_ptr<const MemberList> now = list();
  const ClusterMember* known = now->Find(member.id);
  return known != nullptr && SaysTheSame(*known, member);
}

}  // namespace pintle::server::replica
