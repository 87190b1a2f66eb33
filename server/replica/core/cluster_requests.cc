#include "server/replica/core/cluster_requests.h"

#include "proto/pintle/state.pb.h"
#include "server/replica/membership/fixed_layouts.h"

namespace pintle::server::replica {
namespace {

// Without the record `members`, older releases would take the store for that of a new cluster.
// They cannot decode this text, so they stop. It is hashed, and must never change.
constexpr char kMembersMoved[] = "see member_list";

std::string EncodeTypedMemberList(const MemberList& list) {
  pintlepb::MemberList message;
  ToProto(list, message);
  return message.SerializeAsString();
}

}  // namespace

ClusterRequest InitialMembersRequest(const MemberList& list) {
  return {RequestKind::kInitialMembers, EncodeTypedMemberList(list)};
}

ClusterRequest MemberChangeRequest(const MemberChange& change) {
  pintlepb::MemberChange message;
  ToProto(change, message);
  return {RequestKind::kMembershipChange, message.SerializeAsString()};
}

ClusterRequest MigrationEndRequest(const kv::auth::AuthState& auth) {
  pintlepb::MigrationEnd message;
  for (const auto& [name, user] : auth.users()) {
    if (user->no_password || user->password_hash.empty()) continue;
    pintlepb::MigrationEnd::Password& password = *message.add_passwords();
    password.set_user(name);
    password.set_hash(user->password_hash);
  }
  return {RequestKind::kMigrationEnd, message.SerializeAsString()};
}

ClusterRequest FeatureLevelRequest(uint32_t level) {
  pintlepb::FeatureLevelRise message;
  message.set_level(level);
  return {RequestKind::kFeatureLevelRise, message.SerializeAsString()};
}

void WriteMemberList(const MemberList& list,
                     absl::FunctionRef<void(std::string_view name, std::string bytes)> put) {
  if (list.feature_level < kTypedStateLevel) return put(kMembersMeta, EncodeFixedMemberList(list));
  put(kMemberListMeta, EncodeTypedMemberList(list));
  put(kMembersMeta, kMembersMoved);
}

std::string TimelineRecord(const Timeline& timeline, uint32_t level) {
  return level < kTypedStateLevel ? EncodeFixedTimeline(timeline) : EncodeTimeline(timeline);
}

}  // namespace pintle::server::replica
