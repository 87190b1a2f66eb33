// AlarmProposer: raises and clears alarms through the log, like any other proposal. Asking again
// for what is so already, or is under way, does nothing; what was lost is for the caller to ask
// again.
//
// Owner: Member. Threads: any; one mutex, not held while proposing. Bound: one proposal per alarm.
#pragma once

#include <mutex>
#include <set>

#include "kv/store.h"
#include "server/replica/core/proposer.h"

namespace pintle::server::replica {

class AlarmProposer {
 public:
  AlarmProposer(Proposer& proposer, const kv::Store& store) : proposer_(proposer), store_(store) {}

  void Raise(const kv::Alarm& alarm);
  void Clear(const kv::Alarm& alarm);

 private:
  void Ask(kv::AlarmRequest::Action action, const kv::Alarm& alarm);

  Proposer& proposer_;
  const kv::Store& store_;
  std::mutex mutex_;
  std::set<kv::Alarm> under_way_;
};

}  // namespace pintle::server::replica
