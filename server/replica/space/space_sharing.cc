#include "server/replica/space/space_sharing.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "kv/errors.h"
#include "kv/mvcc/alarm_set.h"
#include "server/replica/codec/command_codec.h"
#include "server/replica/space/default_objects.h"

namespace pintle::server::replica {
namespace {

// A block takes a round of Raft. Meanwhile, a kind's writes in flight may take the store past this
// mark only if they need no more than a share of what is left.
constexpr int kBurstPercent = 95, kBurstShare = 4;
// The updates that belong to a deletion add history too, and the rest of the quota is for Leases.
// A controller that rewrites an object which is stuck in its deletion gets only so many of them.
constexpr int kDeletionPercent = 98, kMaxDeletionSteps = 16;
constexpr int kMaxLikelySteps = 8, kMaxLikelyGrowthBytes = 2048, kMaxSameSizeBytes = 256 << 10;

// How far the put of a blocked kind may fill the store, in percent. 0: it is no part of a deletion.
int PercentAllowedFor(const kv::ReadView& view, const kv::PutRequest& put, int64_t blocked_since,
                      std::optional<bool> is_terminating) {
  const kv::KeyRange key{std::string(put.key), ""};
  if (put.ignore_value || FindKey(view, key).mod_revision == 0) return 0;
  const int64_t from = std::max(blocked_since, view.compact_revision()) + 1;
  const int64_t steps = std::ssize(view.Changes({.range = key}, from, kMaxDeletionSteps).revisions);
  if (!is_terminating) is_terminating = IsTerminating(put.value);
  if (is_terminating == true) return steps < kMaxDeletionSteps ? kDeletionPercent : 0;
  if (steps >= kMaxLikelySteps) return 0;
  // An orphaned object loses its owner reference. Of one that kube-apiserver has encrypted, only
  // the size is known. A deletion changes that little, and a rewriter mostly not at all.
  const int64_t bytes = std::ssize(put.value);
  const int64_t growth = bytes - FindKey(view, key, /*reads_value=*/true).value_bytes;
  const bool may_be_hidden =
      growth > 0 ? growth <= kMaxLikelyGrowthBytes : steps * bytes <= kMaxSameSizeBytes;
  return growth < 0 || (!is_terminating && may_be_hidden) ? kBurstPercent : 0;
}

bool WritesDefaultObjects(const kv::auth::Caller& caller, const kv::Command& command) {
  const auto* const txn = std::get_if<kv::TxnRequest>(&command);
  return caller == kv::auth::Caller::Cluster() && txn != nullptr && !txn->compares.empty() &&
         std::string_view(txn->compares.back().range.key) == kDefaultObjectsKey;
}

}  // namespace

struct SpaceSharing::Write {
  std::shared_ptr<const kv::ReadView> view;
  std::shared_ptr<const KubernetesRoots> roots;
  std::optional<bool> is_terminating;
  bool deletes;  // its puts release what the deleted object had, such as its quota
};

void SpaceSharing::Loaded(const kv::ReadView& view) {
  deps_.record.Load();
  deps_.budgets.Loaded(view);
  if (deps_.options.quota_bytes == 0) return;
  int64_t history_bytes = 0;
  GrowthMonitor::Candidates candidates;
  view.VisitSizes("", 0, [&](const kv::KeySize& size) {
    history_bytes += size.history_bytes;
    if (const std::string_view root = RootOfDefaultNamespace(size.key); !root.empty())
      GrowthMonitor::AddCandidate(root, size.live_bytes + size.history_bytes, candidates);
    return true;
  });
  deps_.early_compactor.Loaded(history_bytes);
  deps_.growth.Restart(view, std::move(candidates));
}

void SpaceSharing::Resized(std::string_view key, int64_t added_bytes, int64_t outdated_bytes) {
  deps_.early_compactor.Resized(added_bytes, outdated_bytes);
  deps_.growth.Resized(key, added_bytes);
  if (!deps_.budgets.empty()) deps_.budgets.Resized(key, added_bytes);
}

// Writes in flight are not counted by kind up to this size, which fits on five members at once.
int64_t SpaceSharing::UncountedBytes() const {
  return (PercentOf(deps_.options.quota_bytes, kNearlyFullPercent) - deps_.store.size_bytes()) / 5;
}

absl::Status SpaceSharing::Admit(const kv::auth::Caller& caller, RequestKind kind,
                                 std::string_view body, std::optional<bool> is_terminating,
                                 LocalMember::ProposeDone& done) {
  if (kind != RequestKind::kPut && kind != RequestKind::kTxn) return absl::OkStatus();
  const absl::StatusOr<kv::Command> command = DecodeCommand(kind, body);
  if (!command.ok()) return absl::OkStatus();  // apply rejects it
  const WritePuts puts(*command);
  std::shared_ptr<const kv::ReadView> view = deps_.store.view();
  PINTLE_RETURN_IF_ERROR(deps_.budgets.Admit(*view, caller, *command, puts, done));
  if (!deps_.growth.has_roots() || !IsNearQuota(body.size()) ||
      WritesDefaultObjects(caller, *command))
    return absl::OkStatus();
  const Write write{std::move(view), deps_.growth.roots(), is_terminating, puts.has_deletion()};
  Charges charges;
  const base::MutexLock lock(mutex_);
  for (const auto& [key, put] : puts.by_key()) PINTLE_RETURN_IF_ERROR(Charge(write, put, charges));
  if (charges.empty() || !MayWrite(*write.view, caller, *command)) return absl::OkStatus();
  for (const auto& [name, bytes] : charges) in_flight_[name] += bytes;
  done = [this, charges = std::move(charges), next = std::move(done)](auto applied) mutable {
    for (const auto& [name, bytes] : charges) {
      const base::MutexLock held(mutex_);
      if ((in_flight_[name] -= bytes) == 0) in_flight_.erase(name);
    }
    next(std::move(applied));
  };
  return absl::OkStatus();
}

absl::Status SpaceSharing::Charge(const Write& write, const WritePuts::Put& puts,
                                  Charges& charges) {
  const kv::PutRequest& put = *puts.largest;
  const std::optional<KindKey> key = write.roots->Parse(put.key);
  if (!key || key->is_essential()) return absl::OkStatus();
  const std::string kind(key->kind);
  int64_t& bytes = charges[kind] += kv::RoomFor(put);
  if (puts.copies_value)
    bytes += FindKey(*write.view, {std::string(put.key), ""}, /*reads_value=*/true).value_bytes;
  const int64_t quota = deps_.options.quota_bytes, used = deps_.store.size_bytes();
  const auto members = static_cast<int64_t>(deps_.cluster.list()->members.size());
  const int64_t uncounted =
      std::clamp<int64_t>(UncountedBytes(), 0, static_cast<int64_t>(deps_.proposals.bytes()));
  const int64_t in_flight = in_flight_.contains(kind) ? in_flight_.at(kind) : 0;
  const int64_t burst = members * (uncounted + in_flight) + bytes;
  const std::shared_ptr<const SpaceRecord::State> state = deps_.record.Get();
  const auto* const block = FindBlock(*state, *key);
  const bool fits =
      used + burst < PercentOf(quota, kBurstPercent) || burst <= (quota - used) / kBurstShare;
  if (block == nullptr && fits) return absl::OkStatus();
  const int64_t since = block == nullptr ? write.view->revision() : block->revision();
  const int percent = write.deletes
                          ? kDeletionPercent
                          : PercentAllowedFor(*write.view, put, since, write.is_terminating);
  if (used + burst < PercentOf(quota, percent)) return absl::OkStatus();
  return absl::ResourceExhaustedError(absl::StrCat(
      std::string(kv::ErrNoSpace().message()), ": the store has used ", 100 * used / quota,
      "% of its quota, and ", block == nullptr ? key->Text() : block->name(),
      block == nullptr ? " would take too much of the rest"
                       : " have grown most, so they may not grow until there is space again"));
}

SpaceReport SpaceSharing::Report() const {
  SpaceReport report = deps_.growth.Report();
  deps_.budgets.AddTo(report);
  return report;
}

}  // namespace pintle::server::replica
