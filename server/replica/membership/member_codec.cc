#include "server/replica/membership/member_codec.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "base/byte_codec.h"
#include "base/status_macros.h"
#include "kv/record/record.h"
#include "proto/parse.h"
#include "proto/pintle/state.pb.h"
#include "raft/membership.h"

namespace pintle::server::replica {
namespace {

constexpr size_t kMaxMemberUrls = 64;

bool IsValidChange(const MemberChange& change) {
  return change.kind >= MemberChange::Kind::kAdd && change.kind <= MemberChange::Kind::kPromote &&
         change.peer_urls.size() <= kMaxMemberUrls;
}

bool TakeUrls(base::ByteReader& reader, std::vector<std::string>& urls) {
  uint32_t count = 0;
  if (!reader.TakeFixed32(count) || count > kMaxMemberUrls) return false;
  urls.assign(count, "");
  return std::ranges::all_of(urls, [&](std::string& url) { return reader.TakeText(url); });
}

bool TakeClusterMember(base::ByteReader& reader, ClusterMember& member) {
  uint8_t flags = 0;
  if (!reader.TakeFixed64(member.id) || !reader.TakeByte(flags) ||
      !reader.TakeFixed64(member.replaces) || !reader.TakeFixed64(member.data_dir.high) ||
      !reader.TakeFixed64(member.data_dir.low) || !reader.TakeFixed32(member.feature_level) ||
      !reader.TakeText(member.name) || !TakeUrls(reader, member.peer_urls) ||
      !TakeUrls(reader, member.client_urls)) {
    return false;
  }
  member.is_learner = (flags & kFixedLearnerFlag) != 0;
  member.promotes_itself = (flags & kFixedPromotesItselfFlag) != 0;
  return (flags & ~(kFixedLearnerFlag | kFixedPromotesItselfFlag)) == 0;
}

bool DecodeTypedMemberList(std::string_view bytes, MemberList& list) {
  pintlepb::MemberList message;
  return proto::Parse(bytes, message) && FromProto(message, list);
}

}  // namespace

void ToProto(const ClusterMember& member, pintlepb::Member& message) {
  message.set_id(member.id);
  *message.mutable_peer_urls() = {member.peer_urls.begin(), member.peer_urls.end()};
  message.set_is_learner(member.is_learner);
  message.set_promotes_itself(member.promotes_itself);
  message.set_replaces(member.replaces);
  message.set_name(member.name);
  *message.mutable_client_urls() = {member.client_urls.begin(), member.client_urls.end()};
  message.set_data_dir_high(member.data_dir.high);
  message.set_data_dir_low(member.data_dir.low);
  message.set_feature_level(member.feature_level);
}

bool FromProto(const pintlepb::Member& message, ClusterMember& member) {
  member = {.id = message.id(),
            .name = message.name(),
            .peer_urls = {message.peer_urls().begin(), message.peer_urls().end()},
            .client_urls = {message.client_urls().begin(), message.client_urls().end()},
            .is_learner = message.is_learner(),
            .promotes_itself = message.promotes_itself(),
            .replaces = message.replaces(),
            .data_dir = {.high = message.data_dir_high(), .low = message.data_dir_low()},
            .feature_level = message.feature_level()};
  return std::max(member.peer_urls.size(), member.client_urls.size()) <= kMaxMemberUrls;
}

void ToProto(const MemberChange& change, pintlepb::MemberChange& message) {
  message.set_kind(static_cast<pintlepb::MemberChange::Kind>(change.kind));
  message.set_id(change.id);
  *message.mutable_peer_urls() = {change.peer_urls.begin(), change.peer_urls.end()};
  message.set_learner(change.learner);
  message.set_replaces(change.replaces);
}

bool FromProto(const pintlepb::MemberChange& message, MemberChange& change) {
  if (!pintlepb::MemberChange::Kind_IsValid(message.kind())) return false;
  change = {.kind = static_cast<MemberChange::Kind>(message.kind()),
            .id = message.id(),
            .peer_urls = {message.peer_urls().begin(), message.peer_urls().end()},
            .learner = message.learner(),
            .replaces = message.replaces()};
  return IsValidChange(change);
}

void ToProto(const MemberList& list, pintlepb::MemberList& message) {
  message.set_feature_level(list.feature_level);
  for (const ClusterMember& member : list.members) ToProto(member, *message.add_members());
  for (const uint64_t id : list.removed) message.add_removed(id);
  if (!list.pending) return;
  ToProto(list.pending->change, *message.mutable_pending());
  message.set_pending_request_id(list.pending->request_id);
}

bool FromProto(const pintlepb::MemberList& message, MemberList& list) {
  list = {.removed = {message.removed().begin(), message.removed().end()},
          .feature_level = message.feature_level()};
  if (std::cmp_greater(message.members_size(), raft::kMaxMembers) ||
      list.removed.size() > MemberList::kMaxRemoved)
    return false;
  for (const pintlepb::Member& member : message.members()) {
    if (!FromProto(member, list.members.emplace_back())) return false;
  }
  if (!message.has_pending()) return true;
  list.pending = MemberList::Pending{.request_id = message.pending_request_id()};
  return FromProto(message.pending(), list.pending->change);
}

bool DecodeFixedMemberList(std::string_view bytes, MemberList& list) {
  list = {};
  base::ByteReader reader(bytes);
  uint8_t format = 0;
  uint32_t count = 0;
  if (!reader.TakeByte(format) || format != kFixedListFormat ||
      !reader.TakeFixed32(list.feature_level) || !reader.TakeFixed32(count) ||
      count > raft::kMaxMembers) {
    return false;
  }
  list.members.resize(count);
  for (ClusterMember& member : list.members) {
    if (!TakeClusterMember(reader, member)) return false;
  }
  if (!reader.TakeFixed32(count) || count > MemberList::kMaxRemoved) return false;
  list.removed.resize(count);
  for (uint64_t& id : list.removed) {
    if (!reader.TakeFixed64(id)) return false;
  }
  if (reader.empty()) return true;
  list.pending = MemberList::Pending{};
  return reader.TakeFixed64(list.pending->request_id) &&
         DecodeFixedMemberChange(reader.rest(), list.pending->change);
}

bool DecodeFixedMemberChange(std::string_view bytes, MemberChange& change) {
  base::ByteReader reader(bytes);
  uint8_t kind = 0;
  uint8_t learner = 0;
  if (!reader.TakeByte(kind) || !reader.TakeFixed64(change.id) || !reader.TakeByte(learner) ||
      !reader.TakeFixed64(change.replaces) || !TakeUrls(reader, change.peer_urls) ||
      !reader.empty()) {
    return false;
  }
  change.kind = static_cast<MemberChange::Kind>(kind);
  change.learner = learner == 1;
  return IsValidChange(change) && (learner == 0 || learner == 1);
}

absl::StatusOr<MemberList> ReadMemberList(
    absl::FunctionRef<absl::StatusOr<std::string>(std::string_view name)> get) {
  const absl::StatusOr<std::string> typed = get(kMemberListMeta);
  const bool is_fixed = absl::IsNotFound(typed.status());
  PINTLE_ASSIGN_OR_RETURN(const std::string bytes, is_fixed ? get(kMembersMeta) : typed);
  MemberList list;
  if (is_fixed ? DecodeFixedMemberList(bytes, list) : DecodeTypedMemberList(bytes, list))
    return list;
  return absl::DataLossError(
      "cannot read the member list in the store: it is corrupt, or a newer version wrote it");
}

absl::StatusOr<MemberList> ReadMemberList(const kv::BackendReader& content) {
  return ReadMemberList([&](std::string_view name) { return content.Get(kv::ServerKey(name)); });
}

absl::StatusOr<MemberList> ReadMemberList(const kv::Store& store) {
  return ReadMemberList([&](std::string_view name) -> absl::StatusOr<std::string> {
    if (std::optional<std::string> bytes = store.GetMeta(name)) return *std::move(bytes);
    return absl::NotFoundError("the store has no member list yet");
  });
}

bool DecodeInitialMembers(const ClusterRequest& request, MemberList& list) {
  return request.kind == RequestKind::kFirstMembers ? DecodeFixedMemberList(request.body, list)
                                                    : DecodeTypedMemberList(request.body, list);
}

bool DecodeMemberChange(const ClusterRequest& request, MemberChange& change) {
  if (request.kind == RequestKind::kMemberChange)
    return DecodeFixedMemberChange(request.body, change);
  pintlepb::MemberChange message;
  return proto::Parse(request.body, message) && FromProto(message, change);
}

bool DecodeFeatureLevel(const ClusterRequest& request, uint32_t& level) {
  if (request.kind == RequestKind::kFeatureLevel)
    return base::ByteReader(request.body).TakeFixed32(level);
  pintlepb::FeatureLevelRise message;
  if (!proto::Parse(request.body, message)) return false;
  level = message.level();
  return true;
}

std::vector<kv::auth::UserChangePassword> PasswordsIn(const ClusterRequest& migration_end) {
  std::vector<kv::auth::UserChangePassword> changes;
  if (migration_end.kind == RequestKind::kTakenOver) {
    base::ByteReader reader(migration_end.body);
    bool keeps_revision = false;
    for (std::string_view user, hash; reader.TakeDelimited(user) && reader.TakeDelimited(hash);) {
      keeps_revision |= user.empty();
      if (!user.empty()) changes.push_back({std::string(user), std::string(hash), keeps_revision});
    }
  } else if (pintlepb::MigrationEnd message; proto::Parse(migration_end.body, message)) {
    for (const auto& password : message.passwords())
      changes.push_back({password.user(), password.hash(), /*keeps_revision=*/true});
  }
  return changes;
}

std::string EncodeAttributes(const ClusterMember& member) {
  pintlepb::MemberAttributes message;
  message.set_member_id(member.id);
  message.mutable_attributes()->set_name(member.name);
  for (const auto& url : member.client_urls) message.mutable_attributes()->add_client_urls(url);
  base::AppendFixed64(*message.mutable_data_dir(), member.data_dir.high);
  base::AppendFixed64(*message.mutable_data_dir(), member.data_dir.low);
  message.set_feature_level(member.feature_level);
  return message.SerializeAsString();
}

bool DecodeAttributes(std::string_view body, ClusterMember& member) {
  pintlepb::MemberAttributes message;
  if (!proto::Parse(body, message)) return false;
  const auto& urls = message.attributes().client_urls();
  member = {.id = message.member_id(),
            .name = message.attributes().name(),
            .client_urls = {urls.begin(), urls.end()},
            .feature_level = message.feature_level()};
  base::ByteReader id(message.data_dir());
  return id.empty() ||
         (id.TakeFixed64(member.data_dir.high) && id.TakeFixed64(member.data_dir.low));
}

}  // namespace pintle::server::replica
