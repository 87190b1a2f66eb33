// QuotaKeeper: counts the quotas whose count is unfinished, because the member that began it has
// failed. Every few minutes it recounts all, since other servers may write to the same store.
//
// Thread: the executor's.
#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "net/io/executor.h"
#include "server/kube/apiextensions/custom_kinds.h"
#include "server/kube/storage/stored_form.h"

namespace pintle::server::kube {

class QuotaKeeper {
 public:
  static constexpr absl::Duration kInterval = absl::Seconds(5);
  static constexpr int kRoundsPerRecount = 60;

  QuotaKeeper(replica::LocalMember& member, CustomKinds& kinds) : member_(member), kinds_(kinds) {}
  // Once. The executor stops before this is destroyed.
  void Start(net::Executor& executor);

 private:
  void ScheduleRound();
  void RunRound();
  std::vector<ObjectKey> Unfinished(const kv::ReadView& view);
  void CountNext(std::vector<ObjectKey> quotas, std::shared_ptr<const bool> round);

  replica::LocalMember& member_;
  CustomKinds& kinds_;
  net::Executor* executor_ = nullptr;
  std::unique_ptr<net::Executor::Timer> timer_;
  std::weak_ptr<const bool> round_;  // expires when the round ends, also by an exception
  int rounds_ = 0;
  int64_t counted_up_to_ = 0;  // quotas that were last written up to this revision have a count
};

}  // namespace pintle::server::kube
