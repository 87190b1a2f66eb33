#include "server/replica/cluster/cluster.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_format.h"
#include "base/byte_codec.h"
#include "base/check.h"
#include "base/fault_point.h"
#include "base/log.h"
#include "raft/membership.h"
#include "server/replica/codec/downgrade_codec.h"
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

}  // namespace

std::string EncodeAttributes(const ClusterMember& member) {
  std::string attributes;
  base::AppendBytesField(attributes, 1, member.name);
  for (const auto& url : member.client_urls) base::AppendMessageField(attributes, 2, url);
  std::string data_dir;
  base::AppendFixed64(data_dir, member.data_dir.high);
  base::AppendFixed64(data_dir, member.data_dir.low);
  std::string out;
  base::AppendVarintField(out, 1, member.id);
  base::AppendMessageField(out, 2, attributes);
  base::AppendMessageField(out, 3, data_dir);
  base::AppendVarintField(out, 4, member.feature_level);
  return out;
}

bool DecodeAttributes(std::string_view body, ClusterMember& member) {
  base::ByteReader reader(body);
  base::WireField field;
  while (base::NextField(reader, field)) {
    if (field.number == 1) member.id = field.integer;
    if (field.number == 4) member.feature_level = static_cast<uint32_t>(field.integer);
    if (field.number == 3) {
      base::ByteReader id(field.bytes);
      if (!id.TakeFixed64(member.data_dir.high) || !id.TakeFixed64(member.data_dir.low)) {
        return false;
      }
    }
    if (field.number != 2) continue;
    base::ByteReader attributes(field.bytes);
    base::WireField attribute;
    while (base::NextField(attributes, attribute)) {
      if (attribute.number == 1) member.name = std::string(attribute.bytes);
      if (attribute.number == 2) member.client_urls.emplace_back(attribute.bytes);
    }
  }
  return reader.ok();
}

std::string EncodeFeatureLevel(uint32_t level) {
  std::string out;
  base::AppendFixed32(out, level);
  return out;
}

std::string EncodePasswords(const kv::auth::AuthState& auth, uint32_t feature_level) {
  std::string out(feature_level >= 4 ? 2 : 0, '\0');
  for (const auto& [name, user] : auth.users()) {
    if (user->no_password || user->password_hash.empty()) continue;
    for (const std::string& text : {name, user->password_hash}) {
      base::AppendVarint(out, text.size());
      out += text;
    }
  }
  return out;
}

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
  Load();
  Notify();
}

void Cluster::Load() {
  MemberList list = initial_;
  const std::optional<std::string> bytes = store_.GetMeta(kMembersMeta);
  if (bytes && !DecodeMemberList(*bytes, list)) {
    return storage::Fatal(
        "cannot read the member list in the store: it was written by a newer version");
  }
  Timeline timeline = *first_timeline_;
  if (const auto stored = store_.GetMeta(kTimelineMeta);
      stored && !DecodeTimeline(*stored, timeline))
    return storage::Fatal("cannot read the timeline in the store");
  {
    const std::lock_guard lock(mutex_);
    list_ = std::make_shared<const MemberList>(std::move(list));
    timeline_ = std::make_shared<const Timeline>(std::move(timeline));
    recorded_ = bytes.has_value();
    taking_over_ = store_.GetMeta(kTakenOverMeta).has_value();
    downgrade_target_ = store_.GetMeta(kDowngradeMeta).value_or("");
  }
}

void Cluster::Store(MemberList list) {
  base::FaultPoint("apply.members");
  store_.PutMeta(kMembersMeta, EncodeMemberList(list));
  {
    const std::lock_guard lock(mutex_);
    list_ = std::make_shared<const MemberList>(std::move(list));
    recorded_ = true;
  }
  Notify();
}

void Cluster::Begin(std::string_view first_members) {
  MemberList list;
  if (!recorded() && DecodeMemberList(first_members, list)) Store(std::move(list));
}

void Cluster::Publish(std::string_view attributes) {
  ClusterMember said;
  if (!recorded() || !DecodeAttributes(attributes, said)) return;
  MemberList now = *list();
  const auto member = std::ranges::find(now.members, said.id, &ClusterMember::id);
  if (member == now.members.end() || SaysTheSame(*member, said)) return;
  // Whoever lost its data is somebody else.
  if (member->data_dir != storage::DataDirId{} && member->data_dir != said.data_dir) return;
  member->name = std::move(said.name);
  member->client_urls = std::move(said.client_urls);
  member->data_dir = said.data_dir;
  member->feature_level = said.feature_level;
  Store(std::move(now));
}

void Cluster::RaiseFeatureLevel(std::string_view body) {
  base::ByteReader reader(body);
  uint32_t level = 0;
  MemberList now = *list();
  if (!recorded() || !reader.TakeFixed32(level) || level <= now.feature_level) return;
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

void Cluster::FinishTakeOver(std::string_view passwords) {
  if (!taking_over()) return;
  base::ByteReader reader(passwords);
  std::string_view name;
  std::string_view hash;
  bool keeps_revision = false;
  while (!reader.empty() && reader.TakeDelimited(name) && reader.TakeDelimited(hash)) {
    if (name.empty()) {
      keeps_revision = true;
      continue;
    }
    store_.Apply(kv::auth::Request(
        kv::auth::UserChangePassword{std::string(name), std::string(hash), keeps_revision}));
  }
  store_.PutMeta(kTakenOverMeta, "");
  store_.BeginHashChain();
  base::LogInfo("finished the migration from etcd; all members now hold the same state");
  const std::lock_guard lock(mutex_);
  taking_over_ = false;
}

bool Cluster::BeginTimeline(std::string_view body, raft::Index index) {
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
      .index = index.value(),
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
  store_.PutMeta(kTimelineMeta, EncodeTimeline(next));
  base::LogInfo("{} begins at revision {}{}", Describe(next), next.first_revision,
                raises ? "; earlier revisions are compacted" : "");
  {
    const std::lock_guard lock(mutex_);
    timeline_ = std::make_shared<const Timeline>(std::move(next));
  }
  Notify();
  return raises;
}

bool WasSkipped(const Timeline& timeline, const MemberList& list) {
  const auto has_published = [](const ClusterMember& member) {
    return member.data_dir != storage::DataDirId{};
  };
  return timeline.is_pending() && std::ranges::any_of(list.members, has_published);
}

std::shared_ptr<const Timeline> Cluster::timeline() const {
  const std::lock_guard lock(mutex_);
  return WasSkipped(*timeline_, *list_) ? first_timeline_ : timeline_;
}

bool Cluster::Change(uint64_t request_id, std::string_view body, bool joint) {
  MemberChange change;
  if (!recorded() || !DecodeMemberChange(body, change)) return true;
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
