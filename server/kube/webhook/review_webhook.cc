#include "server/kube/webhook/review_webhook.h"

#include <memory>

#include "base/log.h"
#include "base/status_macros.h"
#include "object/path.h"
#include "object/text.h"
#include "server/kube/openapi/decode.h"
#include "server/kube/openapi/json_write.h"
#include "server/kube/openapi/schema.h"

namespace pintle::server::kube {

std::optional<Json> ReviewWebhook::Cached(const Json& spec) {
  const std::string key = Dump(spec);
  const std::lock_guard lock(mutex_);
  const auto found = cache_.find(key);
  if (found == cache_.end() || found->second.expires <= now_()) return std::nullopt;
  return found->second.status;
}

void ReviewWebhook::Remember(const std::string& key, const Json& status) {
  const absl::Duration ttl =
      At(status, {verdict_}) == true ? options_.positive_ttl : options_.negative_ttl;
  const size_t bytes = key.size() + Dump(status).size() + sizeof(Entry);
  if (ttl <= absl::ZeroDuration() || bytes > kMaxCachedBytes / 100) return;
  const std::lock_guard lock(mutex_);
  if ((cached_bytes_ += bytes) > kMaxCachedBytes) {
    cache_.clear();
    cached_bytes_ = bytes;
  }
  cache_[key] = {status, now_() + ttl};
}

void ReviewWebhook::LogFailure(const absl::Status& status) {
  const std::lock_guard lock(mutex_);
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

void ReviewWebhook::Ask(const Json& spec, net::Executor& executor, CalleeClient::Done done) {
  if (std::optional<Json> status = Cached(spec)) return done(*std::move(status));
  // Released with the callback, which a failed request destroys without calling it.
  std::shared_ptr<void> call(nullptr, [this](void*) { --calls_; });
  if (++calls_ > kMaxCallsAtOnce) {
    const absl::Status overload =
        absl::ResourceExhaustedError("too many requests are waiting for the webhook");
    LogFailure(overload);
    return done(overload);
  }
  client_.Ask(options_.callee, options_.timeout,
              {{"kind", kind_}, {"apiVersion", api_version_}, {"spec", spec}}, executor,
              [this, call = std::move(call), key = Dump(spec),
               done = std::move(done)](const absl::StatusOr<Json>& review) mutable {
                absl::StatusOr<Json> status = review.ok() ? StatusOf(*review) : review;
                status.ok() ? Remember(key, *status) : LogFailure(status.status());
                done(std::move(status));
              });
}

}  // namespace pintle::server::kube
