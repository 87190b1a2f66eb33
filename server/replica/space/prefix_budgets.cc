#include "server/replica/space/prefix_budgets.h"

#include <algorithm>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "base/log.h"
#include "base/status_macros.h"
#include "kv/errors.h"
#include "kv/mvcc/alarm_set.h"
#include "server/replica/codec/command_codec.h"
#include "server/replica/codec/proposal_codec.h"

namespace pintle::server::replica {
namespace {

constexpr int64_t kBudgetWarningSeconds = 60;  // between two warnings about one prefix

// From the key index, since the main loop must not wait for the disk.
int64_t LiveBytesOf(const kv::ReadView& view, std::string_view key) {
  int64_t bytes = 0;
  view.VisitSizes(key, 0, [&](const kv::KeySize& size) {
    if (size.key == key) bytes = size.live_bytes;
    return false;
  });
  return bytes;
}

}  // namespace

PrefixBudgets::PrefixBudgets(const std::map<std::string, int64_t>& limits, const kv::Store& store,
                             const Clock& clock)
    : store_(store), clock_(clock), budgets_(limits.size()) {
  auto budget = budgets_.begin();
  for (const auto& [prefix, limit] : limits) {
    budget->parent = Find(prefix, {budgets_.begin(), budget});
    budget->prefix = prefix;
    budget++->limit_bytes = limit;
  }
}

// Whatever sorts between a prefix and a key that has it also has that prefix. So the key's longest
// prefix is the last one before the key, or among the parents of that one.
PrefixBudgets::Budget* PrefixBudgets::Find(std::string_view key, std::span<Budget> among) {
  const auto after = std::ranges::upper_bound(among, key, std::less<>(), &Budget::prefix);
  Budget* budget = after == among.begin() ? nullptr : &after[-1];
  while (budget != nullptr && !key.starts_with(budget->prefix)) budget = budget->parent;
  return budget;
}

void PrefixBudgets::Loaded(const kv::ReadView& view) {
  for (Budget& budget : budgets_) {
    int64_t used = 0;
    view.VisitSizes(budget.prefix, 0, [&](const kv::KeySize& size) {
      if (size.key.starts_with(budget.prefix)) used += size.live_bytes + size.history_bytes;
      return size.key.starts_with(budget.prefix);
    });
    budget.used_bytes = used;
  }
}

void PrefixBudgets::Resized(std::string_view key, int64_t bytes) {
  for (Budget* each = Find(key, budgets_); each != nullptr; each = each->parent)
    each->used_bytes += bytes;
}

absl::Status PrefixBudgets::Admit(const kv::ReadView& view, const kv::auth::Caller& caller,
                                  const kv::Command& command, const WritePuts& puts,
                                  LocalMember::ProposeDone& done) {
  Charges charges = ChargesOf(view, puts, Count::kAlsoOwn);
  if (charges.empty()) return absl::OkStatus();
  const bool is_allowed = MayWrite(view, caller, command);
  const base::MutexLock lock(admit_mutex_);
  PINTLE_RETURN_IF_ERROR(Check(charges, Count::kAlsoOwn, is_allowed));
  if (!is_allowed) return absl::OkStatus();
  for (const auto& [budget, bytes] : charges) budget->own_bytes += bytes;
  done = [charges = std::move(charges), next = std::move(done)](auto applied) mutable {
    for (const auto& [budget, bytes] : charges) budget->own_bytes -= bytes;
    next(std::move(applied));
  };
  return absl::OkStatus();
}

PrefixBudgets::Charges PrefixBudgets::ChargesOf(const kv::ReadView& view, const WritePuts& puts,
                                                Count count) {
  Charges charges;
  for (const auto& [key, put] : puts.by_key()) {
    Budget* const innermost = Find(key, budgets_);
    if (innermost == nullptr) continue;
    int64_t bytes = kv::RoomFor(*put.largest);
    if (put.copies_value) bytes = std::max(bytes, LiveBytesOf(view, key));
    // The value that it copies may be that of an entry which is not applied yet.
    if (put.copies_value && count == Count::kAlsoPending)
      bytes = std::max(bytes, innermost->max_pending_bytes);
    for (Budget* each = innermost; each != nullptr; each = each->parent) charges[each] += bytes;
  }
  return charges;
}

absl::Status PrefixBudgets::Check(const Charges& charges, Count count, bool is_allowed) const {
  for (const auto& [budget, bytes] : charges) {
    const int64_t pending =
        count == Count::kAlsoPending ? budget->pending_bytes : budget->own_bytes.load();
    if (budget->used_bytes + pending + bytes <= budget->limit_bytes) continue;
    // A caller who may not write there does not learn the prefix or its limit.
    if (!is_allowed) return kv::ErrNoSpace();
    const std::string reason =
        absl::StrCat("the prefix ", absl::CHexEscape(budget->prefix),
                     " would exceed its budget of ", budget->limit_bytes, " bytes");
    const int64_t now = absl::ToUnixSeconds(clock_.Now());
    if (int64_t due = budget->next_warning_seconds;
        now >= due &&
        budget->next_warning_seconds.compare_exchange_strong(due, now + kBudgetWarningSeconds))
      base::LogWarning("rejecting writes: {}", reason);
    return absl::ResourceExhaustedError(
        absl::StrCat(std::string(kv::ErrNoSpace().message()), ": ", reason));
  }
  return absl::OkStatus();
}

raft::Payload PrefixBudgets::Screen(raft::EntryId id, raft::Payload payload) {
  // Apply counts a write before it publishes the view, so no entry is missing from both sums.
  const std::shared_ptr<const kv::ReadView> view = store_.view();
  const raft::Index applied(view->sequence().value());
  if (std::exchange(term_, id.term) != id.term) {
    ReleaseThrough(raft::Index(UINT64_MAX));
    // A new leader inherits the entries that its predecessor has admitted.
    std::vector<raft::Entry> entries;
    const raft::Index first = std::max(applied + 1, node_->first_index());
    if (first < id.index) node_->ReadLog({first, id.index - 1}, entries);
    for (const raft::Entry& entry : entries) {
      if (entry.kind == raft::EntryKind::kNormal)
        AddPending(*view, entry.id.index, entry.bytes(), /*is_new=*/false).IgnoreError();
    }
  }
  ReleaseThrough(applied);
  const absl::Status fits = AddPending(*view, id.index, *payload, /*is_new=*/true);
  DecodedProposal proposal;
  if (fits.ok() || !DecodeProposal(*payload, proposal)) return payload;
  return EncodeProposal(proposal.request_id, RequestKind::kPut, EncodeRejection(fits));
}

absl::Status PrefixBudgets::AddPending(const kv::ReadView& view, raft::Index index,
                                       std::string_view payload, bool is_new) {
  DecodedProposal proposal;
  if (!DecodeProposal(payload, proposal) ||
      (proposal.kind != RequestKind::kPut && proposal.kind != RequestKind::kTxn))
    return absl::OkStatus();
  const absl::StatusOr<kv::Command> command = DecodeCommand(proposal.kind, proposal.body);
  if (!command.ok()) return absl::OkStatus();  // apply rejects it
  const Charges charges = ChargesOf(view, WritePuts(*command), Count::kAlsoPending);
  if (charges.empty()) return absl::OkStatus();
  const bool is_allowed = MayWrite(view, proposal.caller, *command);
  if (is_new) PINTLE_RETURN_IF_ERROR(Check(charges, Count::kAlsoPending, is_allowed));
  if (!is_allowed) return absl::OkStatus();
  for (const auto& [budget, bytes] : charges) {
    budget->pending_bytes += bytes;
    budget->max_pending_bytes = std::max(budget->max_pending_bytes, bytes);
    pending_.push_back({index, budget, bytes});
  }
  return absl::OkStatus();
}

void PrefixBudgets::ReleaseThrough(raft::Index index) {
  for (; !pending_.empty() && pending_.front().index <= index; pending_.pop_front()) {
    Budget& budget = *pending_.front().budget;
    budget.pending_bytes -= pending_.front().bytes;
    budget.max_pending_bytes = std::min(budget.max_pending_bytes, budget.pending_bytes);
  }
}

void PrefixBudgets::AddTo(SpaceReport& report) const {
  for (const Budget& budget : budgets_)
    report.budgets[absl::CHexEscape(budget.prefix)] = {budget.used_bytes, budget.limit_bytes};
}

}  // namespace pintle::server::replica
