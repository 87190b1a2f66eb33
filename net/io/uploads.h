// Uploads: the requests of one connection whose client needs permission to send the rest of them.
// Private to net/.
//
// They are admitted in order, while less than `max_arriving_bytes` are arriving and, if there is an
// UploadQueue, once their size is reserved in it. A complete request keeps its reservation until it
// is removed, so that clients also wait for a server that is slower than the network, but for at
// most kPatienceTicks, since a call may block for ever.
//
// While another upload waits, here or in the queue, the admitted ones are given up if together they
// received less than kMinProgressBytes in kPatienceTicks. A client may send its streams in any
// order, so one of them alone proves nothing.
//
// Thread: the connection's. Reason: docs/decisions/0013-memory-limits.md.
#pragma once

#include <cstddef>
#include <cstdint>
#include <list>
#include <map>
#include <memory>

#include "absl/time/time.h"
#include "net/io/executor.h"
#include "net/io/upload_queue.h"

namespace pintle::net {

class Uploads {
 public:
  // Counted in ticks, so that a pause of this process is not taken for a stalled client.
  static constexpr absl::Duration kTick = absl::Seconds(1);
  static constexpr int kPatienceTicks = 5;
  static constexpr size_t kMinProgressBytes = size_t{16} << 10;

  class Owner {
   public:
    virtual ~Owner() = default;
    // False: this upload and the later ones stay out of the queue until the next Admit.
    virtual bool WantsUpload(uint32_t /*id*/) const { return true; }
    virtual void OnUploadAdmitted(uint32_t id, size_t missing_bytes) = 0;
    virtual void OnUploadStalled(uint32_t id) = 0;  // already removed: end the request
  };

  // `queue` may be null, and outlives this.
  Uploads(Owner& owner, Executor& executor, UploadQueue* queue, size_t max_arriving_bytes)
      : owner_(owner),
        executor_(executor),
        queue_(queue),
        max_arriving_bytes_(max_arriving_bytes) {}
  Uploads(const Uploads&) = delete;
  Uploads& operator=(const Uploads&) = delete;

  // `id` is not in use. The owner may be told before this returns.
  void Add(uint32_t id, size_t received_bytes, size_t missing_bytes);
  // These three ignore an unknown `id`. Call Admit after them.
  void Received(uint32_t id, size_t bytes);
  void Complete(uint32_t id);  // before its expected size
  void Remove(uint32_t id);
  void Admit() {
    if (!waiting_.empty()) AdmitWaiting();
  }
  void Clear();

  enum class State { kUnknown, kWaiting, kArriving, kComplete };
  State state(uint32_t id) const;
  bool has_waiting() const { return !waiting_.empty(); }
  size_t admitted_bytes() const { return admitted_bytes_; }  // arriving or complete

 private:
  struct Upload {
    uint32_t id = 0;
    size_t bytes = 0;
    size_t missing_bytes = 0;
    State state = State::kWaiting;
    int ticks = 0;  // in this state
    std::unique_ptr<UploadQueue::Ticket> ticket;
  };

  void AdmitWaiting();
  bool Reserve(Upload& upload);
  void StartTicking();
  void Tick();

  Owner& owner_;
  Executor& executor_;
  UploadQueue* const queue_;
  const size_t max_arriving_bytes_;
  std::list<Upload> waiting_;  // at most one for each stream
  std::list<Upload> admitted_;
  std::map<uint32_t, std::list<Upload>::iterator> by_id_;
  size_t arriving_bytes_ = 0;
  size_t admitted_bytes_ = 0;
  size_t progress_bytes_ = 0;  // in the last idle_ticks_
  int idle_ticks_ = 0;
  std::unique_ptr<Executor::Timer> poll_;
  std::unique_ptr<Executor::Timer> tick_;
};

}  // namespace pintle::net
