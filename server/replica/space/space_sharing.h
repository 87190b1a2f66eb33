// SpaceSharing: keeps one writer from filling the store for all. It asks PrefixBudgets and the
// WriteFilter about each write, and passes the keys' sizes on to the parts that follow them
// (docs/decisions/0045-full-store.md).
//
// Like Quota, it acts before a request is proposed, so members cannot differ in an entry's outcome.
// Threads: the SizeObserver's calls and AfterBatch on the apply thread; Tick on the main loop; the
// rest on any.
#pragma once

#include "server/replica/core/member_options.h"
#include "server/replica/core/proposals.h"
#include "server/replica/space/early_compactor.h"
#include "server/replica/space/prefix_budgets.h"
#include "server/replica/space/write_filter.h"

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
    PrefixBudgets& budgets;
  };
  explicit SpaceSharing(const Dependencies& dependencies);

  void Loaded(const kv::ReadView& view) override;
  void Resized(std::string_view key, int64_t added_bytes, int64_t outdated_bytes) override;
  void AfterBatch() {
    if (filter_ != nullptr) filter_->AfterBatch();
  }
  void Tick(absl::Time now) {
    if (filter_ != nullptr) filter_->Tick(now);
  }

  // False: Admit would pass any request of that size. Costs a few loads.
  bool Concerns(size_t bytes) const { return !deps_.budgets.empty() || FilterConcerns(bytes); }
  // RESOURCE_EXHAUSTED, or OK. The request then counts as in flight until `done` is called.
  absl::Status Admit(const kv::auth::Caller& caller, RequestKind kind, std::string_view body,
                     std::optional<bool> is_terminating, LocalMember::ProposeDone& done);
  SpaceReport Report() const;

 private:
  bool FilterConcerns(size_t bytes) const { return filter_ != nullptr && filter_->Concerns(bytes); }

  const Dependencies deps_;
  std::unique_ptr<WriteFilter> filter_;  // null if the options name none
};

}  // namespace pintle::server::replica
