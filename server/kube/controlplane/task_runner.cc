#include "server/kube/controlplane/task_runner.h"

#include <utility>

namespace pintle::server::kube {

TaskRunner::TaskRunner(Store& store, std::vector<Task> tasks) : store_(store) {
  for (Task& task : tasks) entries_.push_back({std::move(task)});
}

void TaskRunner::Start(net::Executor& executor) {
  executor_ = &executor;
  for (Entry& entry : entries_) executor.Post([this, &entry] { Run(entry); });
}

void TaskRunner::RunSoon() {
  net::Executor* const executor = executor_;
  if (executor == nullptr) return;
  for (Entry& entry : entries_) {
    if (entry.task.runs_on_demand) executor->Post([this, &entry] { Run(entry); });
  }
}

// The timer is set first, so that an exception ends only this round.
void TaskRunner::Run(Entry& entry) {
  constexpr absl::Duration kRetryAfter = absl::Milliseconds(200);
  net::Executor& executor = *executor_;
  const bool may_run = entry.round.expired() && store_.serves_objects();
  const absl::Duration delay = may_run ? entry.task.interval : kRetryAfter;
  entry.timer = delay == absl::InfiniteDuration()
                    ? nullptr
                    : executor.After(delay, [this, &entry] { Run(entry); });
  if (!may_run) return;
  const RoundPtr round = std::make_shared<const TaskRound>(TaskRound{executor});
  entry.round = round;
  entry.task.run(round);
}

}  // namespace pintle::server::kube
