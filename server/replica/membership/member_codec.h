// Reads what members replicate about their cluster: the member list's record, and the bodies of the
// log entries that change it (docs/formats/members.md). Pure functions, any thread.
//
// From kTypedStateLevel on, these are messages of proto/pintle/state.proto. Below it they have
// fixed layouts, which stay readable because old data must open. The record's name or the request's
// kind says which it is. core/cluster_requests.h has the writers.
//
// Limits: raft::kMaxMembers, 64 URLs in a list, and MemberList::kMaxRemoved. Functions that return
// bool return false for what is malformed or beyond them.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "kv/auth_request.h"
#include "kv/backend.h"
#include "kv/store.h"
#include "server/replica/feature_level.h"
#include "server/replica/membership/member_list.h"

namespace pintlepb {
class Member;
class MemberChange;
class MemberList;
}  // namespace pintlepb

namespace pintle::server::replica {

// Of the fixed layouts: the record's first byte, and a member's flags.
inline constexpr char kFixedListFormat = 1;
inline constexpr char kFixedLearnerFlag = 1;
inline constexpr char kFixedPromotesItselfFlag = 2;

struct ClusterRequest {
  RequestKind kind{};
  std::string body;
};

void ToProto(const ClusterMember& member, pintlepb::Member& message);
void ToProto(const MemberChange& change, pintlepb::MemberChange& message);
void ToProto(const MemberList& list, pintlepb::MemberList& message);
bool FromProto(const pintlepb::Member& message, ClusterMember& member);
bool FromProto(const pintlepb::MemberChange& message, MemberChange& change);
bool FromProto(const pintlepb::MemberList& message, MemberList& list);

bool DecodeFixedMemberList(std::string_view bytes, MemberList& list);
bool DecodeFixedMemberChange(std::string_view bytes, MemberChange& change);

// NOT_FOUND: the store has no list yet. DATA_LOSS: it cannot be decoded. `get` returns the record
// of a name, or NOT_FOUND; its other errors are passed on.
absl::StatusOr<MemberList> ReadMemberList(
    absl::FunctionRef<absl::StatusOr<std::string>(std::string_view name)> get);
absl::StatusOr<MemberList> ReadMemberList(const kv::BackendReader& content);
absl::StatusOr<MemberList> ReadMemberList(const kv::Store& store);

// Each takes both kinds of its request.
bool DecodeInitialMembers(const ClusterRequest& request, MemberList& list);
bool DecodeMemberChange(const ClusterRequest& request, MemberChange& change);
bool DecodeFeatureLevel(const ClusterRequest& request, uint32_t& level);
std::vector<kv::auth::UserChangePassword> PasswordsIn(const ClusterRequest& migration_end);

// The body of a kMemberAttributes request, which is the same at every level.
std::string EncodeAttributes(const ClusterMember& member);
bool DecodeAttributes(std::string_view body, ClusterMember& member);

}  // namespace pintle::server::replica
