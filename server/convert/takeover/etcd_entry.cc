#include "server/convert/takeover/etcd_entry.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "base/advice.h"
#include "base/byte_codec.h"
#include "base/check.h"
#include "kv/auth_types.h"
#include "proto/etcd/files.pb.h"
#include "proto/etcd/rpc.pb.h"
#include "proto/parse.h"
#include "server/replica/codec/proposal_codec.h"

namespace pintle::server::takeover {
namespace {

using replica::RequestKind;

using RaftRequest = etcdfilepb::InternalRaftRequest;

struct Request {
  int field = 0;  // 0: none, or an entry of the v2 API
  std::string body;
  std::string user;
  uint64_t auth_revision = 0;
};

Request Parse(std::string_view data) {
  RaftRequest message;
  if (!proto::Parse(data, message) || message.has_v2()) return {};
  if (!message.unknown_fields().empty())
    return {.field = message.unknown_fields().field(0).number()};
  const auto* field = RaftRequest::descriptor()->FindFieldByNumber(message.request_case());
  if (field == nullptr) return {};
  return {field->number(), RaftRequest::GetReflection()->GetString(message, field),
          message.header().user(), message.header().auth_revision()};
}

// A body that cannot be parsed counts as far as it could. Applying it fails later, as in etcd.
template <typename Body>
Body BodyAs(const Request& request) {
  Body body;
  proto::Parse(request.body, body);
  return body;
}

enum class Meaning {
  kNothing,      // changes nothing that is kept
  kOfAnybody,    // etcd does not ask at apply who wants it
  kOfTheCaller,  // it does
  kUnknown,
};

Meaning MeaningOf(int field) {
  switch (field) {
    case RaftRequest::REQUEST_NOT_SET:
    case RaftRequest::kRange:
    case RaftRequest::kAuthStatus:
    case RaftRequest::kUserGet:
    case RaftRequest::kUserList:
    case RaftRequest::kRoleList:
    case RaftRequest::kRoleGet:
    case RaftRequest::kClusterVersionSet:
    case RaftRequest::kMemberAttributesSet:
    case RaftRequest::kDowngradeInfoSet:
    case RaftRequest::kDowngradeVersionTest:
      return Meaning::kNothing;
    case RaftRequest::kCompaction:
    case RaftRequest::kLeaseGrant:
    case RaftRequest::kAlarm:
    case RaftRequest::kLeaseCheckpoint:
    case RaftRequest::kAuthenticate:
      return Meaning::kOfAnybody;
    case RaftRequest::kPut:
    case RaftRequest::kDeleteRange:
    case RaftRequest::kTxn:
    case RaftRequest::kLeaseRevoke:
    case RaftRequest::kAuthEnable:
    case RaftRequest::kAuthDisable:
    case RaftRequest::kUserAdd:
    case RaftRequest::kUserDelete:
    case RaftRequest::kUserChangePassword:
    case RaftRequest::kUserGrantRole:
    case RaftRequest::kUserRevokeRole:
    case RaftRequest::kRoleAdd:
    case RaftRequest::kRoleDelete:
    case RaftRequest::kRoleGrantPermission:
    case RaftRequest::kRoleRevokePermission:
      return Meaning::kOfTheCaller;
    default:
      return Meaning::kUnknown;
  }
}

// etcd 3.4 has every member hash it for itself, with a salt of its own; later ones hash it before.
bool HasPlainPassword(const Request& request) {
  return (request.field == RaftRequest::kUserAdd ||
          request.field == RaftRequest::kUserChangePassword) &&
         !BodyAs<etcdfilepb::NamedRequest>(request).password().empty();
}

// The TTL is appended, since the last value of a field counts.
std::string WithMinTtl(const Request& grant, int64_t min_ttl_seconds) {
  etcdserverpb::LeaseGrantRequest raised;
  if (BodyAs<etcdserverpb::LeaseGrantRequest>(grant).ttl() < min_ttl_seconds)
    raised.set_ttl(min_ttl_seconds);
  return grant.body + raised.SerializeAsString();
}

kv::auth::Caller CallerOf(const Request& request, Meaning meaning) {
  if (meaning == Meaning::kOfAnybody) return kv::auth::Caller::Cluster();
  if (request.user.empty()) return {};
  return kv::auth::Caller::User(request.user, request.auth_revision);
}

// A client's own field of that number stays in what etcd logs, so the last word is always ours.
std::string WithUnchecked(std::string_view body, uint8_t unchecked) {
  std::string noted(body);
  base::AppendVarint(noted, uint64_t{replica::kUncheckedField} << 3);
  base::AppendVarint(noted, unchecked);
  return noted;
}

std::string BodyOf(const Request& request, const EtcdSettings& settings) {
  switch (static_cast<RequestKind>(request.field)) {
    case RequestKind::kLeaseGrant:
      return WithMinTtl(request, settings.min_lease_ttl_seconds);
    case RequestKind::kLeaseRevoke:
      return WithUnchecked(request.body, kv::auth::Caller::kRevoker);
    case RequestKind::kTxn:
    case RequestKind::kAuthRoleGrantPermission:
      return WithUnchecked(request.body, settings.version ? ChecksMissingIn(*settings.version) : 0);
    default:
      return request.body;
  }
}

}  // namespace

// The advice is separate because it applies to a stopped etcd only. A live migration omits it.
absl::Status RefusedEntry(const raft::EntryId& id, std::string_view what) {
  return base::WithAdvice(
      absl::FailedPreconditionError(absl::StrCat("etcd's WAL has ", std::string(what), " at entry ",
                                                 id.index.value(),
                                                 " that is not yet in its database")),
      "start this member's etcd again, write any key (etcdctl put), stop it, and restart Pintle");
}

absl::StatusOr<raft::Entry> Translated(const raft::EntryId& id, EtcdEntryType type,
                                       std::string_view data, const EtcdSettings& settings) {
  if (type != EtcdEntryType::kNormal) return RefusedEntry(id, "a membership change");
  if (data.empty()) return raft::Entry{.id = id, .kind = raft::EntryKind::kNoOp};
  const Request request = Parse(data);
  const Meaning meaning = MeaningOf(request.field);
  if (meaning == Meaning::kNothing) return raft::Entry{.id = id};
  if (meaning == Meaning::kUnknown)
    return RefusedEntry(id, absl::StrCat("a request of unknown kind ", request.field));
  if (HasPlainPassword(request)) return RefusedEntry(id, "a password change");
  return raft::Entry{
      .id = id,
      .payload = replica::EncodeProposal(0, static_cast<RequestKind>(request.field),
                                         BodyOf(request, settings), CallerOf(request, meaning))};
}

bool KeepsContent(EtcdEntryType type, std::string_view data) {
  return type != EtcdEntryType::kNormal || data.empty() ||
         MeaningOf(Parse(data).field) == Meaning::kNothing;
}

std::optional<int64_t> LeaseGrantedIn(std::string_view data) {
  const Request request = Parse(data);
  if (request.field != RaftRequest::kLeaseGrant) return std::nullopt;
  return BodyAs<etcdserverpb::LeaseGrantRequest>(request).id();  // etcd chooses it before it logs
}

std::vector<Login> LoginsIn(raft::Index index, std::string_view data) {
  const Request request = Parse(data);
  if (request.field != RaftRequest::kAuthenticate) return {};
  const auto login = BodyAs<etcdfilepb::NamedRequest>(request);
  if (login.simple_token().empty()) return {};
  return {{login.name(), absl::StrCat(login.simple_token(), ".", index.value())},
          {login.name(), absl::StrCat(login.simple_token(), ".", index.value() - 1)}};
}

std::string EncodeEtcdRequest(uint64_t id, const replica::DecodedProposal& proposal) {
  RaftRequest message;
  const auto* field = RaftRequest::descriptor()->FindFieldByNumber(static_cast<int>(proposal.kind));
  PINTLE_CHECK(field != nullptr && field->containing_oneof() != nullptr,
               "etcd has no such request");
  RaftRequest::GetReflection()->SetString(&message, field, std::string(proposal.body));
  message.mutable_header()->set_id(id);
  message.mutable_header()->set_user(proposal.caller.user);
  message.mutable_header()->set_auth_revision(proposal.caller.auth_revision);
  return message.SerializeAsString();
}

}  // namespace pintle::server::takeover
