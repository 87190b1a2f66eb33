// TaskRound: one run of a background task (controlplane/task_runner.h). It lasts until the last
// pointer to it is gone, so it also ends when an exception drops its work. Thread: its executor's.
#pragma once

#include <memory>
#include <utility>

#include "net/io/executor.h"
#include "server/kube/storage/store.h"

namespace pintle::server::kube {

struct TaskRound {
  net::Executor& executor;
};
using RoundPtr = std::shared_ptr<const TaskRound>;

// A callback for the Store. The round lasts until `next` has run on its thread.
template <typename Next>
auto ResumeIn(const RoundPtr& round, Next next) {
  return ResumeOn(round->executor,
                  [round, next = std::move(next)](auto value) mutable { next(std::move(value)); });
}

// For a write that the next round plans again if it has failed.
inline void CommitIn(const RoundPtr& round, Store& store, const StoreTxn& txn) {
  if (!txn.empty()) store.Commit(txn, [round](const absl::StatusOr<Committed>&) {});
}

}  // namespace pintle::server::kube
