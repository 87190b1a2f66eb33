#include "server/kube/audit/audit_webhook.h"

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <string_view>
#include <utility>

#include "absl/time/clock.h"
#include "base/log.h"
#include "net/client/http_pool.h"
#include "net/server.h"
#include "object/model/document/json_limits.h"
#include "object/model/document/json_write.h"
#include "object/model/document/path.h"
#include "server/replica/clock.h"

namespace pintle::server::kube {
namespace {

constexpr size_t kMaxAuditBatchBytes = size_t{2} << 20;  // a larger event goes alone
constexpr int kMaxAuditBatchesAtOnce = 256;
constexpr int kMaxAuditAttempts = 5;
constexpr absl::Duration kAuditTimeout = absl::Seconds(30);

// Empty: it cannot be parsed.
std::string WithoutBodies(const std::string& line) {
  Json event = ParseBoundedJson(line);
  if (!event.is_object()) return {};
  event.erase("requestObject");
  event.erase("responseObject");
  MakeObject(event, "annotations")["audit.k8s.io/truncated"] = "true";
  return Dump(event);
}

}  // namespace

AuditWebhook::AuditWebhook(Callee callee, const AuditWebhookOptions& options,
                           std::shared_ptr<AuditSink> log)
    : callee_(std::move(callee)),
      options_(options),
      log_(std::move(log)),
      thread_(std::make_unique<net::IoThreads>(1)) {}

AuditWebhook::~AuditWebhook() { thread_->Stop(); }

void AuditWebhook::Write(const std::string& line) {
  ++events;
  if (log_ != nullptr) log_->Write(line);
  const auto fits = [this](const std::string& event) {
    return !options_.truncates || std::ssize(event) <= options_.truncate_max_event_bytes;
  };
  std::string event = fits(line) ? line : WithoutBodies(line);
  if (!event.empty() && fits(event)) return Enqueue(std::move(event));
  const base::MutexLock lock(mutex_);
  Drop(1, "event is too large even after truncating");
}

void AuditWebhook::Enqueue(std::string event) {
  const base::MutexLock lock(mutex_);
  if (std::ssize(waiting_) >= options_.buffer_size ||
      waiting_bytes_ + sending_bytes_ + event.size() > kMaxHeldBytes)
    return Drop(1, "the buffer is full");
  const absl::Time now = replica::SteadyClock().Now();
  const absl::Duration due_before = TimeUntilDue(now);
  if (waiting_.empty()) oldest_ = now;
  waiting_bytes_ += event.size();
  waiting_.push_back(std::move(event));
  if (TimeUntilDue(now) < due_before) thread_->executor(0).Post([this] { SendDueBatches(); });
}

void AuditWebhook::Drop(size_t count, const std::string& why) {
  lost_events += count;
  const absl::Time now = replica::SteadyClock().Now();
  if (now - logged_at_ < absl::Seconds(10)) return;
  logged_at_ = now;
  base::LogError("the audit webhook has lost {} events so far: {}", lost_events.load(), why);
}

size_t AuditWebhook::held_bytes() const {
  const base::MutexLock lock(mutex_);
  return waiting_bytes_ + sending_bytes_;
}

void AuditWebhook::Flush(absl::Duration timeout) {
  {
    const base::MutexLock lock(mutex_);
    is_flushing_ = true;
  }
  thread_->executor(0).Post([this] { SendDueBatches(); });
  const absl::Time deadline = replica::SteadyClock().Now() + timeout;
  while (held_bytes() > 0 && replica::SteadyClock().Now() < deadline)
    absl::SleepFor(absl::Milliseconds(5));
  if (const size_t left = held_bytes(); left > 0)
    base::LogError("{} bytes of audit events were not sent to the webhook", left);
}

absl::Duration AuditWebhook::TimeUntilDue(absl::Time now) const {
  if (waiting_.empty()) return absl::InfiniteDuration();
  const int64_t full = std::min(options_.batch_max_size, options_.buffer_size);
  if (is_flushing_ || std::ssize(waiting_) >= full || waiting_bytes_ >= kMaxAuditBatchBytes)
    return absl::ZeroDuration();
  return std::max(oldest_ + options_.batch_max_wait - now, absl::ZeroDuration());
}

void AuditWebhook::SendDueBatches() {
  net::Executor& executor = thread_->executor(0);
  // A backend that hangs must leave connections for the other webhooks.
  const int most = std::clamp(net::MaxPooledConnections() / 8, 1, kMaxAuditBatchesAtOnce);
  while (std::ssize(sending_) < most) {
    {
      const base::MutexLock lock(mutex_);
      if (waiting_.empty()) return;
      const absl::Time now = replica::SteadyClock().Now();
      const absl::Duration wait =
          is_flushing_ ? absl::ZeroDuration() : std::max(TimeUntilDue(now), next_batch_ - now);
      if (wait > absl::ZeroDuration()) {
        timer_ = executor.After(wait, [this] { SendDueBatches(); });
        return;
      }
      if (options_.throttles && options_.throttle_qps > 0) {
        const absl::Duration step = absl::Seconds(1) / options_.throttle_qps;
        next_batch_ = std::max(next_batch_, now - step * (options_.throttle_burst - 1)) + step;
      }
      sending_.push_back(TakeBatch());
    }
    Send(std::prev(sending_.end()));
  }
}

AuditWebhook::Batch AuditWebhook::TakeBatch() {
  constexpr std::string_view kEnd = "]}";
  const size_t max_bytes =
      options_.truncates
          ? std::min(kMaxAuditBatchBytes, static_cast<size_t>(options_.truncate_max_batch_bytes))
          : kMaxAuditBatchBytes;
  Batch batch{R"({"kind":"EventList","apiVersion":"audit.k8s.io/v1","metadata":{},"items":[)"};
  for (; !waiting_.empty() && std::cmp_less(batch.events, options_.batch_max_size);
       waiting_.pop_front()) {
    const std::string& event = waiting_.front();
    if (batch.events > 0 && batch.body.size() + event.size() + kEnd.size() >= max_bytes) break;
    if (batch.events++ > 0) batch.body += ',';
    batch.body += event;
    batch.bytes += event.size();
  }
  batch.body += kEnd;
  waiting_bytes_ -= batch.bytes;
  sending_bytes_ += batch.bytes;
  return batch;
}

void AuditWebhook::Send(Sending batch) {
  net::Executor& executor = thread_->executor(0);
  ++batch->attempts;
  client_.Post(callee_, kAuditTimeout, batch->body, executor,
               [this, batch, &executor](const absl::Status& status) {
                 executor.Post([this, batch, status] { OnResponse(batch, status); });
               });
}

void AuditWebhook::OnResponse(Sending batch, const absl::Status& status) {
  if (!status.ok() && batch->attempts < kMaxAuditAttempts) {
    const absl::Duration delay = options_.initial_backoff * std::pow(1.5, batch->attempts - 1);
    batch->retry = thread_->executor(0).After(delay, [this, batch] { Send(batch); });
    return;
  }
  {
    const base::MutexLock lock(mutex_);
    sending_bytes_ -= batch->bytes;
    if (!status.ok()) Drop(batch->events, std::string(status.message()));
  }
  sending_.erase(batch);
  SendDueBatches();
}

}  // namespace pintle::server::kube
