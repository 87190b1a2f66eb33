#include "server/kube/webhook/review_webhook.h"

#include <memory>
#include <vector>

#include "base/log.h"
#include "base/status_macros.h"
#include "net/io/guarded_executor.h"
#include "object/model/codec/decode.h"
#include "object/model/document/json_write.h"
#include "object/model/document/path.h"
#include "object/model/schema/schema.h"
#include "object/text.h"
#include "server/kube/meta/random.h"
#include "server/kube/webhook/waiter.h"

namespace pintle::server::kube {

// One review, with its retries, on the loop of the request that asked first.
class ReviewWebhook::SharedCall : public std::enable_shared_from_this<SharedCall> {
 public:
  static constexpr int kMaxAttempts = 5;

  SharedCall(std::shared_ptr<ReviewWebhook> webhook, const Json& spec, std::string cache_key,
             net::Executor& executor, std::shared_ptr<void> share)
      : key(std::move(cache_key)),
        webhook_(std::move(webhook)),
        review_(
            {{"kind", webhook_->kind_}, {"apiVersion", webhook_->api_version_}, {"spec", spec}}),
        executor_(std::make_shared<net::BackgroundExecutor>(executor, "a call to a webhook")),
        share_(std::move(share)),
        delay_(webhook_->options_.retry_delay) {}

  void Start() {
    EndIfAbandoned();
    Attempt();
  }

  void Attempt() {
    ++attempts_;
    cancel_ = webhook_->client_.Ask(
        webhook_->options_.callee, webhook_->options_.timeout, review_, *executor_,
        [self = shared_from_this()](const auto& response) { self->OnResponse(response); });
  }

  const std::string key;
  std::vector<Waiter<absl::StatusOr<Json>>> waiters;  // under the webhook's mutex

 private:
  // Or clients could fill all shares by sending a token and hanging up.
  void EndIfAbandoned() {
    constexpr absl::Duration kCheckInterval = absl::Milliseconds(200);
    check_timer_ = executor_->After(kCheckInterval, [weak = weak_from_this()] {
      const std::shared_ptr<SharedCall> self = weak.lock();
      if (self == nullptr) return;
      if (!self->webhook_->ForgetIfAbandoned(*self)) return self->EndIfAbandoned();
      self->is_abandoned_ = true;
      self->timer_.reset();
      self->cancel_();
    });
  }

  void OnResponse(const CalleeClient::ReviewResponse& response) {
    if (is_abandoned_) return;
    if (!response.is_transient || attempts_ == kMaxAttempts)
      return webhook_->Finish(*this, response.review);
    const absl::Duration jitter = delay_ * static_cast<int64_t>(RandomBelow(200)) / 1000;
    timer_ = executor_->After(delay_ + jitter, [self = shared_from_this()] { self->Attempt(); });
    delay_ *= 1.5;
  }

