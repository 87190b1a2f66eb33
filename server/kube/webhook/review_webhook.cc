#include "server/kube/webhook/review_webhook.h"

#include <memory>

#include "base/log.h"
#include "object/path.h"
#include "server/kube/openapi/json_write.h"

namespace pintle::server::kube {

std::optional<Json> ReviewWebhook::Cached(const Json& spec) {
  const std::string key = Dump(spec);
  const std::lock_guard lock(mutex_);
  const auto found = cache_.find(key);
  if (found == cache_.end() || found->second.expires <= now_()) return std::nullopt;
  return found->second.status;
}

void ReviewWebhook::Remember(std::string key, const Json& status) {
  const absl::Duration ttl =
      At(status, {verdict_}) == true ? options_.positive_ttl : options_.negative_ttl;
  const size_t bytes = key.size() + Dump(status).size() + sizeof(Entry);
  if (ttl <= absl::ZeroDuration() || bytes > kMaxCachedBytes / 100) return;
  const std::lock_guard lock(mutex_);
  if ((cached_bytes_ += bytes) > kMaxCachedBytes) {
    cache_.clear();
    cached_bytes_ = bytes;
  }
  cache_[std::move(key)] = {status, now_() + ttl};
}

void ReviewWebhook::LogFailure(const absl::Status& status) {
  const std::lock_guard lock(mutex_);
  if (now_() - logged_at_ < absl::Seconds(10)) return;
  logged_at_ = now_();
  base::LogError("the {} webhook failed: {}", kind_, std::string(status.message()));
}

void ReviewWebhook::Ask(const Json& spec, net::Executor& executor, CalleeClient::Done done) {
  if (std::optional<Json> status = Cached(spec)) return done(*std::move(status));
  // Released with the callback, which a failed request destroys without calling it.
  std::shared_ptr<void> call(nullptr, [this](void*) { --calls_; });
  if (++calls_ > kMaxCallsAtOnce)
    return done(absl::ResourceExhaustedError("too many requests are waiting for the webhook"));
  client_.Ask(options_.callee, options_.timeout,
              {{"kind", kind_}, {"apiVersion", api_version_}, {"spec", spec}}, executor,
              [this, call = std::move(call), key = Dump(spec),
               done = std::move(done)](const absl::StatusOr<Json>& review) mutable {
                if (!review.ok()) {
                  LogFailure(review.status());
                  return done(review.status());
                }
                const Json& status = At(*review, {"status"});
                Remember(std::move(key), status);
                done(status);
              });
}

}  // namespace pintle::server::kube
