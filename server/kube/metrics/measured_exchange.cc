#include "server/kube/metrics/measured_exchange.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "object/text.h"
#include "server/activity/printable.h"
#include "server/kube/metrics/request_outcome.h"

namespace pintle::server::kube {
namespace {

using Target = RequestLabels::Target;

activity::ResponseTotals::Kind KindOfMethod(std::string_view method) {
  return method == "GET" || method == "HEAD" ? activity::ResponseTotals::Kind::kRead
                                             : activity::ResponseTotals::Kind::kWrite;
}

// So that a slow request can be described after its handler has moved on. It leaves out the query,
// which may hold a credential.
std::string HeadOf(const net::HttpRequest& request) {
  const auto cut = [](std::string_view text) { return text.substr(0, activity::kMaxNameBytes); };
  const std::string_view agent = cut(request.headers.Get("user-agent")), path = cut(request.path);
  std::string head;
  head.reserve(request.peer.size() + request.method.size() + agent.size() + path.size() + 3);
  for (const std::string_view part : {std::string_view(request.peer), cut(request.method), agent})
    head.append(part).push_back('\n');
  head.append(path);
  return head;
}

double SecondsOf(std::chrono::nanoseconds time) {
  return std::chrono::duration<double>(time).count();
}

bool IsAnonymous(const User& user) { return user.name.empty() || user.name == "system:anonymous"; }

}  // namespace

MeasuredExchange::MeasuredExchange(std::shared_ptr<net::HttpExchange> inner,
                                   ResponseCompressor* compressor,
                                   std::shared_ptr<ApiMetrics> metrics,
                                   const net::HttpRequest& request)
    : ForwardingExchange(std::move(inner)),
      compressor_(compressor),
      metrics_(std::move(metrics)),
      kind_(KindOfMethod(request.method)),
      head_(HeadOf(request)),
      request_bytes_(request.body.size()),
      timer_(metrics_->activity_->delays()) {}

// The 500 after an exception is sent underneath this wrapper.
MeasuredExchange::~MeasuredExchange() {
  Complete(inner().executor().failed() ? 500 : status_.load());
}

void MeasuredExchange::NoteRequester(UserPtr requester) {
  if (requester_ == nullptr) requester_ = std::move(requester);
}

void MeasuredExchange::NoteUser(const User& user) {
  if (client_ != nullptr) return;
  std::string_view name = user.name, host;
  if (IsAnonymous(user)) {
    name = {};
    host = activity::HostOfPeer(std::string_view(head_).substr(0, head_.find('\n')));
  }
  client_ = metrics_->activity_->clients().Find(activity::Api::kKubernetes, name, host);
}

void MeasuredExchange::NoteSkipped(std::string_view webhook, std::string_view why) {
  constexpr size_t kMaxBytes = 1024;
  has_skipped_ = true;
  const base::MutexLock lock(mutex_);
  if (skipped_.size() >= kMaxBytes) return;
  StrAppend(&skipped_, skipped_.empty() ? "" : "; ", activity::Printable(webhook), ": ",
            activity::Printable(why));
}

void MeasuredExchange::NoteLongRunning(bool is_watch) {
  kind_ = activity::ResponseTotals::Kind::kStream;
  if (stage_ != Stage::kReceived) return;
  is_long_running_ = true;
  is_watch_ = is_watch;
}

void MeasuredExchange::NoteRelayed(std::string group) {
  if (kind_ == activity::ResponseTotals::Kind::kStream) return;
  relayed_group_ = std::move(group);
  relay_cause_ = activity::Cause::kAggregatedApi;
  relay_wait_ = timer_.Begin(relay_cause_, relayed_group_);
}

void MeasuredExchange::SetRelayWait(activity::Cause cause) {
  if (relay_wait_ == 0 || std::exchange(relay_cause_, cause) == cause) return;
  timer_.End(relay_wait_, Clock::now());
  relay_wait_ = timer_.Begin(cause, cause == activity::Cause::kClient ? "" : relayed_group_);
}

void MeasuredExchange::Label(RequestLabels labels) {
  if (stage_ == Stage::kReceived) labels_ = std::move(labels);
}

void MeasuredExchange::NoteQueued() {
  if (is_complete_ || stage_ != Stage::kReceived) return;
  NoteThrottled();
  stage_ = Stage::kQueued;
  CountInGauge(stage_, 1, Clock::now());
}

void MeasuredExchange::NoteExecuting() {
  if (is_complete_ || stage_ == Stage::kExecuting) return;
  const Clock::time_point now = Clock::now();
  // In this order, so that a member that is stopping always finds it in one of the gauges.
  CountInGauge(Stage::kExecuting, 1, now);
  CountInGauge(std::exchange(stage_, Stage::kExecuting), -1, now);
}

void MeasuredExchange::CountInGauge(Stage stage, int change, Clock::time_point now) {
  const bool is_resource = labels_.target == Target::kResource;
  if (stage == Stage::kReceived || !(is_resource || labels_.is_aggregated())) return;
  const bool executes = stage == Stage::kExecuting;
  if (!is_long_running_) {
    ApiMetrics::ByKind& gauge = executes ? metrics_->executing_ : metrics_->queued_;
    (labels_.is_mutating ? gauge.mutating : gauge.read_only).Add(change, now);
  } else if (executes && is_resource) {
    metrics_->long_running_.Record(labels_of_request(), change);
  }
}

void MeasuredExchange::Respond(int status, net::Headers headers, std::string body) {
  response_bytes_ += body.size();
  Complete(status);
  inner().Respond(status, std::move(headers), std::move(body));
}

void MeasuredExchange::Start(int status, net::Headers headers) {
  NoteStart(status);
  inner().Start(status, std::move(headers));
}

bool MeasuredExchange::Write(std::string chunk) {
  CountSent(chunk.size());
  return inner().Write(std::move(chunk));
}

bool MeasuredExchange::WritePieces(net::ByteQueue chunk) {
  CountSent(chunk.size());
  return inner().WritePieces(std::move(chunk));
}

bool MeasuredExchange::WritePartial(std::string chunk) {
  CountSent(chunk.size());
  return inner().WritePartial(std::move(chunk));
}

bool MeasuredExchange::WantsMore(size_t most_unsent_bytes) {
  const bool wants_more = inner().WantsMore(most_unsent_bytes);
  if (!wants_more) SetRelayWait(activity::Cause::kClient);
  return wants_more;
}

void MeasuredExchange::Finish() {
  Complete(status_);
  inner().Finish();
}

bool MeasuredExchange::Upgrade(net::Headers headers,
                               absl::AnyInvocable<void(std::string)> on_message) {
  const bool upgraded = inner().Upgrade(std::move(headers), std::move(on_message));
  if (upgraded) NoteStart(101);
  return upgraded;
}

bool MeasuredExchange::SwitchProtocols(std::string_view protocol, const net::Headers& headers,
                                       absl::AnyInvocable<void(std::string)> on_bytes) {
  const bool switched = inner().SwitchProtocols(protocol, headers, std::move(on_bytes));
  if (switched) NoteStart(101);
  return switched;
}

void MeasuredExchange::NoteStart(int status) {
  status_ = status;
  if (status == 101) kind_ = activity::ResponseTotals::Kind::kStream;
  if (is_complete_ || kind_ != activity::ResponseTotals::Kind::kStream) return;
  metrics_->totals_.Observe(kind_, status, SecondsOf(Clock::now() - start_));
  CountRequest();
  if (!is_watch_) return;
  client_->AddWatches(1);
  // A watch lasts long, and is never reported as slow.
  std::string().swap(head_);
  requester_.reset();
  labels_.of_route.shrink_to_fit();
  labels_.of_request.shrink_to_fit();
}

// A stream is charged as it goes, and any other request at its end.
void MeasuredExchange::CountSent(size_t bytes) {
  SetRelayWait(activity::Cause::kAggregatedApi);
  response_bytes_ += bytes;
  if (is_counted_) client_->Count(0, bytes);
}

void MeasuredExchange::CountRequest() {
  if (std::exchange(is_counted_, true)) return;
  if (client_ == nullptr) NoteUser(requester_ == nullptr ? User() : *requester_);
  if (client_->Count(1, request_bytes_ + response_bytes_)) client_->SetSample(MakeSample());
}

// 0: the client left before there was a response.
void MeasuredExchange::Complete(int status) {
  if (std::exchange(is_complete_, true)) return;
  const Clock::time_point now = Clock::now();
  CountInGauge(stage_, -1, now);
  if (is_watch_ && is_counted_) client_->AddWatches(-1);
  CountRequest();
  const bool is_stream = kind_ == activity::ResponseTotals::Kind::kStream;
  if (has_skipped_ || (!is_stream && metrics_->activity_->MayBeSlow(now - start_)))
    ReportSlow(status, now);
  if (status != 0 && is_in_totals_ && (!is_stream || status_ == 0))
    metrics_->totals_.Observe(kind_, status, SecondsOf(now - start_));
  // A response that is cut short keeps the status that its client has seen.
  RecordOutcome(status_ != 0 ? status_.load() : status, now);
}

void MeasuredExchange::RecordOutcome(int status, Clock::time_point now) {
  if (labels_.of_route.empty()) return RecordOther(status);  // an exception has come first
  const RequestOutcome outcome = OutcomeAsUpstream(
      {.status = status,
       .is_terminated = is_terminated_,
       .is_long_running = is_long_running_,
       .is_executing = stage_ == Stage::kExecuting,
       .is_throttled = is_throttled_,
       .has_queued_long = is_throttled_ && timer_.TimeInQueues(now) > (now - start_) / 4});
  status = outcome.status;
  if (outcome.is_terminated) is_terminated_ = true;
  if (outcome.is_rejected) {
    RecordTermination(labels_of_request(), status);
    return RecordRequest(labels_of_request(), status, std::nullopt);
  }
  if (is_terminated_ || is_closed_) {
    RecordTermination(labels_of_request(), 504);
  } else if (status == 503 && labels_.target == Target::kUnavailableApi &&
             stage_ == Stage::kExecuting) {
    const std::string& labels = labels_.of_route;
    RecordTermination("aggregator" + labels.substr(labels.find('\0')), status);
  }
  if (!IsInRequestTotal(status)) return RecordOther(status);
  RecordSizeAndServiceLevel(now);
  RecordRequest(std::move(labels_.of_route), status, SecondsOf(now - start_));
}

bool MeasuredExchange::IsInRequestTotal(int status) const {
  const bool is_executing = stage_ == Stage::kExecuting;
  // Anybody can make a request of their own time out, even an authorized probe, and must not raise
  // an alert with that. Only access to a resource shows that an anonymous client is trusted.
  const bool is_trusted = (requester_ != nullptr && !IsAnonymous(*requester_)) ||
                          (is_executing && labels_.target == Target::kResource);
  if (is_terminated_ && !is_trusted) return false;
  if (!is_executing || labels_.target == Target::kDiscovery) return status >= 500;
  return status != 0 && (labels_.target == Target::kResource || labels_.target == Target::kPage);
}

void MeasuredExchange::RecordOther(int status) {
  metrics_->other_requests_.Record(LabelValues({status == 0 ? "canceled" : std::to_string(status)}),
                                   1);
}

void MeasuredExchange::RecordTermination(std::string labels, int status) {
  labels.append(std::to_string(status)).push_back('\0');
  metrics_->terminations_.Record(labels, 1);
}

void MeasuredExchange::RecordSizeAndServiceLevel(Clock::time_point now) {
  const std::string& labels = labels_.of_route;
  if (labels_.has_service_level) {
    const double throttled = is_throttled_ ? SecondsOf(timer_.TimeInQueues(now)) : 0;
    metrics_->sli_durations_.Record(
        labels, std::max(SecondsOf(now - start_) - webhook_seconds_ - throttled, 0.0));
  }
  if (!labels_.has_size) return;
  if (compressor_ == nullptr || !compressor_->Compresses(response_bytes_))
    return metrics_->response_sizes_.Record(labels, static_cast<double>(response_bytes_));
  compressor_->OnCompressed([metrics = metrics_, labels](size_t bytes) {
    metrics->response_sizes_.Record(labels, static_cast<double>(bytes));
  });
}

void MeasuredExchange::RecordRequest(std::string labels, int status,
                                     std::optional<double> seconds) {
  labels.append(labels_.dry_run).push_back('\0');
  if (seconds) metrics_->durations_.Record(labels, *seconds);
  labels.append(std::to_string(status)).push_back('\0');
  metrics_->requests_.Record(labels, 1);
}

activity::Sample MeasuredExchange::MakeSample() const {
  constexpr size_t kVerbLabel = 6;
  const std::vector<std::string_view> head = Split(head_, '\n');
  const std::string_view verb =
      labels_.target == Target::kResource ? Split(labels_.of_route, '\0')[kVerbLabel] : head[1];
  return {StrCat(activity::Printable(verb), " ", activity::Printable(head.back())),
          activity::Printable(head[0]), activity::Printable(head[2])};
}

void MeasuredExchange::ReportSlow(int status, Clock::time_point now) {
  const std::string& user = client_->user();
  const bool is_impersonated = requester_ != nullptr && !user.empty() &&
                               requester_->name.substr(0, activity::kMaxNameBytes) != user;
  activity::SlowRequest request{
      .api = activity::Api::kKubernetes,
      .user = activity::Printable(user),
      .impersonator = is_impersonated ? activity::Printable(requester_->name) : "",
      .kind = labels_.of_route,
      .sample = MakeSample(),
      .result = status == 0 ? "canceled" : std::to_string(status),
      .has_failed = status == 0 || status >= 500,
      .request_bytes = request_bytes_,
      .response_bytes = response_bytes_,
      .ended = now,
      .took = now - start_,
      .shares = timer_.Finish(start_, now)};
  {
    const base::MutexLock lock(mutex_);
    request.skipped = skipped_;
  }
  // The life of a stream is no latency.
  if (kind_ == activity::ResponseTotals::Kind::kStream && status_ != 0) {
    request.took = {};
    request.shares.clear();
  }
  metrics_->activity_->Report(std::move(request));
}

}  // namespace pintle::server::kube
