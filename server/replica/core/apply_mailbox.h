// ApplyMailbox: the apply thread's input. Tasks share one queue with the committed entries, which
// only ApplyWorker::Take adds.
//
// Threads: any. Bound: that of the producers; periodic tasks hold a TaskSlot.
#pragma once

#include <utility>
#include <variant>

#include "absl/functional/any_invocable.h"
#include "server/replica/core/apply_job.h"
#include "server/replica/core/batch_queue.h"

namespace pintle::server::replica {

class ApplyMailbox {
 public:
  using Task = absl::AnyInvocable<void()>;
  using Event = std::variant<ApplyJob, Task>;

  // Runs between two batches, so the store does not change meanwhile.
  void Post(Task task) { queue_.Push(std::move(task)); }

  // For the consumer.
  BatchQueue<Event>& queue() { return queue_; }

 private:
  BatchQueue<Event> queue_;
};

}  // namespace pintle::server::replica
