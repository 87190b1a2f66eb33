#include "server/kube/admission/event_rate.h"

#include <algorithm>

#include "object/model/document/path.h"
#include "object/text.h"
#include "server/kube/admission/plugins.h"
#include "server/kube/admission/steps.h"

namespace pintle::server::kube {
namespace {

constexpr size_t kMaxEventKeyBytes = 1024;

std::string EventKey(const std::string& type, const RequestInfo& info, const Json& event) {
  if (type == "Namespace") return info.name_space;
  if (type == "User") return info.user->name;
  if (type == "Server") return {};
  std::string key = StringAt(event, {"source", "component"}) + StringAt(event, {"source", "host"});
  for (const char* field : {"kind", "namespace", "name", "uid", "apiVersion"})
    key += StringAt(event, {"involvedObject", field});
  return key.substr(0, kMaxEventKeyBytes);
}

}  // namespace

Result<Done> EventRateLimiter::Admit(const RequestInfo& info, const Json& event, absl::Time now) {
  Result<Done> verdict = Done{};
  const base::MutexLock lock(mutex_);
  for (size_t i = 0; i < limits_.size(); ++i) {
    const EventRateLimit& limit = limits_[i];
    std::map<std::string, Bucket>& buckets = buckets_[i];
    const std::string key = EventKey(limit.type, info, event);
    if (!buckets.contains(key) && std::ssize(buckets) >= limit.cache_size) {
      buckets.erase(std::ranges::min_element(buckets, {},
                                             [](const auto& each) { return each.second.updated; }));
    }
    const auto burst = static_cast<double>(limit.burst);
    Bucket& bucket = buckets.try_emplace(key, Bucket{burst, now}).first->second;
    const double seconds = std::max(0.0, absl::ToDoubleSeconds(now - bucket.updated));
    bucket = {std::min(burst, bucket.tokens + seconds * static_cast<double>(limit.qps)), now};
    if (bucket.tokens >= 1) {
      bucket.tokens -= 1;
    } else if (verdict.ok()) {
      // Without Retry-After: clients are to drop the event.
      verdict = StatusError{.code = 429,
                            .reason = "TooManyRequests",
                            .message = StrCat("Too many requests: limit reached on type ",
                                              limit.type, " for key ", key)};
    }
  }
  return verdict;
}

Result<Done> LimitEventRate(AdmissionRequest& request, const Json& event) {
  const PlanContext& context = request.context;
  if (context.info.options.dry_run) return Done{};
  if (!context.event_rate_verdict)
    context.event_rate_verdict =
        context.admission->event_limiter().Admit(context.info, event, context.now);
  return *context.event_rate_verdict;
}

}  // namespace pintle::server::kube
