// CostCheck: keeps a request out of the log if applying it would take too much memory or time
// (kv/mvcc/request_cost.h).
//
// Threads: any. Bound: the plans of the responses to admitted writes (kv/read_plan.h) take a
// sixteenth of the memory limit, from the proposal until they are read.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <string_view>

#include "kv/store.h"
#include "server/replica/local_member.h"

namespace pintle::server::replica {

// False if the request's size bounds its cost, as for an ordinary put or Kubernetes transaction.
bool MayBeCostly(RequestKind kind, std::string_view body);

class CostCheck {
 public:
  CostCheck(const kv::Store& store, int64_t memory_limit_bytes);

  // False: `done` has got the error. Otherwise it may have been wrapped.
  bool Admit(const kv::auth::Caller& caller, RequestKind kind, std::string_view body,
             LocalMember::ProposeDone& done);

 private:
  absl::StatusOr<int64_t> PlanBytesOf(const kv::auth::Caller& caller, RequestKind kind,
                                      std::string_view body) const;

  const kv::Store& store_;
  const int64_t max_plan_bytes_;
  // Shared, since a plan may outlive the member.
  const std::shared_ptr<std::atomic<int64_t>> plan_bytes_ =
      std::make_shared<std::atomic<int64_t>>(0);
};

}  // namespace pintle::server::replica