  const std::shared_ptr<ReviewWebhook> webhook_;
  const Json review_;
  const std::shared_ptr<net::Executor> executor_;
  const std::shared_ptr<void> share_;
  std::unique_ptr<net::Executor::Timer> timer_, check_timer_;
  net::CancelRequest cancel_ = [] {};
  bool is_abandoned_ = false;
  absl::Duration delay_;
  int attempts_ = 0;
};

std::optional<Json> ReviewWebhook::Cached(const Json& spec) {
  const std::string key = Dump(spec);
  const base::MutexLock lock(mutex_);
  return Find(key);
}

std::optional<Json> ReviewWebhook::Find(const std::string& key) const {
  const auto found = cache_.find(key);
  if (found == cache_.end() || found->second.expires <= now_()) return std::nullopt;
  return found->second.status;
}

void ReviewWebhook::Remember(const std::string& key, const Json& status) {
  const absl::Duration ttl =
      At(status, {verdict_}) == true ? options_.positive_ttl : options_.negative_ttl;
  const size_t bytes = key.size() + Dump(status).size() + sizeof(Entry);
  if (ttl <= absl::ZeroDuration() || bytes > kMaxCachedBytes / 100) return;
  if (cached_bytes_ + bytes > kMaxCachedBytes) {
    // Denials go first: anybody can cause them.
    cached_bytes_ = 0;
    for (auto each = cache_.begin(); each != cache_.end();) {
      const Entry& entry = each->second;
      if (entry.expires > now_() && At(entry.status, {verdict_}) == true &&
          cached_bytes_ + entry.bytes <= kMaxCachedBytes / 2) {
        cached_bytes_ += (each++)->second.bytes;
      } else {
        cache_.erase(each++);
      }
    }
  }
  cached_bytes_ += bytes;
  cache_[key] = {status, now_() + ttl, bytes};
}

void ReviewWebhook::LogFailure(const absl::Status& status) {
  if (now_() - logged_at_ < absl::Seconds(10)) return;
  logged_at_ = now_();
  base::LogError("the {} webhook failed: {}", kind_, std::string(status.message()));
}

absl::StatusOr<Json> ReviewWebhook::StatusOf(const Json& review) const {
  // As client-go, which takes a response that does not name its type.
  for (const auto& [field, expected] :
       {std::pair("kind", &kind_), std::pair("apiVersion", &api_version_)}) {
    const std::string found = StringAt(review, {field});
    if (!found.empty() && found != *expected)
      return absl::UnavailableError(StrCat("the response's ", field, " is not ", *expected));
  }
  Json status = At(review, {"status"});
  const std::string group = api_version_.substr(0, api_version_.find('.'));
  const Definition* type =
      BuiltInSchema().Find(StrCat("io.k8s.api.", group, ".v1.", kind_, "Status"));
  if (type != nullptr && !status.is_null())
    PINTLE_RETURN_IF_ERROR(DecodeObject(*type, status, nullptr));
  return status;
}

void ReviewWebhook::Ask(const Json& spec, const std::string& client, net::Executor& executor,
                        CalleeClient::Done done) {
  // Longer than all attempts take. It passes only if the call was lost here, which is no verdict.
  const absl::Duration patience =
      (SharedCall::kMaxAttempts + 1) * (options_.timeout + 2 * options_.retry_delay);
  const absl::Status overload =
      absl::ResourceExhaustedError("too many requests are waiting for the webhook");
  std::string key = Dump(spec);
  base::ReleasableMutexLock lock(mutex_);
  if (std::optional<Json> status = Find(key)) {
    lock.Release();
    return done(*std::move(status));
  }
  const auto known = in_flight_.find(key);
  std::shared_ptr<SharedCall> call = known == in_flight_.end() ? nullptr : known->second.lock();
  const bool is_first = call == nullptr;
  if (is_first) {
    std::shared_ptr<void> share = shares_.Take(client);
    if (share == nullptr) {
      LogFailure(overload);
      lock.Release();
      return done(overload);
    }
    call = std::make_shared<SharedCall>(shared_from_this(), spec, key, executor, std::move(share));
    in_flight_[std::move(key)] = call;
  }
  call->waiters.emplace_back(executor, patience, overload, std::move(done));
  if (!is_first) return call.reset();  // under the lock, so that the call ends on its own thread
  lock.Release();
  call->Start();
}

bool ReviewWebhook::ForgetIfAbandoned(SharedCall& call) {
  const base::MutexLock lock(mutex_);
  std::erase_if(call.waiters, [](const auto& waiter) { return waiter.has_ended(); });
  if (call.waiters.empty()) in_flight_.erase(call.key);
  return call.waiters.empty();
}

void ReviewWebhook::Finish(SharedCall& call, const absl::StatusOr<Json>& review) {
  const absl::StatusOr<Json> status = review.ok() ? StatusOf(*review) : review;
  {
    const base::MutexLock lock(mutex_);
    status.ok() ? Remember(call.key, *status) : LogFailure(status.status());
    in_flight_.erase(call.key);
  }
  for (const auto& waiter : call.waiters) waiter.Resume(status);
}

}  // namespace pintle::server::kube
