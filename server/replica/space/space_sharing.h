// SpaceSharing: keeps one writer from filling the store for all. It rejects the puts of a blocked
// Kubernetes kind, asks PrefixBudgets, and passes the keys' sizes on to the parts that follow them
// (docs/decisions/0045-full-store.md).
//
// Like Quota, it acts before a request is proposed, so members cannot differ in an entry's outcome.
// Threads: the SizeObserver's calls on the apply thread; the rest on any.
#pragma once

#include "server/replica/core/member_options.h"
#include "server/replica/core/proposals.h"
#include "server/replica/space/early_compactor.h"
#include "server/replica/space/growth_monitor.h"
#include "server/replica/space/prefix_budgets.h"

namespace pintle::server::replica {

class SpaceSharing final : public kv::SizeObserver {
 public:
  struct Dependencies {
    const MemberOptions& options;
    const kv::Store& store;
    const Cluster& cluster;
    const Proposals& proposals;
    SpaceRecord& record;
    EarlyCompactor& early_compactor;
    GrowthMonitor& growth;
    PrefixBudgets& budgets;
  };
  explicit SpaceSharing(const Dependencies& dependencies) : deps_(dependencies) {}

  void Loaded(const kv::ReadView& view) override;
  void Resized(std::string_view key, int64_t added_bytes, int64_t outdated_bytes) override;

  // False: Admit would pass any request of that size. Costs a few loads.
  bool Concerns(size_t bytes) const {
    return !deps_.budgets.empty() || (deps_.growth.has_roots() && IsNearQuota(bytes));
  }
  // RESOURCE_EXHAUSTED, or OK. The request then counts as in flight until `done` is called.
  absl::Status Admit(const kv::auth::Caller& caller, RequestKind kind, std::string_view body,
                     std::optional<bool> is_terminating, LocalMember::ProposeDone& done);
  SpaceReport Report() const;

 private:
  using Charges = std::map<std::string, int64_t>;  // by KindKey::kind
  struct Write;

  int64_t UncountedBytes() const;
  bool IsNearQuota(size_t request_bytes) const {
    return static_cast<int64_t>(deps_.proposals.bytes() + request_bytes) >= UncountedBytes();
  }
  absl::Status Charge(const Write& write, const WritePuts::Put& puts, Charges& charges)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  const Dependencies deps_;
  base::Mutex mutex_;
  Charges in_flight_ ABSL_GUARDED_BY(mutex_);  // only this member's writes
};

}  // namespace pintle::server::replica
