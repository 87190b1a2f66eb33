// CalleeClient: asks whom the configuration of a cluster names, over HTTPS. As client-go, Ask and
// Post follow redirects, obey Retry-After, take gzip and YAML, and reuse connections; those belong
// to the caller's thread (net/client/http_pool.h).
//
// Owner: FaceContext. Threads: any; an answer comes on the thread of the executor that was given.
// Limits: answers of kMostAnswerBytes, with heads of net::kMostHeadBytes; the caller's timeout.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "base/mutex.h"
#include "net/client/http_client.h"
#include "net/client/http_pool.h"
#include "net/io/executor.h"
#include "net/tls/tls_policy.h"
#include "object/model/formats/https_url.h"
#include "server/kube/storage/store_view.h"
#include "server/kube/webhook/callee.h"
#include "server/kube/webhook/egress_selector.h"

namespace pintle::server::kube {

// Whether a call failed at a limit of this member: calls in flight, sockets, memory or a KMS key.
// The request then gets 429 whatever the failure policy, or a client could skip a webhook by
// causing load.
inline bool IsOverload(const absl::Status& call) { return absl::IsResourceExhausted(call); }

// For this server's own requests. Firewalls commonly reject a request without a User-Agent.
inline constexpr char kApiServerUserAgent[] = "kube-apiserver";

class CalleeClient {
 public:
  static constexpr size_t kMostAnswerBytes = size_t{64} << 20;

  // What is shown to those that Resolve is told to show it to: two files, or none.
  // `routes_to_endpoints`: a Service is called at one of its endpoints, not at its cluster IP.
  // `start_wait`: how long a webhook that is not optional may refuse connections before a call
  // fails.
  explicit CalleeClient(std::string certificate_file = {}, std::string key_file = {},
                        bool routes_to_endpoints = false, EgressSelector egress = {},
                        absl::Duration start_wait = {})
      : certificate_file_(std::move(certificate_file)),
        key_file_(std::move(key_file)),
        routes_to_endpoints_(routes_to_endpoints),
        egress_(std::move(egress)),
        start_wait_(start_wait) {}

  // Before the first call. Every call then fails.
  void Isolate() { is_isolated_ = true; }

  // Posts a review to a webhook. `view`: where a Service is looked up. A transport error reads as
  // upstream's: Post "https://host/path?timeout=10s": context deadline exceeded.
  // `may_keep`: as in net::HttpClientRequest.
  using Done = absl::AnyInvocable<void(absl::StatusOr<Json> answer)>;
  void Ask(const Callee& callee, absl::Duration timeout, std::string question,
           const StoreView& view, net::Executor& executor, std::function<bool(size_t)> may_keep,
           Done done);
  // The same for a callee with a URL, and a caller that may try again.
  struct ReviewResponse {
    absl::StatusOr<Json> review;
    bool is_transient = false;  // it has failed in a way that is worth a retry
    bool is_accepted = false;   // by its status, whatever its body
  };
  using ReviewDone = absl::AnyInvocable<void(ReviewResponse)>;
  net::CancelRequest Ask(const Callee& callee, absl::Duration timeout, const Json& question,
                         net::Executor& executor, ReviewDone done);

  // Posts JSON to a callee with a URL, of whose response only the status counts.
  void Post(const Callee& callee, absl::Duration timeout, std::string body, net::Executor& executor,
            absl::AnyInvocable<void(const absl::Status&)> done);

  // Any request, on a new connection; without a target it goes where the callee is.
  using Answered = absl::AnyInvocable<void(const absl::StatusOr<net::HttpClientResponse>&)>;
  void Send(const Callee& callee, bool shows_certificate, net::HttpClientRequest request,
            const StoreView& view, net::Executor& executor, Answered done);

  // For callers that make the connection themselves.
  struct Destination {
    net::HttpOrigin origin;
    std::string authority;  // the host and port that the callee knows itself by
    std::string path;
  };
  absl::StatusOr<Destination> Resolve(const Callee& callee, bool shows_certificate,
                                      const StoreView& view);

 private:
  class Review;

  absl::StatusOr<Destination> ResolveUrl(const Callee& callee, bool shows_certificate);
  absl::StatusOr<std::shared_ptr<net::TlsPolicy>> PolicyFor(const Callee& callee,
                                                            bool shows_certificate);

  const std::string certificate_file_, key_file_;
  const bool routes_to_endpoints_;
  const EgressSelector egress_;
  const absl::Duration start_wait_;
  bool is_isolated_ = false;
  base::Mutex mutex_;
  std::map<std::string, std::shared_ptr<net::TlsPolicy>> policies_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace pintle::server::kube
