#include "server/takeover/etcd_entry.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "base/advice.h"
#include "base/byte_codec.h"
#include "kv/auth_types.h"
#include "server/replica/codec/proposal_codec.h"

namespace pintle::server::takeover {
namespace {

using replica::RequestKind;

// Of an InternalRaftRequest. An entry of the v2 API has it in that field, or is an
// etcdserverpb.Request itself, which has its method there.
constexpr uint32_t kIdField = 1;
constexpr uint32_t kV2Field = 2;

struct Request {
  uint32_t field = 0;  // 0: none, or an entry of the v2 API
  std::string_view body;
  std::string user;
  uint64_t auth_revision = 0;
};

Request Parse(std::string_view data) {
  Request request;
  base::ByteReader reader(data);
  base::WireField field;
  while (base::NextField(reader, field)) {
    if (field.number == kV2Field) return {};
    if (field.number == kHeaderField) {
      base::ByteReader header(field.bytes);
      base::WireField part;
      while (base::NextField(header, part)) {
        if (part.number == 2) request.user = part.bytes;
        if (part.number == 3) request.auth_revision = part.integer;
      }
    } else if (field.number != kIdField) {
      request.field = field.number;
      request.body = field.bytes;
    }
  }
  return reader.ok() ? request : Request();
}

enum class Meaning {
  kNothing,      // changes nothing that is kept
  kOfAnybody,    // etcd does not ask at apply who wants it
  kOfTheCaller,  // it does
  kUnknown,
};

Meaning MeaningOf(uint32_t field) {
  switch (field) {
    case 0:
    case 3:     // range
    case 1013:  // status of authentication; then users and roles that are asked for
    case 1102:
    case 1106:
    case 1107:
    case 1202:
    case 1205:
    case 1300:  // version of the cluster
    case 1301:  // name and client URLs of a member
    case 1302:  // a downgrade of etcd's
    case 9900:
      return Meaning::kNothing;
    case static_cast<uint32_t>(RequestKind::kCompaction):
    case static_cast<uint32_t>(RequestKind::kLeaseGrant):
    case static_cast<uint32_t>(RequestKind::kAlarm):
    case static_cast<uint32_t>(RequestKind::kLeaseCheckpoint):
    case static_cast<uint32_t>(RequestKind::kAuthenticate):
      return Meaning::kOfAnybody;
    case static_cast<uint32_t>(RequestKind::kPut):
    case static_cast<uint32_t>(RequestKind::kDeleteRange):
    case static_cast<uint32_t>(RequestKind::kTxn):
    case static_cast<uint32_t>(RequestKind::kLeaseRevoke):
    case static_cast<uint32_t>(RequestKind::kAuthEnable):
    case static_cast<uint32_t>(RequestKind::kAuthDisable):
    case static_cast<uint32_t>(RequestKind::kAuthUserAdd):
    case static_cast<uint32_t>(RequestKind::kAuthUserDelete):
    case static_cast<uint32_t>(RequestKind::kAuthUserChangePassword):
    case static_cast<uint32_t>(RequestKind::kAuthUserGrantRole):
    case static_cast<uint32_t>(RequestKind::kAuthUserRevokeRole):
    case static_cast<uint32_t>(RequestKind::kAuthRoleAdd):
    case static_cast<uint32_t>(RequestKind::kAuthRoleDelete):
    case static_cast<uint32_t>(RequestKind::kAuthRoleGrantPermission):
    case static_cast<uint32_t>(RequestKind::kAuthRoleRevokePermission):
      return Meaning::kOfTheCaller;
    default:
      return Meaning::kUnknown;
  }
}

// etcd 3.4 has every member hash it for itself, with a salt of its own; later ones hash it before.
bool HasPlainPassword(const Request& request) {
  const auto kind = static_cast<RequestKind>(request.field);
  if (kind != RequestKind::kAuthUserAdd && kind != RequestKind::kAuthUserChangePassword)
    return false;
  base::ByteReader reader(request.body);
  base::WireField field;
  while (base::NextField(reader, field)) {
    if (field.number == 2 && !field.bytes.empty()) return true;
  }
  return false;
}

// Of a LeaseGrantRequest. If a field is repeated, its last value counts.
std::string WithMinTtl(std::string_view grant, int64_t min_ttl_seconds) {
  constexpr uint32_t kTtlField = 1;
  int64_t ttl_seconds = 0;
  base::ByteReader reader(grant);
  for (base::WireField field; base::NextField(reader, field);) {
    if (field.number == kTtlField) ttl_seconds = static_cast<int64_t>(field.integer);
  }
  std::string raised(grant);
  if (ttl_seconds < min_ttl_seconds)
    base::AppendVarintField(raised, kTtlField, static_cast<uint64_t>(min_ttl_seconds));
  return raised;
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
      return WithMinTtl(request.body, settings.min_lease_ttl_seconds);
    case RequestKind::kLeaseRevoke:
      return WithUnchecked(request.body, kv::auth::Caller::kRevoker);
    case RequestKind::kTxn:
    case RequestKind::kAuthRoleGrantPermission:
      return WithUnchecked(request.body, settings.version ? ChecksMissingIn(*settings.version) : 0);
    default:
      return std::string(request.body);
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
  if (request.field != static_cast<uint32_t>(RequestKind::kLeaseGrant)) return std::nullopt;
  std::optional<int64_t> id;
  base::ByteReader reader(request.body);
  for (base::WireField field; base::NextField(reader, field);) {
    if (field.number == 2) id = static_cast<int64_t>(field.integer);
  }
  return id;
}

std::vector<Login> LoginsIn(raft::Index index, std::string_view data) {
  const Request request = Parse(data);
  if (request.field != static_cast<uint32_t>(RequestKind::kAuthenticate)) return {};
  std::string user;
  std::string prefix;
  base::ByteReader reader(request.body);
  for (base::WireField field; base::NextField(reader, field);) {
    if (field.number == 1) user = field.bytes;
    if (field.number == 3) prefix = field.bytes;
  }
  if (prefix.empty()) return {};
  return {{user, absl::StrCat(prefix, ".", index.value())},
          {user, absl::StrCat(prefix, ".", index.value() - 1)}};
}

}  // namespace pintle::server::takeover
