// TaskRunner: starts the rounds of the API server's background tasks.
//
// A task never has two rounds at once, and none while the member serves no objects. One that is due
// then starts as soon as it can. Threads: the executor's; RunSoon from any.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <vector>

#include "absl/time/time.h"
#include "server/kube/storage/round.h"

namespace pintle::server::kube {

struct Task {
  absl::Duration interval;  // between the starts of two rounds; infinite: there is only one
  std::function<void(const RoundPtr&)> run;
  bool runs_on_demand = false;  // also at RunSoon
};

class TaskRunner {
 public:
  TaskRunner(Store& store, std::vector<Task> tasks);

  // Once. The executor stops before this is destroyed.
  void Start(net::Executor& executor);
  void RunSoon();

 private:
  struct Entry {
    Task task;
    std::weak_ptr<const TaskRound> round{};
    std::unique_ptr<net::Executor::Timer> timer{};
  };

  void Run(Entry& entry);

  Store& store_;
  std::vector<Entry> entries_;
  std::atomic<net::Executor*> executor_ = nullptr;
};

}  // namespace pintle::server::kube
