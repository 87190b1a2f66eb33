// SpaceSharing: keeps one writer from filling the store for all. It rejects puts beyond a prefix's
// budget, and those of a blocked Kubernetes kind (docs/decisions/0045-full-store.md).
//
// Like Quota, it acts before a request is proposed, so members cannot differ in an entry's outcome.
// Threads: the SizeObserver's calls on the apply thread; the rest on any.
#pragma once

#include "server/replica/core/member_options.h"
#include "server/replica/core/proposals.h"
#include "server/replica/space/growth_monitor.h"

namespace pintle::server::replica {

class SpaceSharing final : public kv::SizeObserver {
 public:
  struct Dependencies {
    const MemberOptions& options;
    const kv::Store& store;
    const Cluster& cluster;
    const Proposals& proposals;
    SpaceRecord& record;
    GrowthMonitor& growth;
  };
  explicit SpaceSharing(const Dependencies& dependencies);

  void Loaded(const kv::ReadView& view) override;
  void Resized(std::string_view key, int64_t bytes) override;

  // False: Admit would pass any request of that size. Costs a few loads.
  bool Concerns(size_t bytes) const {
    return !budgets_.empty() || (deps_.growth.has_roots() && IsNearQuota(bytes));
  }
  // RESOURCE_EXHAUSTED, or OK. The request then counts as in flight until `done`, if given, is
  // called. `is_terminating`: as in LocalMember::ProposeEncrypted.
  absl::Status Admit(const kv::auth::Caller& caller, RequestKind kind, std::string_view body,
                     std::optional<bool> is_terminating, LocalMember::ProposeDone* done);
  SpaceReport Report() const;

 private:
  struct Budget {
    std::string prefix{};
    int64_t limit_bytes = 0;
    std::atomic<int64_t> used_bytes = 0;  // with history, as the quota counts
    Budget* parent = nullptr;             // that of the longest shorter prefix
  };
  using Charges = std::map<std::pair<const Budget*, std::string>, int64_t>;  // a budget, or a kind
  struct Write;

  int64_t UncountedBytes() const;
  bool IsNearQuota(size_t request_bytes) const {
    return static_cast<int64_t>(deps_.proposals.bytes() + request_bytes) >= UncountedBytes();
  }
  static Budget* FindBudget(std::string_view key, std::span<Budget> among);
  absl::Status Charge(const Write& write, const kv::PutRequest& put, Charges& charges)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  const Dependencies deps_;
  std::vector<Budget> budgets_;  // by prefix
  base::Mutex mutex_;
  Charges in_flight_ ABSL_GUARDED_BY(mutex_);  // only this member's writes
};

}  // namespace pintle::server::replica
