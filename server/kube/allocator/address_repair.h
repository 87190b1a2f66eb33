// AddressRepair: makes the IPAddress objects and the node port bitmap agree with the Services. That
// converts the stores of older releases of Pintle and Kubernetes, and cleans up after a
// kube-apiserver that died between its two writes. Threads: any; a run reads a page at a time on
// its executor.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <utility>

#include "absl/functional/any_invocable.h"
#include "base/mutex.h"
#include "net/io/executor.h"
#include "server/kube/allocator/service_addresses.h"
#include "server/kube/storage/round.h"

namespace pintle::server::kube {

class AddressRepair {
 public:
  // Both outlive this.
  AddressRepair(Store& store, const ServiceAddresses& addresses, std::function<absl::Time()> now,
                std::function<absl::Time()> monotonic_now)
      : store_(store),
        addresses_(addresses),
        now_(std::move(now)),
        monotonic_now_(std::move(monotonic_now)) {}

  // Nothing may be allocated until one run has found nothing missing. Calls `done` on the
  // executor's thread; at once after the first success.
  using Finished = absl::AnyInvocable<void(Result<Done>)>;
  void Ensure(net::Executor& executor, Finished done);

  void RunIfDue(const RoundPtr& round);

 private:
  class Run;

  Store& store_;
  const ServiceAddresses& addresses_;
  const std::function<absl::Time()> now_, monotonic_now_;
  std::atomic<bool> repaired_ = false;

  base::Mutex mutex_;
  std::map<int64_t, absl::Time> unused_since_
      ABSL_GUARDED_BY(mutex_);  // node ports that are taken by no Service

  // RunIfDue's.
  absl::Time last_run_ = absl::InfinitePast();
  std::pair<int64_t, int64_t> last_counts_;  // of Services and IPAddresses
};

}  // namespace pintle::server::kube
