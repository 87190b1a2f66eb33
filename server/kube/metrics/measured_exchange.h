// MeasuredExchange: the one place where a response is counted, and charged to its client.
//
// apiserver_request_total has what kube-apiserver counts: the requests that reach the handler of a
// resource or of a few pages, and those that flow control rejects. It also has every server error
// before that point, because a member without a quorum fails requests before it authenticates
// them. All other requests are in pintle_api_other_requests_total.
//
// Thread: the exchange's. A write on a worker may use is_terminated, has_started, client, timer,
// AddWebhookTime, NoteThrottled and NoteSkipped.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "absl/functional/any_invocable.h"
#include "absl/time/time.h"
#include "base/mutex.h"
#include "net/http/forwarding_exchange.h"
#include "server/activity/activity.h"
#include "server/kube/metrics/api_metrics.h"

namespace pintle::server::kube {

// Values are LabelValues, from the component up to the verb.
struct RequestLabels {
  enum class Target : uint8_t {
    kResource,
    kPage,            // one that has series of its own
    kDiscovery,       // or an API path that does not exist
    kAggregatedApi,   // whose responses are not this server's
    kUnavailableApi,  // likewise
    kOther,
  };

  bool is_aggregated() const {
    return target == Target::kAggregatedApi || target == Target::kUnavailableApi;
  }

  Target target = Target::kOther;
  std::string of_route{};
  // If they differ: those of a request that is dropped, terminated or long-running.
  std::string of_request{};
  std::string_view dry_run{};  // a constant
  bool has_service_level = false, has_size = false, is_mutating = false;
};

// What lies beneath a MeasuredExchange, and may compress the response after that has seen it.
class ResponseCompressor {
 public:
  virtual ~ResponseCompressor() = default;

  // Whether it compresses the response that is being completed with `bytes` in all.
  virtual bool Compresses(size_t bytes) const = 0;
  // `done` gets the compressed size, also of a response that is cut short.
  virtual void OnCompressed(absl::AnyInvocable<void(size_t bytes)> done) = 0;
};

class MeasuredExchange final : public net::ForwardingExchange {
 public:
  // `compressor`: null, or `inner` itself.
  MeasuredExchange(std::shared_ptr<net::HttpExchange> inner, ResponseCompressor* compressor,
                   std::shared_ptr<ApiMetrics> metrics, const net::HttpRequest& request);
  ~MeasuredExchange() override;

  // `requester`: who has authenticated, which differs from `user` under impersonation. Only the
  // first call of each counts. Anonymous clients are told apart by their hosts.
  void NoteRequester(UserPtr requester);
  void NoteUser(const User& user);
  // Its response may last for any time.
  void NoteLongRunning(bool is_watch);
  // From now on, it waits for that API, or for its client to read.
  void NoteRelayed(std::string group);
  // A request that restarts gets new labels, unless it has come as far as a seat.
  void Label(RequestLabels labels);
  // It is authorized, and waits for a seat, or has one. Neither takes the request back a stage.
  void NoteQueued();
  void NoteExecuting();
  // Flow control has held it up, so its time in queues is its user's doing and no slowness.
  void NoteThrottled() { is_throttled_ = true; }
  void LeaveOutOfTotals() { is_in_totals_ = false; }
  // The server gives up on the request: it has waited too long.
  void NoteTerminated() { is_terminated_ = true; }
  // The connection or stream has closed. A request whose client has left still runs to its end.
  void NoteClosed() { is_closed_ = true; }
  bool is_terminated() const { return is_terminated_; }
  bool has_started() const { return status_ != 0; }
  // Not held against the server by its service level.
  void AddWebhookTime(absl::Duration time) { webhook_seconds_ += absl::ToDoubleSeconds(time); }
  // The request goes on without that webhook's verdict.
  void NoteSkipped(std::string_view webhook, std::string_view why);
  const activity::ClientPtr& client() const { return client_; }  // null before NoteUser
  activity::RequestTimer& timer() { return timer_; }

  void Respond(int status, net::Headers headers, std::string body) override;
  void Start(int status, net::Headers headers) override;
  bool Write(std::string chunk) override;
  bool WritePieces(net::ByteQueue chunk) override;
  bool WritePartial(std::string chunk) override;
  bool WantsMore(size_t most_unsent_bytes) override;
  void Finish() override;
  bool Upgrade(net::Headers headers, absl::AnyInvocable<void(std::string)> on_message) override;
  bool SwitchProtocols(std::string_view protocol, const net::Headers& headers,
                       absl::AnyInvocable<void(std::string)> on_bytes) override;

 private:
  using Clock = std::chrono::steady_clock;
  enum class Stage : uint8_t { kReceived, kQueued, kExecuting };

  void NoteStart(int status);
  void CountSent(size_t bytes);
  void SetRelayWait(activity::Cause cause);
  void CountRequest();
  void Complete(int status);
  void CountInGauge(Stage stage, int change, Clock::time_point now);
  void RecordOutcome(int status, Clock::time_point now);
  bool IsInRequestTotal(int status) const;
  void RecordOther(int status);
  void RecordTermination(std::string labels, int status);
  void RecordSizeAndServiceLevel(Clock::time_point now);
  void RecordRequest(std::string labels, int status, std::optional<double> seconds);
  const std::string& labels_of_request() const {
    return labels_.of_request.empty() ? labels_.of_route : labels_.of_request;
  }
  activity::Sample MakeSample() const;
  void ReportSlow(int status, Clock::time_point now);

  ResponseCompressor* const compressor_;
  const std::shared_ptr<ApiMetrics> metrics_;
  const Clock::time_point start_ = Clock::now();
  activity::ResponseTotals::Kind kind_;
  RequestLabels labels_;
  Stage stage_ = Stage::kReceived;
  bool is_long_running_ = false, is_watch_ = false, is_counted_ = false, is_complete_ = false;
  bool is_in_totals_ = true, is_closed_ = false;
  std::atomic<bool> is_terminated_ = false, is_throttled_ = false;
  std::atomic<double> webhook_seconds_ = 0;
  std::atomic<int> status_ = 0;  // of a stream

  std::string head_;  // the peer, method, user agent and path, one per line
  const uint64_t request_bytes_;
  uint64_t response_bytes_ = 0;
  UserPtr requester_;
  activity::ClientPtr client_;
  activity::RequestTimer timer_;
  std::string relayed_group_;
  uint32_t relay_wait_ = 0;  // in timer_; 0: it is not relayed
  activity::Cause relay_cause_{};
  std::atomic<bool> has_skipped_ = false;
  base::Mutex mutex_;
  std::string skipped_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace pintle::server::kube
