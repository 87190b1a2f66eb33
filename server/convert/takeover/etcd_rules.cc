#include "server/convert/takeover/etcd_rules.h"

#include <algorithm>
#include <memory>
#include <variant>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_split.h"
#include "base/status_macros.h"
#include "kv/auth/authorize.h"
#include "kv/store.h"
#include "server/convert/takeover/etcd_entry.h"
#include "server/replica/codec/command_codec.h"
#include "server/replica/codec/proposal_codec.h"

namespace pintle::server::takeover {
namespace {

using kv::auth::Caller;

struct UserTxn {
  Caller caller;
  kv::Command command;  // refers to the entry
};

bool IsCheckedLater(const kv::TxnOp& op) {
  const auto* put = std::get_if<kv::PutRequest>(&op);
  return put != nullptr ? put->prev_kv || static_cast<bool>(put->lease)
                        : std::holds_alternative<std::shared_ptr<kv::TxnRequest>>(op);
}

std::optional<UserTxn> TxnThatDepends(const raft::Entry& entry) {
  replica::DecodedProposal proposal;
  if (entry.kind != raft::EntryKind::kNormal || !replica::DecodeProposal(entry.bytes(), proposal) ||
      proposal.kind != replica::RequestKind::kTxn ||
      proposal.caller.origin != Caller::Origin::kUser)
    return std::nullopt;
  absl::StatusOr<kv::Command> command = replica::DecodeCommand(proposal.kind, proposal.body);
  if (!command.ok()) return std::nullopt;
  const auto& txn = std::get<kv::TxnRequest>(*command);
  if (std::ranges::none_of(txn.success, IsCheckedLater) &&
      std::ranges::none_of(txn.failure, IsCheckedLater))
    return std::nullopt;
  return UserTxn{proposal.caller, *std::move(command)};
}

bool GrantsInvalidRange(const raft::Entry& entry) {
  replica::DecodedProposal proposal;
  if (entry.kind != raft::EntryKind::kNormal || !replica::DecodeProposal(entry.bytes(), proposal) ||
      proposal.kind != replica::RequestKind::kAuthRoleGrantPermission)
    return false;
  const absl::StatusOr<kv::Command> command = replica::DecodeCommand(proposal.kind, proposal.body);
  if (!command.ok()) return false;
  const auto& grant =
      std::get<kv::auth::RoleGrantPermission>(std::get<kv::auth::Request>(*command));
  return grant.permission && !grant.has_valid_range();
}

bool IsPermitted(const kv::ReadView& view, UserTxn& txn, uint8_t unchecked) {
  txn.caller.unchecked = unchecked;
  return kv::auth::Authorize(view.auth(), txn.caller, txn.command,
                             [&view](kv::LeaseId id) { return view.LeaseKeys(id); })
      .ok();
}

}  // namespace

EtcdVersion EtcdVersion::Parse(const std::string& text) {
  std::vector<std::string> parts = absl::StrSplit(text, absl::ByAnyChar(".-+"));
  parts.resize(3);
  const auto number = [&parts](size_t at) {
    int value = 0;
    return absl::SimpleAtoi(parts[at], &value) ? value : 0;
  };
  return {number(0), number(1), number(2)};
}

uint8_t ChecksMissingIn(EtcdVersion version) {
  struct Fixes {
    int minor, ranges, nested, puts;  // the first patch releases with each
  };
  constexpr Fixes kFixes[] = {{4, 25, 42, 44}, {5, 8, 28, 30}, {6, 0, 9, 11}};
  const auto* fixes = std::ranges::find(kFixes, version.minor, &Fixes::minor);
  if (version.major != 3 || fixes == std::end(kFixes)) return 0;
  return static_cast<uint8_t>((version.patch < fixes->ranges ? Caller::kPermissionRange : 0) |
                              (version.patch < fixes->nested ? Caller::kNestedTxns : 0) |
                              (version.patch < fixes->puts ? Caller::kTxnPutOptions : 0));
}

bool MayDependOnRelease(const raft::Entry& entry) {
  return GrantsInvalidRange(entry) || TxnThatDepends(entry).has_value();
}

// Users and leases are taken as the database has them. It lags by a fraction of a second.
absl::Status CheckReleaseDoesNotMatter(kv::Backend& store, const EtcdWal& wal,
                                       raft::Index position) {
  std::unique_ptr<kv::Store> opened;
  for (raft::Index index = std::max(position + 1, wal.first()); index <= wal.last(); ++index) {
    const raft::EntryId id{raft::Term(wal.At(index).term), index};
    PINTLE_ASSIGN_OR_RETURN(const std::string data, wal.DataOf(index));
    PINTLE_ASSIGN_OR_RETURN(const raft::Entry entry, Translated(id, wal.At(index).type, data));
    if (GrantsInvalidRange(entry))
      return RefusedEntry(id, "a permission that only some etcd releases accept");
    std::optional<UserTxn> txn = TxnThatDepends(entry);
    if (!txn) continue;
    if (opened == nullptr) {
      PINTLE_ASSIGN_OR_RETURN(opened, kv::Store::Open(store, {}));
    }
    const std::shared_ptr<const kv::ReadView> view = opened->view();
    if (IsPermitted(*view, *txn, 0) !=
        IsPermitted(*view, *txn, Caller::kNestedTxns | Caller::kTxnPutOptions))
      return RefusedEntry(id, "a transaction that only some etcd releases permit");
  }
  return absl::OkStatus();
}

}  // namespace pintle::server::takeover
