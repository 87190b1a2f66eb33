// CostCheck: keeps a request out of the log if applying it would take too much memory or time
// (kv/mvcc/request_cost.h), on this member or on the one with the lowest memory limit.
//
// Threads: any. Bound: the plans of the responses to admitted writes (kv/read_plan.h) take a
// sixteenth of the memory limit, from the proposal until they are read.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <string_view>

#include "kv/store.h"
#include "server/replica/cluster/peer_memory.h"
#include "server/replica/local_member.h"

namespace pintle::server::replica {

// False if the request's size bounds its cost, as for an ordinary put or Kubernetes transaction.
bool MayBeCostly(RequestKind kind, std::string_view body);
// Whether its cost grows with the keys that it deletes. True if in doubt.
bool MayDeleteMany(RequestKind kind, std::string_view body);

class CostCheck {
 public:
  CostCheck(const kv::Store& store, int64_t memory_limit_bytes, const PeerMemory& peers);

  // False: `done` has got the error. Otherwise it may have been wrapped.
  bool Admit(const kv::auth::Caller& caller, RequestKind kind, std::string_view body,
             LocalMember::ProposeDone& done);
  // Whether every member has the memory to apply it.
  bool Fits(const kv::Command& command) const;

 private:
  absl::StatusOr<int64_t> PlanBytesOf(const kv::auth::Caller& caller, RequestKind kind,
                                      std::string_view body) const;
  // As ReadView::CheckCost.
  absl::StatusOr<int64_t> CheckAllMembers(const kv::ReadView& view,
                                          const kv::Command& command) const;

  const kv::Store& store_;
  const PeerMemory& peers_;
  const int64_t max_plan_bytes_;
  // Shared, since a plan may outlive the member.
  const std::shared_ptr<std::atomic<int64_t>> plan_bytes_ =
      std::make_shared<std::atomic<int64_t>>(0);
};

}  // namespace pintle::server::replica
