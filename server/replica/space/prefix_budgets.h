// PrefixBudgets: rejects the puts that would take a prefix past its --prefix-budget-bytes
// (docs/decisions/0045-full-store.md).
//
// The member that receives a write checks it against what it has applied and its own writes in
// flight, since the leader may lack the budget. Only the leader knows the writes in flight on all
// members, so it checks again, and appends a rejection in place of a write that does not fit. Apply
// never looks at a budget.
//
// Threads: Loaded and Resized on the apply thread; Screen on the main loop; the rest on any.
#pragma once

#include <atomic>
#include <deque>
#include <map>
#include <span>
#include <vector>

#include "base/mutex.h"
#include "kv/store.h"
#include "raft/proposal_screen.h"
#include "raft/raw_node.h"
#include "server/replica/clock.h"
#include "server/replica/local_member.h"
#include "server/replica/space/write_puts.h"
#include "server/replica/space_report.h"

namespace pintle::server::replica {

class PrefixBudgets final : public raft::ProposalScreen {
 public:
  PrefixBudgets(const std::map<std::string, int64_t>& limits, const kv::Store& store,
                const Clock& clock);
  // Before the first call of Screen.
  void SetNode(const raft::RawNode& node) { node_ = &node; }

  bool empty() const { return budgets_.empty(); }
  void Loaded(const kv::ReadView& view);
  void Resized(std::string_view key, int64_t bytes);

  // RESOURCE_EXHAUSTED with the prefix, or OK. An admitted write counts as in flight until `done`
  // is called.
  absl::Status Admit(const kv::ReadView& view, const kv::auth::Caller& caller,
                     const kv::Command& command, const WritePuts& puts,
                     LocalMember::ProposeDone& done);
  raft::Payload Screen(raft::EntryId id, raft::Payload payload) override;
  void AddTo(SpaceReport& report) const;

 private:
  struct Budget {
    std::string prefix{};
    int64_t limit_bytes = 0;
    Budget* parent = nullptr;             // that of the longest shorter prefix
    std::atomic<int64_t> used_bytes = 0;  // with history, as the quota counts
    std::atomic<int64_t> own_bytes = 0;   // of the writes in flight that this member has received
    std::atomic<int64_t> next_warning_seconds = INT64_MIN;
    // Of the leader's unapplied entries: their sum, and a bound on the largest.
    int64_t pending_bytes = 0, max_pending_bytes = 0;
  };
  using Charges = std::map<Budget*, int64_t, std::less<>>;
  struct PendingCharge {
    raft::Index index;
    Budget* budget = nullptr;
    int64_t bytes = 0;
  };
  enum class Count : uint8_t { kAlsoOwn, kAlsoPending };  // beside what is applied

  static Budget* Find(std::string_view key, std::span<Budget> among);
  Charges ChargesOf(const kv::ReadView& view, const WritePuts& puts, Count count);
  absl::Status Check(const Charges& charges, Count count, bool is_allowed) const;
  // Counts the entry as pending, unless it is new and does not fit.
  absl::Status AddPending(const kv::ReadView& view, raft::Index index, std::string_view payload,
                          bool is_new);
  void ReleaseThrough(raft::Index index);

  const kv::Store& store_;
  const Clock& clock_;
  std::vector<Budget> budgets_;  // by prefix
  base::Mutex admit_mutex_;      // makes a check and its addition to own_bytes one step
  const raft::RawNode* node_ = nullptr;
  raft::Term term_;                    // of the last call of Screen
  std::deque<PendingCharge> pending_;  // by index; bounded as the unapplied log is
};

}  // namespace pintle::server::replica
