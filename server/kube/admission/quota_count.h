// Counting what a quota is for: status.hard and status.used from the start, as a quota controller
// would. From then on they are a part of every write (quotas.h).
//
// Exact without stopping anybody: the count is of one view, and is written only if the quota is
// still the same. Whoever changes what is counted writes the quota, too, so that the count is then
// made again. Threads: the executor's that is given, a few objects at a time.
#pragma once

#include <memory>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "net/io/executor.h"
#include "server/kube/apiextensions/custom_kinds.h"
#include "server/kube/storage/stored_form.h"

namespace pintle::server::kube {

// `done` is called when it is written, is not there, or changed too often: then QuotaKeeper has it.
void CountQuota(replica::LocalMember& member, CustomKinds& kinds, net::Executor& executor,
                ObjectKey quota, absl::AnyInvocable<void()> done);

// Counts all quotas again every few minutes: other servers write to the same store, too.
class QuotaKeeper {
 public:
  static constexpr absl::Duration kFirst = absl::Seconds(5);
  static constexpr absl::Duration kBetween = absl::Minutes(5);

  QuotaKeeper(replica::LocalMember& member, CustomKinds& kinds) : member_(member), kinds_(kinds) {}
  // Once. The executor stops before this is destroyed.
  void KeepUp(net::Executor& executor);

 private:
  void Wait(absl::Duration time);
  void CountAll();
  void CountNext(std::vector<ObjectKey> quotas);

  replica::LocalMember& member_;
  CustomKinds& kinds_;
  net::Executor* executor_ = nullptr;
  std::unique_ptr<net::Executor::Timer> timer_;
};

}  // namespace pintle::server::kube
