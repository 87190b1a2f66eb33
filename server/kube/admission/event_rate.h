// EventRateLimiter: the token buckets of the EventRateLimit plugin, on this member. Threads: any.
#pragma once

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/time/time.h"
#include "base/mutex.h"
#include "object/model/kinds/status_error.h"
#include "server/kube/admission/admission_config.h"
#include "server/kube/request/request.h"

namespace pintle::server::kube {

class EventRateLimiter {
 public:
  explicit EventRateLimiter(std::vector<EventRateLimit> limits)
      : limits_(std::move(limits)), buckets_(limits_.size()) {}

  // Takes a token of each limit. 429 if one has none.
  Result<Done> Admit(const RequestInfo& info, const Json& event, absl::Time now);

 private:
  struct Bucket {
    double tokens = 0;
    absl::Time updated;
  };

  const std::vector<EventRateLimit> limits_;
  base::Mutex mutex_;
  std::vector<std::map<std::string, Bucket>> buckets_
      ABSL_GUARDED_BY(mutex_);  // of each limit, by key
};

}  // namespace pintle::server::kube
