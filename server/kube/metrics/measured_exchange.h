// MeasuredExchange: the one place where a response is counted. Every request is in the totals; as
// in kube-apiserver, only one that is authorized gets labels and series. Thread: the exchange's;
// a write on a worker may use is_terminated, has_started and AddWebhookTime.
#pragma once

#include <atomic>
#include <chrono>
#include <memory>
#include <string>
#include <string_view>

#include "absl/time/time.h"
#include "net/http/forwarding_exchange.h"
#include "server/kube/metrics/api_metrics.h"

namespace pintle::server::kube {

class MeasuredExchange final : public net::ForwardingExchange {
 public:
  MeasuredExchange(std::shared_ptr<net::HttpExchange> inner, std::shared_ptr<ApiMetrics> metrics,
                   const net::HttpRequest& request);
  ~MeasuredExchange() override;

  void Label(const net::HttpRequest& request, const RequestInfo& info, bool long_running);
  void LabelPath(std::string_view path);  // one of a few: "/readyz"
  // The server gives up on the request: it has waited too long, or too many others wait.
  void NoteTerminated() { is_terminated_ = true; }
  bool is_terminated() const { return is_terminated_; }
  bool has_started() const { return status_ != 0; }
  // Not held against the server by its service level.
  void AddWebhookTime(absl::Duration time) { webhook_seconds_ += absl::ToDoubleSeconds(time); }

  void Respond(int status, net::Headers headers, std::string body) override;
  void Start(int status, net::Headers headers) override;
  void Finish() override;
  bool Upgrade(net::Headers headers, absl::AnyInvocable<void(std::string)> on_message) override;
  bool SwitchProtocols(std::string_view protocol, const net::Headers& headers,
                       absl::AnyInvocable<void(std::string)> on_bytes) override;

 private:
  using Clock = std::chrono::steady_clock;

  double Seconds() const { return std::chrono::duration<double>(Clock::now() - start_).count(); }
  void NoteStart(int status);
  void Complete(int status);

  std::shared_ptr<ApiMetrics> metrics_;  // null once it is counted
  const Clock::time_point start_ = Clock::now();
  ResponseTotals::Kind kind_;
  std::string labels_;  // up to the verb; empty: it has no series
  bool is_dry_run_ = false;
  std::atomic<bool> is_terminated_ = false;
  MetricFamily* gauge_ = nullptr;  // in which it counts while it lasts
  std::string gauge_labels_;
  std::atomic<double> webhook_seconds_ = 0;
  std::atomic<int> status_ = 0;  // of a stream
};

}  // namespace pintle::server::kube
