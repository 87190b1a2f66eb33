// FlowController: gives each request its Ticket, by the FlowSchemas and PriorityLevelConfigurations
// in the store. Owner: FaceContext. Threads: any. Reason: docs/decisions/0023-flow-control.md.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>

#include "base/mutex.h"
#include "server/kube/flowcontrol/ticket.h"
#include "server/kube/storage/kept_objects.h"

namespace pintle::server::kube {

inline constexpr char kFlowControlGroup[] = "flowcontrol.apiserver.k8s.io";

class FlowController {
 public:
  struct Options {
    bool uses_priorities = true;  // false: the stored objects are ignored
    int64_t seats = 600;          // 0: no limit
    net::Account::Limits limits{};
    bool knows_users = false;  // false: everybody is an administrator
    bool meters_cpu = true;    // heavy users queue last
  };

  // `store` outlives this.
  FlowController(Store& store, const Options& options);

  TicketPtr Classify(const Attributes& request);
  std::shared_ptr<net::Account> AccountOf(const User& user) {
    return UserShare::AccountOf(shares_.Of(user));
  }
  // Whether the stored objects have changed since the last call.
  bool TakeChange() { return has_changed_ && has_changed_.exchange(false); }
  // Not even an administrator's request fits.
  bool is_out_of_memory() const { return !shares_.total().work.Fits(net::Room::kSmallAnswerBytes); }

  void AddTo(metrics::Page& page);
  void DropOutdatedSeries();  // of the FlowSchemas that are gone, or have another level
  // After all executors have stopped, and before any is destroyed.
  void DropWaiting();

 private:
  std::shared_ptr<const FlowRules> Rules();

  const Options options_;
  const std::shared_ptr<FlowState> state_ = std::make_shared<FlowState>();
  UserShares shares_;
  std::atomic<bool> has_changed_ = false;
  base::Mutex mutex_;
  KeptObjects<FlowObject> schemas_ ABSL_GUARDED_BY(mutex_), levels_ ABSL_GUARDED_BY(mutex_);
  std::shared_ptr<const FlowRules> rules_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace pintle::server::kube
