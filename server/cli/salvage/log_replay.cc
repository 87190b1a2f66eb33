#include "server/cli/salvage/log_replay.h"

#include <algorithm>
#include <memory>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "kv/errors.h"
#include "raft/membership.h"
#include "server/replica/codec/command_codec.h"
#include "server/replica/codec/proposal_codec.h"
#include "server/replica/feature_level.h"

namespace pintle::server::cli {
namespace {

kv::KeyValueView FieldsOfPair(const kv::EncodedKeyValue& encoded) {
  kv::KeyValueView pair;
  kv::ParseKeyValue(*encoded, pair);
  return pair;
}

// In both branches, and in nested transactions.
template <typename Op, typename Visit>
void ForEachOpOfType(const kv::TxnRequest& txn, const Visit& visit) {
  for (const kv::TxnOps* branch : {&txn.success, &txn.failure}) {
    for (const kv::TxnOp& op : *branch) {
      if (const auto* wanted = std::get_if<Op>(&op)) visit(*wanted);
      if (const auto* nested = std::get_if<std::shared_ptr<kv::TxnRequest>>(&op))
        ForEachOpOfType<Op>(**nested, visit);
    }
  }
}

kv::TxnRequest AsTransaction(const kv::Command& command) {
  if (const auto* txn = std::get_if<kv::TxnRequest>(&command)) return *txn;
  kv::TxnRequest txn;
  if (const auto* put = std::get_if<kv::PutRequest>(&command)) txn.success.emplace_back(*put);
  if (const auto* deletion = std::get_if<kv::DeleteRangeRequest>(&command))
    txn.success.emplace_back(*deletion);
  return txn;
}

}  // namespace

LogReplay::LogReplay(kv::Store& store, uint64_t cluster_id, std::string_view placeholder,
                     int64_t outdated_before, Losses& losses)
    : store_(store),
      cluster_({}, store, cluster_id),
      placeholder_(placeholder),
      outdated_before_(outdated_before),
      stored_revision_(store.applied_revision()),
      losses_(losses) {
  cluster_.SetObserver(*this);
}

absl::Status LogReplay::Apply(const raft::Entry& entry) {
  using replica::RequestKind;
  index_ = entry.id.index.value();
  std::string_view payload = entry.bytes();
  raft::ConfChange change;
  if (entry.kind == raft::EntryKind::kConfChange && raft::DecodeConfChange(payload, change)) {
    store_.PutMeta(replica::kConfStateMeta, raft::EncodeConfChange(change.conf_state, {}));
    payload = change.context;
  }
  if (replica::Stamp stamp; entry.kind == raft::EntryKind::kNoOp && DecodeStamp(payload, stamp))
    cluster_.ApplyStamp(stamp, entry.id);
  replica::DecodedProposal proposal;
  if (entry.kind != raft::EntryKind::kNoOp && DecodeProposal(payload, proposal)) {
    if (ScopeOf(proposal.kind) == replica::RequestScope::kUnknown)
      return absl::FailedPreconditionError(absl::StrCat("a newer release wrote entry ", index_));
    if (proposal.kind == RequestKind::kMigrationEnd || proposal.kind == RequestKind::kTakenOver)
      cluster_.FinishTakeOver({proposal.kind, std::string(proposal.body)});
    // The backup keeps the cluster's feature level and its hold.
    if (proposal.kind == RequestKind::kInitialMembers ||
        proposal.kind == RequestKind::kFirstMembers)
      cluster_.Begin({proposal.kind, std::string(proposal.body)});
    if (proposal.kind == RequestKind::kFeatureLevelRise)
      cluster_.RaiseFeatureLevel({proposal.kind, std::string(proposal.body)});
    if (proposal.kind == RequestKind::kDowngrade) cluster_.SetDowngrade(proposal.body);
    if (proposal.kind == RequestKind::kTimeline) cluster_.BeginTimeline(proposal.body, entry.id);
    absl::StatusOr<kv::Command> command = replica::DecodeCommand(proposal.kind, proposal.body);
    if (command.ok() && proposal.kind == RequestKind::kAuthRoleGrantPermission &&
        (proposal.caller.unchecked & kv::auth::Caller::kPermissionRange) != 0)
      std::get<kv::auth::RoleGrantPermission>(std::get<kv::auth::Request>(*command))
          .accepts_any_range = true;
    if (command.ok()) ApplyCommand(proposal.caller, *command);
  }
  PINTLE_RETURN_IF_ERROR(failure_);
  PINTLE_RETURN_IF_ERROR(store_.Write(kv::Sequence(index_), entry.id.term.value()));
  store_.Publish();
  return absl::OkStatus();
}

void LogReplay::ApplyCommand(const kv::auth::Caller& caller, const kv::Command& command) {
  const int64_t revision = store_.applied_revision();
  const kv::TxnRequest txn = AsTransaction(command);
  const Doubt doubt = DoubtAbout(txn);
  bool is_doubtful = doubt != Doubt::kNone;
  if (is_doubtful) NoteWrites(txn);
  if (doubt != Doubt::kLostValue) {
    const kv::ApplyResult applied = store_.ApplyFor(caller, command);
    if (kv::ApplyMustWait(applied.result.status())) failure_.Update(applied.result.status());
    const bool revokes = std::holds_alternative<kv::LeaseRevokeRequest>(command);
    bool deletes = revokes;
    ForEachOpOfType<kv::DeleteRangeRequest>(txn, [&](const auto&) { deletes = true; });
    // A deletion takes a revision only if it finds a key.
    bool finds_certain_key = false;
    for (const kv::Event& event : applied.events) {
      const bool may_be_outdated = event.previous.main < outdated_before_;
      if (revokes && may_be_outdated) NoteWrite(event.key);  // it may have left the lease
      finds_certain_key |= !may_be_outdated && !losses_.undecided.contains(std::string(event.key));
    }
    is_doubtful |= deletes && !finds_certain_key && !KnowsAllKeys();
  }
  if (!is_doubtful) return;
  ++doubtful_entries_;
  exact_through_ = std::min(exact_through_, revision);
}

LogReplay::Doubt LogReplay::DoubtAbout(const kv::Compare& compare) const {
  using Compared = kv::Compare::Target;
  if (compare.target != Compared::kValue && KnowsAllKeys()) return Doubt::kNone;
  const std::vector<kv::EncodedKeyValue> pairs = Read(compare.range);
  const auto undecided = losses_.undecided.lower_bound(std::string(compare.range.key));
  const bool has_spans = !losses_.spans.empty();
  bool is_uncertain =
      (has_spans && (pairs.empty() || !compare.range.single())) ||
      (undecided != losses_.undecided.end() && compare.range.Contains(undecided->first));
  // A put derives these from the key's previous version, which may be lost.
  const bool is_derived =
      compare.target == Compared::kVersion || compare.target == Compared::kCreate;
  const bool is_revision = compare.target == Compared::kMod || compare.target == Compared::kCreate;
  for (const kv::EncodedKeyValue& encoded : pairs) {
    const kv::KeyValueView pair = FieldsOfPair(encoded);
    if (compare.target == Compared::kValue && pair.value == placeholder_) return Doubt::kLostValue;
    is_uncertain |= pair.mod_revision < outdated_before_ ||
                    (is_derived && has_spans && pair.mod_revision > stored_revision_) ||
                    (is_revision && pair.mod_revision > exact_through_);
  }
  return is_uncertain ? Doubt::kUncertainKey : Doubt::kNone;
}

// ignore_value copies a placeholder like any value, so the key is then found to be lost.
LogReplay::Doubt LogReplay::DoubtAbout(const kv::PutRequest& put) const {
  if (!put.ignore_value && !put.ignore_lease) return Doubt::kNone;
  return DoubtAbout(kv::Compare{.target = kv::Compare::Target::kLease, .range = {put.key, ""}});
}

LogReplay::Doubt LogReplay::DoubtAbout(const kv::TxnRequest& txn) const {
  Doubt doubt = Doubt::kNone;
  const auto add = [&](const auto& part) { doubt = std::max(doubt, DoubtAbout(part)); };
  std::ranges::for_each(txn.compares, add);
  ForEachOpOfType<kv::PutRequest>(txn, add);
  ForEachOpOfType<std::shared_ptr<kv::TxnRequest>>(
      txn, [&](const auto& nested) { std::ranges::for_each(nested->compares, add); });
  return doubt;
}

void LogReplay::NoteWrites(const kv::TxnRequest& txn) {
  ForEachOpOfType<kv::PutRequest>(txn, [&](const kv::PutRequest& put) { NoteWrite(put.key); });
  ForEachOpOfType<kv::DeleteRangeRequest>(txn, [&](const kv::DeleteRangeRequest& deletion) {
    for (const kv::EncodedKeyValue& pair : Read(deletion.range)) NoteWrite(FieldsOfPair(pair).key);
  });
}

void LogReplay::NoteWrite(std::string_view key) { losses_.undecided.emplace(key, index_); }

std::vector<kv::EncodedKeyValue> LogReplay::Read(const kv::KeyRange& range) const {
  absl::StatusOr<kv::RangeResult> found = store_.view()->Range({.range = range});
  failure_.Update(found.status());
  return found.ok() ? std::move(found->kvs) : std::vector<kv::EncodedKeyValue>();
}

}  // namespace pintle::server::cli
