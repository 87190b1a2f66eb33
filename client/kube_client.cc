#include "client/kube_client.h"

#include <algorithm>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "client/member_probe.h"
#include "net/io/connect_failure.h"
#include "net/io/guarded_executor.h"

namespace pintle::client {
namespace {

constexpr absl::Duration kFirstRetryBackoff = absl::Milliseconds(100);
constexpr absl::Duration kMaxRetryBackoff = absl::Seconds(2);
constexpr absl::Duration kMinRetryPeriod = absl::Seconds(30);
// A member that is shutting down fails /readyz, but still finishes its requests.
constexpr absl::Duration kGraceOnLeftMember = absl::Seconds(10);

bool IsRepeatable(const ApiRequest& request) {
  return request.method != "POST" && request.content_type != "application/json-patch+json";
}

bool MayHaveBeenApplied(const absl::StatusOr<net::HttpClientResponse>& answer,
                        const ApiReply& reply) {
  if (!answer.ok()) {
    return !absl::IsUnauthenticated(answer.status()) &&
           net::ConnectFailureOf(answer.status()) == net::ConnectFailure::kNone;
  }
  if (reply.code == 503) return !answer->headers.Has("retry-after");
  // kube-apiserver reports etcd's timeouts with this status too.
  if (reply.code == 500) return !absl::StrContains(reply.message, "failed calling webhook");
  // Proxies have further codes for a lost response. 507 is a full database.
  return reply.code == 0 || reply.code == 408 || (reply.code >= 502 && reply.code != 507);
}

absl::Duration RetryAfter(const net::HttpClientResponse& response) {
  const std::string_view text = response.headers.Get("retry-after");
  int seconds = 0;
  if (!absl::SimpleAtoi({text.data(), text.size()}, &seconds)) seconds = 1;
  return absl::Seconds(std::clamp(seconds, 1, 30));
}

}  // namespace

struct KubeClient::Call {
  ApiRequest request;
  Done done;
  std::shared_ptr<Trace> trace;
  absl::Time deadline;
  absl::Time last_retry;
  absl::Duration late;             // short enough to change the member before the deadline
  std::optional<size_t> endpoint;  // during an attempt
  size_t current = 0;              // the current member at the last attempt
  size_t failures = 0;             // since that became the current one
  bool retried = false;
  std::unique_ptr<Transport::Handle> handle;
  Loop::Timer timer;
};

KubeClient::KubeClient(Loop& loop, Transport& transport, EndpointSet& endpoints,
                       KubeClientOptions options)
    : loop_(loop),
      transport_(transport),
      endpoints_(endpoints),
      options_(std::move(options)),
      probe_(std::make_unique<MemberProbe>(loop, transport, endpoints, options_.user_agent)),
      subscription_(endpoints.Subscribe([this](size_t left) { OnMemberLeft(left); })),
      tokens_(options_.burst),
      refilled_at_(loop.monotonic_now()) {}

KubeClient::~KubeClient() { endpoints_.Unsubscribe(subscription_); }

void KubeClient::CheckMember() { probe_->Check(); }

bool KubeClient::GeneratesName(const ApiRequest& request) {
  return request.method == "POST" && Name(request.body).empty() &&
         !Str(request.body, "metadata.generateName").empty();
}

void KubeClient::RunTraced(const std::shared_ptr<Trace>& trace, std::string_view name,
                           absl::FunctionRef<void()> work) {
  const std::weak_ptr<bool> alive = alive_;
  std::shared_ptr<Trace> outer = std::exchange(trace_, trace);
  bool returned = false;
  net::InvokeGuarded(name, [&] {
    work();
    returned = true;
  });
  if (!returned && trace != nullptr) trace->threw = true;
  if (!alive.expired()) trace_ = std::move(outer);
}

void KubeClient::Send(ApiRequest request, Done done) {
  const uint64_t id = next_id_++;
  auto call = std::make_unique<Call>();
  call->request = std::move(request);
  call->done = std::move(done);
  call->trace = trace_;
  if (call->request.method == "GET") probe_->NoteRead(call->request.path, /*has_worked=*/false);
  calls_.emplace(id, std::move(call));
  if (waiting_.size() >= options_.max_waiting) {
    ApiReply refused;
    refused.message = "too many requests are queued in this client";
    std::weak_ptr<bool> alive = alive_;
    loop_.executor.Post([this, alive, id, refused]() mutable {
      if (!alive.expired()) Finish(id, std::move(refused));
    });
    return;
  }
  waiting_.push_back(id);
  Admit();
}

void KubeClient::Admit() {
  const absl::Time now = loop_.monotonic_now();
  const bool limited = options_.qps > 0;
  if (limited) {
    tokens_ = std::min<double>(options_.burst,
                               tokens_ + absl::ToDoubleSeconds(now - refilled_at_) * options_.qps);
    refilled_at_ = now;
  }
  while (!waiting_.empty() && (!limited || tokens_ >= 1)) {
    const uint64_t id = waiting_.front();
    waiting_.pop_front();
    if (limited) tokens_ -= 1;
    // Time spent here must not count: a request that expired in the queue would fail a healthy
    // member.
    Call& call = *calls_.at(id);
    const absl::Duration own = call.request.timeout;
    const absl::Duration timeout = own > absl::ZeroDuration() ? own : options_.request_timeout;
    call.deadline = now + timeout;
    call.last_retry =
        now + std::min(timeout, std::max(timeout - options_.attempt_timeout, kMinRetryPeriod));
    call.late = std::clamp(timeout / 4, kFirstRetryBackoff, MemberProbe::kLate);
    std::weak_ptr<bool> alive = alive_;
    loop_.executor.Post([this, alive, id] {
      if (!alive.expired()) Attempt(id);
    });
  }
  if (waiting_.empty() || admit_armed_) return;
  admit_armed_ = true;
  const absl::Duration wait =
      std::max(absl::Seconds((1 - tokens_) / options_.qps), absl::Milliseconds(1));
  admit_timer_ = loop_.After(wait, [this] {
    admit_armed_ = false;
    Admit();
  });
}

net::HttpClientRequest KubeClient::ToHttp(const ApiRequest& request) const {
  net::HttpClientRequest http;
  http.method = request.method;
  http.target = request.Target();
  http.headers.Add("accept", request.accept);
  http.headers.Add("user-agent", options_.user_agent);
  if (!request.body.is_null()) {
    http.headers.Add("content-type", request.content_type);
    http.body = Dump(request.body);
  }
  return http;
}

void KubeClient::Attempt(uint64_t id) {
  const auto found = calls_.find(id);
  if (found == calls_.end()) return;
  Call& call = *found->second;
  net::HttpClientRequest http = ToHttp(call.request);
  const absl::Duration left = call.deadline - loop_.monotonic_now();
  http.timeout = std::max(std::min(left, options_.attempt_timeout), absl::Milliseconds(10));
  if (std::exchange(call.current, endpoints_.current()) != endpoints_.current()) call.failures = 0;
  // A failing read also tries the other members, briefly: a ready member may lack one resource.
  const size_t detour = call.request.method == "GET" ? call.failures : 0;
  const size_t endpoint = (endpoints_.current() + detour) % endpoints_.count();
  if (endpoint != endpoints_.current()) http.timeout = std::min(http.timeout, call.late);
  call.endpoint = endpoint;
  CheckWhileWaiting(call);
  std::weak_ptr<bool> alive = alive_;
  auto handle = transport_.Send(endpoint, std::move(http),
                                [this, alive, id](absl::StatusOr<net::HttpClientResponse> answer) {
                                  if (!alive.expired()) OnAnswer(id, std::move(answer));
                                });
  // The answer may have come already, and with it the end of the call.
  if (const auto still = calls_.find(id); still != calls_.end()) {
    still->second->handle = std::move(handle);
  }
}

void KubeClient::CheckWhileWaiting(Call& call) {
  if (endpoints_.count() < 2) return;
  call.timer = loop_.After(call.late, [this, &call] {
    CheckWhileWaiting(call);
    probe_->Check(call.late);
  });
}

void KubeClient::OnMemberLeft(size_t endpoint) {
  for (const auto& [id, call] : calls_) {
    if (call->endpoint != endpoint) continue;
    if (endpoint == endpoints_.current() && !IsRepeatable(call->request))
      continue;  // it may yet respond
    const absl::Duration grace =
        IsRepeatable(call->request) ? absl::ZeroDuration() : kGraceOnLeftMember;
    call->timer = loop_.After(grace, [this, id = id] {
      calls_.at(id)->handle.reset();
      OnAnswer(id, absl::UnavailableError("the API server failed before it responded"));
    });
  }
}

void KubeClient::OnAnswer(uint64_t id, absl::StatusOr<net::HttpClientResponse> answer) {
  const auto found = calls_.find(id);
  if (found == calls_.end()) return;
  Call& call = *found->second;
  // A handle is let go only after its own callback has returned.
  if (call.handle != nullptr) loop_.executor.Post([done = std::move(call.handle)] {});

  call.endpoint.reset();
  ++loop_.metrics.Counter(
      "rest_client_requests_total",
      absl::StrCat("code=\"", answer.ok() ? absl::StrCat(answer->status) : "<error>",
                   "\",method=\"", call.request.method, "\""));

  ApiReply reply = answer.ok() ? DecodeReply(answer->status, answer->body)
                               : ApiReply{.message = std::string(answer.status().message())};
  if (reply.code == 429) return Retry(id, RetryAfter(*answer), std::move(reply));
  call.retried |= MayHaveBeenApplied(answer, reply);
  if (!answer.ok() || reply.code >= 500) probe_->Check(call.late);
  const bool is_transient = !answer.ok() || (reply.code >= 502 && reply.code <= 504);
  if (!is_transient || (call.retried && !IsRepeatable(call.request)))
    return Finish(id, std::move(reply));
  ++call.failures;
  absl::Duration delay = absl::ZeroDuration();
  if (const size_t rounds = call.failures / endpoints_.count(); rounds > 0) {
    delay =
        kFirstRetryBackoff * static_cast<double>(uint64_t{1} << std::min<size_t>(rounds - 1, 5));
    delay = loop_.Jitter(std::min(delay, kMaxRetryBackoff), 0.2);
  }
  Retry(id, delay, std::move(reply));
}

void KubeClient::Retry(uint64_t id, absl::Duration delay, ApiReply failure) {
  Call& call = *calls_.at(id);
  if (loop_.monotonic_now() + delay >= call.last_retry) return Finish(id, std::move(failure));
  call.timer = loop_.After(delay, [this, id] { Attempt(id); });
}

void KubeClient::Finish(uint64_t id, ApiReply reply) {
  const auto found = calls_.find(id);
  if (found == calls_.end()) return;
  std::unique_ptr<Call> call = std::move(found->second);
  calls_.erase(found);
  reply.retried = call->retried;
  if (call->request.method == "GET" && reply.ok())
    probe_->NoteRead(call->request.path, /*has_worked=*/true);
  if (call->trace != nullptr && reply.OutcomeUnknown() && GeneratesName(call->request))
    call->trace->has_unknown_name = true;
  RunTraced(call->trace, "a response's callback", [&] { call->done(std::move(reply)); });
}

std::unique_ptr<Transport::Handle> KubeClient::Stream(const ApiRequest& request,
                                                      net::HttpClient::StreamCallbacks callbacks,
                                                      size_t& endpoint) {
  net::HttpClientRequest http = ToHttp(request);
  http.timeout = options_.attempt_timeout;
  endpoint = endpoints_.current();
  probe_->CheckPeriodically();
  return transport_.Stream(endpoint, std::move(http), std::move(callbacks));
}

}  // namespace pintle::client
