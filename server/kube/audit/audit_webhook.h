// AuditWebhook: sends audit events to a backend in batches, from a thread of its own.
//
// No request waits for it. An event that finds the buffer full, or whose batch fails five times,
// is dropped and counted in lost_events. Threads: any.
#pragma once

#include <cstddef>
#include <deque>
#include <list>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "base/mutex.h"
#include "server/kube/audit/audit.h"
#include "server/kube/audit/audit_webhook_options.h"
#include "server/kube/webhook/callee_client.h"

namespace pintle::net {
class IoThreads;
}

namespace pintle::server::kube {

class AuditWebhook final : public AuditSink {
 public:
  static constexpr size_t kMaxHeldBytes = size_t{32} << 20;  // waiting or being sent

  // `log` gets every event too; it may be null.
  AuditWebhook(Callee callee, const AuditWebhookOptions& options, std::shared_ptr<AuditSink> log);
  ~AuditWebhook() override;

  void Write(const std::string& line) override;
  // Sends what waits, and returns when that is done, or after `timeout`.
  void Flush(absl::Duration timeout);

  const AuditSink* log() const { return log_.get(); }
  size_t held_bytes() const;

 private:
  struct Batch {
    std::string body;
    size_t events = 0, bytes = 0;
    int attempts = 0;
    std::unique_ptr<net::Executor::Timer> retry{};
  };
  using Sending = std::list<Batch>::iterator;

  void Enqueue(std::string event);
  void Drop(size_t count, const std::string& why) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // These run on its thread.
  void SendDueBatches();
  absl::Duration TimeUntilDue(absl::Time now) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  Batch TakeBatch() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void Send(Sending batch);
  void OnResponse(Sending batch, const absl::Status& status);

  const Callee callee_;
  const AuditWebhookOptions options_;
  const std::shared_ptr<AuditSink> log_;
  CalleeClient client_;
  const std::unique_ptr<net::IoThreads> thread_;

  mutable base::Mutex mutex_;
  std::deque<std::string> waiting_ ABSL_GUARDED_BY(mutex_);
  size_t waiting_bytes_ ABSL_GUARDED_BY(mutex_) = 0, sending_bytes_ ABSL_GUARDED_BY(mutex_) = 0;
  absl::Time oldest_ ABSL_GUARDED_BY(mutex_);  // when waiting_ stopped being empty
  absl::Time logged_at_ ABSL_GUARDED_BY(mutex_) = absl::InfinitePast();
  bool is_flushing_ ABSL_GUARDED_BY(mutex_) = false;

  std::list<Batch> sending_;
  absl::Time next_batch_ = absl::InfinitePast();
  std::unique_ptr<net::Executor::Timer> timer_;
};

}  // namespace pintle::server::kube
