// KubeClient: requests to a Kubernetes API server of several members, with fail-over, retries and a
// rate limit.
//
//   client.Send(GetObject(Pods(), "default", "web-1"), [](ApiReply reply) { if (reply.ok()) … });
//
// Send waits longer than the server's own timeout. While a request is slow or failing, the member's
// /readyz decides whether all clients of the EndpointSet move to another one.
//
// A request is retried after no response, 502, 503 or 504 (with backoff from 100 ms to 2 s), and
// after 429 as Retry-After says. Updates should therefore carry a resourceVersion. A POST or a JSON
// patch is retried only if it cannot have been applied: see ApiReply::OutcomeUnknown.
//
// Thread: the Loop's; `done` is never called from within Send, and its exceptions are logged.
// Destroying the client drops what is under way without calling back. Limits: Options; more than
// max_waiting requests are refused with code 0.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <unordered_map>

#include "absl/functional/any_invocable.h"
#include "absl/functional/function_ref.h"
#include "absl/time/time.h"
#include "client/api_request.h"
#include "client/dial_limiter.h"
#include "client/loop.h"
#include "client/transport.h"

namespace pintle::client {

class MemberProbe;

struct KubeClientOptions {
  double qps = 50;  // sustained requests per second; 0 or less: no limit
  int burst = 100;
  // From when the rate limit admits it. After 30 s, a retry needs time for a whole attempt.
  absl::Duration request_timeout = absl::Seconds(95);
  absl::Duration attempt_timeout = absl::Seconds(65);  // an API server gives up after 60 s
  size_t max_waiting = 10000;
  std::string user_agent = "pintle";
};

class KubeClient {
 public:
  KubeClient(Loop& loop, Transport& transport, EndpointSet& endpoints, KubeClientOptions options);
  ~KubeClient();
  KubeClient(const KubeClient&) = delete;
  KubeClient& operator=(const KubeClient&) = delete;

  using Done = absl::AnyInvocable<void(ApiReply)>;
  void Send(ApiRequest request, Done done);

  // One attempt at an endless answer from the current member; outside of the rate limit. `endpoint`
  // is set to the one used. Call CheckMember if the stream fails.
  [[nodiscard]] std::unique_ptr<Transport::Handle> Stream(
      const ApiRequest& request, net::HttpClient::StreamCallbacks callbacks, size_t& endpoint);

  // For Controller: what went wrong in one piece of work. The requests that `work` sends, and those
  // that their callbacks send, own the trace until they end. It may be null.
  struct Trace {
    bool threw = false;
    bool has_unknown_name = false;  // a create with generateName may have been applied
  };
  void RunTraced(const std::shared_ptr<Trace>& trace, std::string_view name,
                 absl::FunctionRef<void()> work);
  static bool GeneratesName(const ApiRequest& request);

  // Leaves the current member if it is not ready and another one is.
  void CheckMember();

  EndpointSet& endpoints() { return endpoints_; }
  DialLimiter& dials() { return dials_; }  // shared by the informers on this client
  size_t in_flight() const { return calls_.size(); }
  size_t throttled() const { return waiting_.size(); }  // requests that wait for the rate limit

 private:
  struct Call;

  net::HttpClientRequest ToHttp(const ApiRequest& request) const;
  void Admit();
  void Attempt(uint64_t id);
  void CheckWhileWaiting(Call& call);
  void OnMemberLeft(size_t endpoint);
  void OnAnswer(uint64_t id, absl::StatusOr<net::HttpClientResponse> answer);
  void Retry(uint64_t id, absl::Duration delay, ApiReply failure);
  void Finish(uint64_t id, ApiReply reply);

  Loop& loop_;
  Transport& transport_;
  EndpointSet& endpoints_;
  const KubeClientOptions options_;
  DialLimiter dials_{loop_};
  const std::unique_ptr<MemberProbe> probe_;
  const int subscription_;

  std::shared_ptr<Trace> trace_;  // of the work that runs now
  uint64_t next_id_ = 1;
  std::unordered_map<uint64_t, std::unique_ptr<Call>> calls_;
  std::deque<uint64_t> waiting_;  // for the rate limit
  double tokens_;
  absl::Time refilled_at_;
  bool admit_armed_ = false;
  Loop::Timer admit_timer_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace pintle::client
