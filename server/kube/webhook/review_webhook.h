// ReviewWebhook: a webhook that answers a review's spec with a status, which is cached. Threads:
// any; an answer comes on the thread of the executor that is given. Owner: shared with its calls.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "base/mutex.h"
#include "server/kube/webhook/call_shares.h"
#include "server/kube/webhook/callee_client.h"
#include "server/kube/webhook/review_webhook_options.h"

namespace pintle::server::kube {

class ReviewWebhook : public std::enable_shared_from_this<ReviewWebhook> {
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
  // Equal reviews in flight share one call, which is retried as upstream does. A call beyond the
  // share that `client` has of kMaxCallsAtOnce fails as an overload (IsOverload).
  void Ask(const Json& spec, const std::string& client, net::Executor& executor,
           CalleeClient::Done done);

 private:
  class SharedCall;
  struct Entry {
    Json status;
    absl::Time expires;
    size_t bytes = 0;
  };
  absl::StatusOr<Json> StatusOf(const Json& review) const;
  bool ForgetIfAbandoned(SharedCall& call);
  void Finish(SharedCall& call, const absl::StatusOr<Json>& review);
  std::optional<Json> Find(const std::string& key) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void Remember(const std::string& key, const Json& status) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void LogFailure(const absl::Status& status) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  const ReviewWebhookOptions options_;
  const std::string api_version_, kind_, verdict_;
  const std::function<absl::Time()> now_;
  CalleeClient client_;
  CallShares shares_{kMaxCallsAtOnce};

  base::Mutex mutex_;
  absl::flat_hash_map<std::string, Entry> cache_ ABSL_GUARDED_BY(mutex_);
  absl::flat_hash_map<std::string, std::weak_ptr<SharedCall>> in_flight_ ABSL_GUARDED_BY(mutex_);
  size_t cached_bytes_ ABSL_GUARDED_BY(mutex_) = 0;
  absl::Time logged_at_ ABSL_GUARDED_BY(mutex_) = absl::InfinitePast();
};

}  // namespace pintle::server::kube
