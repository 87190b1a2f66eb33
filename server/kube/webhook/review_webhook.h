// ReviewWebhook: a webhook that answers a review's spec with a status, which is cached. Threads:
// any; an answer comes on the thread of the executor that is given.
#pragma once

#include <atomic>
#include <functional>
#include <mutex>
#include <optional>
#include <string>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "server/kube/webhook/callee_client.h"
#include "server/kube/webhook/review_webhook_options.h"

namespace pintle::server::kube {

class ReviewWebhook {
 public:
  static constexpr int kMaxCallsAtOnce = 1000;
  static constexpr size_t kMaxCachedBytes = size_t{16} << 20;

  // `verdict`: the boolean of the status that chooses between the two TTLs.
  ReviewWebhook(ReviewWebhookOptions options, std::string api_group, std::string kind,
                std::string verdict, std::function<absl::Time()> now)
      : options_(std::move(options)),
        api_version_(std::move(api_group) + "/" + options_.version),
        kind_(std::move(kind)),
        verdict_(std::move(verdict)),
        now_(std::move(now)) {}

  const ReviewWebhookOptions& options() const { return options_; }
  std::optional<Json> Cached(const Json& spec);
  // `done` gets the status; at once if it is cached. A failure is logged, and is not cached.
  // Calls beyond kMaxCallsAtOnce fail as an overload (IsOverload).
  void Ask(const Json& spec, net::Executor& executor, CalleeClient::Done done);

 private:
  struct Entry {
    Json status;
    absl::Time expires;
  };
  absl::StatusOr<Json> StatusOf(const Json& review) const;
  void Remember(const std::string& key, const Json& status);
  void LogFailure(const absl::Status& status);

  const ReviewWebhookOptions options_;
  const std::string api_version_, kind_, verdict_;
  const std::function<absl::Time()> now_;
  CalleeClient client_;
  std::atomic<int> calls_ = 0;

  std::mutex mutex_;  // guards the rest
  absl::flat_hash_map<std::string, Entry> cache_;
  size_t cached_bytes_ = 0;
  absl::Time logged_at_ = absl::InfinitePast();
};

}  // namespace pintle::server::kube
