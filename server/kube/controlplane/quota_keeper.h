// QuotaKeeper: counts the quotas whose count is unfinished or has been asked for. Every few minutes
// it recounts all: pods become overdue, DeviceClasses change, and other servers may write too.
//
// Threads: one round at a time.
#pragma once

#include <cstdint>
#include <functional>
#include <vector>

#include "server/kube/apiextensions/custom_kinds.h"
#include "server/kube/storage/round.h"
#include "server/kube/storage/stored_form.h"

namespace pintle::server::kube {

class QuotaKeeper {
 public:
  static constexpr int kRoundsPerRecount = 60;

  // Counts on `worker`, if there is one: a quota may be large.
  QuotaKeeper(Store& store, CustomKinds& kinds, const std::function<absl::Time()>& now,
              net::Executor* worker)
      : store_(store), kinds_(kinds), now_(now), worker_(worker) {}
  void Run(const RoundPtr& round);

 private:
  void Count(const RoundPtr& round, net::Executor& executor);
  std::vector<ObjectKey> Unfinished(const StoreView& view);
  void CountNext(std::vector<ObjectKey> quotas, const RoundPtr& round, net::Executor& executor);

  Store& store_;
  CustomKinds& kinds_;
  const std::function<absl::Time()>& now_;
  net::Executor* const worker_;
  int rounds_ = 0;
  int64_t counted_up_to_ = 0;  // quotas that were last written up to this revision have a count
};

}  // namespace pintle::server::kube
