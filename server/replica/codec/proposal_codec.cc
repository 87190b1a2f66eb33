#include "server/replica/codec/proposal_codec.h"

#include <string>

#include "base/byte_codec.h"
#include "server/replica/author.h"

namespace pintle::server::replica {
namespace {

using kv::auth::Caller;

constexpr uint64_t kOrigins = 4;

uint8_t UncheckedIn(const DecodedProposal& proposal) {
  if (proposal.kind != RequestKind::kTxn && proposal.kind != RequestKind::kLeaseRevoke &&
      proposal.kind != RequestKind::kAuthRoleGrantPermission)
    return 0;
  uint8_t unchecked = 0;
  base::ByteReader reader(proposal.body);
  for (base::WireField field; base::NextField(reader, field);) {
    if (field.number == kUncheckedField) unchecked = static_cast<uint8_t>(field.integer);
  }
  return unchecked;
}

}  // namespace

raft::Payload EncodeProposal(uint64_t request_id, RequestKind kind, std::string_view body,
                             const Caller& caller) {
  thread_local base::ByteArena arena;
  const uint64_t head =
      static_cast<uint64_t>(kind) * kOrigins + static_cast<uint64_t>(caller.origin);
  std::string front;  // short enough to need no allocation, without a user
  base::AppendFixed64(front, request_id);
  base::AppendVarint(front, head);
  if (caller.origin == Caller::Origin::kUser) {
    base::AppendVarint(front, caller.user.size());
    front.append(caller.user);
    base::AppendVarint(front, caller.auth_revision);
  }
  return arena.Join({front, body});
}

bool IsProposalOf(RequestKind kind, std::string_view payload) {
  base::ByteReader reader(payload);
  uint64_t head = 0;
  return reader.TakeFixed64(head) && reader.TakeVarint(head) &&
         head / kOrigins == static_cast<uint64_t>(kind);
}

bool DecodeProposal(std::string_view payload, DecodedProposal& proposal) {
  base::ByteReader reader(payload);
  uint64_t head = 0;
  if (!reader.TakeFixed64(proposal.request_id) || !reader.TakeVarint(head)) return false;
  if (head / kOrigins > UINT16_MAX || head % kOrigins > uint64_t{2}) return false;
  proposal.kind = static_cast<RequestKind>(head / kOrigins);
  proposal.caller.origin = static_cast<Caller::Origin>(head % kOrigins);
  proposal.caller.user.clear();
  proposal.caller.auth_revision = 0;
  if (proposal.caller.origin == Caller::Origin::kUser) {
    std::string_view user;
    if (!reader.TakeDelimited(user) || !reader.TakeVarint(proposal.caller.auth_revision)) {
      return false;
    }
    proposal.caller.user = user;
  }
  proposal.body = reader.rest();
  proposal.caller.unchecked = proposal.request_id == 0 ? UncheckedIn(proposal) : 0;
  return true;
}

std::string_view AuthorOf(const DecodedProposal& proposal) {
  static const auto* const kExpiry =
      new std::string(EncodeAuthor({.source = Author::Source::kLeaseExpiry}));
  // With a zero byte, a name could pass for a whole author.
  std::string_view user = std::string_view(proposal.caller.user).substr(0, kMaxNameBytes);
  if (user.find('\0') != std::string_view::npos) user = {};
  // The etcd port keeps a client's own field from passing for the note, but etcd does not.
  if (proposal.request_id == 0) return user;
  if (proposal.kind == RequestKind::kLeaseRevoke &&
      proposal.caller.origin == Caller::Origin::kCluster)
    return *kExpiry;
  std::string_view body = proposal.body;
  const std::string_view noted = TakeAuthorNote(body);
  return noted.empty() ? user : noted;
}

}  // namespace pintle::server::replica
