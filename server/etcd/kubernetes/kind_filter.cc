#include "server/etcd/kubernetes/kind_filter.h"

#include <algorithm>
#include <map>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/mutex.h"
#include "base/status_macros.h"
#include "kv/errors.h"
#include "kv/mvcc/alarm_set.h"
#include "object/storage_key.h"
#include "object/stored_value.h"
#include "server/etcd/kubernetes/growth_monitor.h"
#include "server/replica/space/find_key.h"
#include "server/replica/space/write_filter.h"

namespace pintle::server::etcd {
namespace {

using replica::FindKey;
using replica::PercentOf;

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
  if (!is_terminating) is_terminating = IsTerminatingValue(put.value);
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

class KindFilter final : public replica::WriteFilter {
 public:
  explicit KindFilter(const replica::WriteFilterDependencies& dependencies)
      : deps_(dependencies), growth_(deps_.quota_bytes, deps_.store, deps_.record) {}

  void Loading(const kv::KeySize& size) override { growth_.Loading(size); }
  void Loaded(const kv::ReadView& view) override { growth_.Loaded(view); }
  void Resized(std::string_view key, int64_t added_bytes) override {
    growth_.Resized(key, added_bytes);
  }
  void AfterBatch() override { growth_.AfterBatch(); }
  void Tick(absl::Time now) override { growth_.Tick(now); }
  bool Concerns(size_t request_bytes) const override {
    return growth_.has_roots() &&
           static_cast<int64_t>(deps_.proposals.bytes() + request_bytes) >= UncountedBytes();
  }
  absl::Status Admit(const Write& write, replica::LocalMember::ProposeDone& done) override;
  replica::SpaceReport Report() const override { return growth_.Report(); }

 private:
  using Charges = std::map<std::string, int64_t>;  // by KindKey::kind

  // Writes in flight are not counted by kind up to this size, which fits on five members at once.
  int64_t UncountedBytes() const {
    return (PercentOf(deps_.quota_bytes, replica::kNearlyFullPercent) - deps_.store.size_bytes()) /
           5;
  }
  absl::Status Charge(const Write& write, const KubernetesRoots& roots,
                      const replica::WritePuts::Put& puts, Charges& charges)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  const replica::WriteFilterDependencies deps_;
  GrowthMonitor growth_;
  base::Mutex mutex_;
  Charges in_flight_ ABSL_GUARDED_BY(mutex_);  // only this member's writes
};

absl::Status KindFilter::Admit(const Write& write, replica::LocalMember::ProposeDone& done) {
  if (WritesDefaultObjects(write.caller, write.command)) return absl::OkStatus();
  const std::shared_ptr<const KubernetesRoots> roots = growth_.roots();
  Charges charges;
  const base::MutexLock lock(mutex_);
  for (const auto& [key, put] : write.puts.by_key())
    PINTLE_RETURN_IF_ERROR(Charge(write, *roots, put, charges));
  if (charges.empty() || !replica::MayWrite(write.view, write.caller, write.command))
    return absl::OkStatus();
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

absl::Status KindFilter::Charge(const Write& write, const KubernetesRoots& roots,
                                const replica::WritePuts::Put& puts, Charges& charges) {
  const kv::PutRequest& put = *puts.largest;
  const std::optional<KindKey> key = roots.Parse(put.key);
  if (!key || key->is_essential()) return absl::OkStatus();
  const std::string kind(key->kind);
  int64_t& bytes = charges[kind] += kv::RoomFor(put);
  if (puts.copies_value)
    bytes += FindKey(write.view, {std::string(put.key), ""}, /*reads_value=*/true).value_bytes;
  const int64_t quota = deps_.quota_bytes, used = deps_.store.size_bytes();
  const auto members = static_cast<int64_t>(deps_.cluster.list()->members.size());
  const int64_t uncounted =
      std::clamp<int64_t>(UncountedBytes(), 0, static_cast<int64_t>(deps_.proposals.bytes()));
  const int64_t in_flight = in_flight_.contains(kind) ? in_flight_.at(kind) : 0;
  const int64_t burst = members * (uncounted + in_flight) + bytes;
  const std::shared_ptr<const replica::SpaceRecord::State> state = deps_.record.Get();
  const auto* const block = FindBlock(*state, *key);
  const bool fits =
      used + burst < PercentOf(quota, kBurstPercent) || burst <= (quota - used) / kBurstShare;
  if (block == nullptr && fits) return absl::OkStatus();
  const int64_t since = block == nullptr ? write.view.revision() : block->revision();
  // The puts of a deletion release what the deleted object had, such as its quota.
  const int percent = write.puts.has_deletion()
                          ? kDeletionPercent
                          : PercentAllowedFor(write.view, put, since, write.is_terminating);
  if (used + burst < PercentOf(quota, percent)) return absl::OkStatus();
  return absl::ResourceExhaustedError(absl::StrCat(
      std::string(kv::ErrNoSpace().message()), ": the store has used ", 100 * used / quota,
      "% of its quota, and ", block == nullptr ? key->Text() : block->name(),
      block == nullptr ? " would take too much of the rest"
                       : " have grown most, so they may not grow until there is space again"));
}

}  // namespace

void ApplyKubernetesSpacePolicy(replica::MemberOptions& options) {
  options.make_write_filter = [](const replica::WriteFilterDependencies& dependencies) {
    return std::make_unique<KindFilter>(dependencies);
  };
  options.compaction_claim_key = kCompactRevKey;
}

}  // namespace pintle::server::etcd
