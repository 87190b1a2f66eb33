#include "server/kube/handlers/filters/flow_control.h"

#include <algorithm>
#include <string>
#include <utility>

#include "base/go_duration.h"
#include "net/http/forwarding_exchange.h"
#include "net/io/guarded_executor.h"
#include "server/kube/handlers/access.h"
#include "server/kube/handlers/await.h"
#include "server/kube/metrics/measured_exchange.h"

namespace pintle::server::kube {
namespace {

// Adds upstream's headers to every response, and drops one that comes too late.
class FlowExchange final : public net::ForwardingExchange {
 public:
  FlowExchange(std::shared_ptr<net::HttpExchange> inner, MeasuredExchange& measured,
               std::shared_ptr<const FlowSchema> schema)
      : ForwardingExchange(std::move(inner)), measured_(measured), schema_(std::move(schema)) {}

  void Respond(int status, net::Headers headers, std::string body) override {
    timer_.reset();
    if (!expired_) inner().Respond(status, Labeled(std::move(headers)), std::move(body));
  }
  void Start(int status, net::Headers headers) override {
    started_ = true;
    if (!expired_) inner().Start(status, Labeled(std::move(headers)));
  }
  bool Write(std::string chunk) override { return !expired_ && inner().Write(std::move(chunk)); }
  bool WritePieces(net::ByteQueue chunk) override {
    return !expired_ && inner().WritePieces(std::move(chunk));
  }
  void Finish() override {
    if (!expired_) inner().Finish();
  }
  bool SwitchProtocols(std::string_view protocol, const net::Headers& headers,
                       absl::AnyInvocable<void(std::string)> on_bytes) override {
    timer_.reset();
    return !expired_ && inner().SwitchProtocols(protocol, headers, std::move(on_bytes));
  }

  static void SetDeadline(const std::shared_ptr<FlowExchange>& exchange, absl::Duration timeout,
                          Encoding encoding) {
    const std::weak_ptr<FlowExchange> weak = exchange;
    exchange->timer_ = exchange->executor().After(timeout, [weak, encoding] {
      const std::shared_ptr<FlowExchange> self = weak.lock();
      if (self == nullptr) return;
      self->measured_.NoteTerminated();
      if (self->started_) {
        net::GuardedExecutor::AbortRequest(self->executor());
      } else {
        Reply{.exchange = self, .encoding = encoding, .warnings = {}}.SendError(RequestOutOfTime());
      }
      self->expired_ = true;
    });
    // Here, because the handler may let go of the exchange on another thread.
    exchange->OnClose([weak] {
      const std::shared_ptr<FlowExchange> self = weak.lock();
      if (self == nullptr) return;
      self->timer_.reset();
      self->measured_.NoteClosed();
    });
  }

 private:
  net::Headers Labeled(net::Headers headers) const {
    if (schema_->uid.empty()) return headers;
    headers.Add("x-kubernetes-pf-flowschema-uid", schema_->uid);
    headers.Add("x-kubernetes-pf-prioritylevel-uid", schema_->level_uid);
    return headers;
  }

  MeasuredExchange& measured_;  // beneath it, so it lives as long
  const std::shared_ptr<const FlowSchema> schema_;
  std::unique_ptr<net::Executor::Timer> timer_;
  bool started_ = false, expired_ = false;
};

// Or an anonymous flood would take the member out of its load balancer.
bool IsProbe(const Attributes& request) {
  return request.is_path() && (request.verb == "get" || request.verb == "head") &&
         (request.path == "/readyz" || request.path == "/livez" || request.path == "/healthz");
}

// Bound to cluster-admin, or exempt from flow control.
bool IsAdministrator(const Call& call) {
  const Attributes everything{.user = call.info.user, .verb = "*", .group = "*", .resource = "*"};
  return call.ticket->schema()->level == "exempt" || DecideNow(call.face, everything).allowed;
}

absl::Duration TimeoutOf(const FaceContext& face, const net::HttpRequest& request) {
  const absl::Duration longest = face.options.request_timeout;
  if (request.query.find("timeout=") == std::string::npos) return longest;
  const auto asked = base::ParseGoDuration(QueryParameters::Parse(request.query).Get("timeout"));
  return asked && *asked > absl::ZeroDuration() ? std::min(*asked, longest) : longest;
}

void NoteExecuting(const Call& call) {
  call.measured->NoteExecuting();
  if (call.has_resource() && !call.resource().deprecation.empty())
    call.face.metrics->RecordDeprecatedUse(call.resource(), call.info.subresource_name());
}

}  // namespace

// The text that client-go shows for upstream's response.
StatusError RequestOutOfTime() {
  return {.code = 504,
          .reason = "Timeout",
          .message =
              "the server was unable to return a response in the time allotted, but may still be "
              "processing the request",
          .details = Json::object()};
}

// With the handler's state, and the parsed query: a selector's terms and values are separated by
// commas, which may be escaped.
size_t BytesOfRequest(const net::HttpRequest& request) {
  constexpr size_t kFixedBytes = 4096, kTermBytes = 512;
  const auto terms = static_cast<size_t>(std::ranges::count_if(
      request.query, [](char c) { return c == ',' || c == '%' || c == '&'; }));
  return kFixedBytes + request.body.capacity() + request.headers.memory_bytes() +
         4 * (request.path.size() + request.query.size()) + terms * kTermBytes;
}

bool IsLongRunning(const Attributes& request) {
  static constexpr std::string_view kSubresources[] = {"attach", "exec", "log", "portforward",
                                                       "proxy"};
  const std::string_view verb = request.verb, subresource = request.subresource;
  return !request.is_path() &&
         (verb == "watch" || verb == "proxy" ||
          (!subresource.empty() && std::ranges::count(kSubresources, subresource) > 0));
}

void HoldBody(const PassPtr& pass) {
  Call& call = *pass->call;
  if (call.request.body.size() <= net::Room::kSmallAnswerBytes || call.restarts > 0)
    return Continue(pass);
  call.body_charge = std::make_shared<net::Charge>(call.reply.exchange->account());
  call.body_charge->TryAdd(call.request.body.capacity()) ? Continue(pass) : call.Fail(Overloaded());
}

void LimitWaitBeforeAdmit(const CallPtr& call) {
  const absl::Duration timeout = TimeoutOf(call->face, call->request);
  if (call->ticket != nullptr || timeout == absl::ZeroDuration() || IsLongRunning(call->attributes))
    return;
  // This is not noted as a termination, which for an unknown user would not be a server error.
  auto timer = call->executor().After(timeout, [weak = std::weak_ptr(call)] {
    const CallPtr waiting = weak.lock();
    if (waiting != nullptr && waiting->ticket == nullptr) waiting->Fail(RequestOutOfTime());
  });
  // The exchange owns the timer, because the call may end on another thread.
  call->reply.exchange->OnClose([timer = std::move(timer)]() mutable { timer.reset(); });
}

void Admit(const PassPtr& pass) {
  Call& call = *pass->call;
  if (call.ticket != nullptr) return Continue(pass);
  if (call.body_charge != nullptr) call.body_charge->Set(0);
  call.ticket = call.face.flow.Classify(call.attributes);
  call.ticket->ChargeCpuTo(call.measured->client());
  const auto exchange = std::make_shared<FlowExchange>(std::move(call.reply.exchange),
                                                       *call.measured, call.ticket->schema());
  call.reply.exchange = exchange;
  const size_t bytes = BytesOfRequest(call.request);
  if (IsProbe(call.attributes) && call.request.body.empty()) {
    call.ticket->Add(bytes);
  } else if (const Result<Done> held = call.ticket->Hold(bytes); !held.ok()) {
    return call.Fail(held.error());
  }
  if (IsLongRunning(call.attributes)) {
    call.measured->NoteLongRunning(call.attributes.verb == "watch");
  } else if (call.face.options.request_timeout > absl::ZeroDuration()) {
    const absl::Duration timeout = TimeoutOf(call.face, call.request);
    call.deadline = call.monotonic_now() + timeout;
    FlowExchange::SetDeadline(exchange, timeout, call.reply.encoding);
  }
  Continue(pass);
}

void MeterCpu(const PassPtr& pass) {
  Call& call = *pass->call;
  if ((IsProbe(call.attributes) && call.request.body.empty()) ||
      (call.ticket->is_heavy() && IsAdministrator(call)))
    call.ticket->SpareFromQueueingLast();
  if (call.has_documents) return Continue(pass);  // it has restarted, perhaps on a worker
  const std::shared_ptr<net::CpuMeter> cpu = call.ticket->MakeMeter(/*is_on_worker=*/false);
  call.executor().ChargeTo(cpu);
  if (call.ticket->is_heavy()) return Yield(pass->call, [pass] { Continue(pass); });
  const net::CpuStep step(*cpu);
  Continue(pass);
}

void GatherHeartbeats(const PassPtr& pass) {
  Call& call = *pass->call;
  const bool is_update = call.info.verb == Verb::kUpdate || call.info.verb == Verb::kPatch;
  if (!is_update || !call.ticket->schema()->gathers_writes()) return Continue(pass);
  const absl::Duration delay = call.face.heartbeats.DelayOf(call.info.user->name, call.now());
  if (delay == absl::ZeroDuration()) return Continue(pass);
  // A metered user may have to queue last, which must not happen between its last check and its
  // commit.
  call.is_gathered = call.ticket->cpu() == nullptr;
  const auto timer = std::make_shared<std::unique_ptr<net::Executor::Timer>>();
  Await<Done>(
      pass->call, Wait::kFilter,
      [&](auto resume) {
        *timer = call.executor().After(delay,
                                       [resume = std::move(resume)]() mutable { resume(Done{}); });
      },
      [pass, timer](Done) { Continue(pass); });
}

void TakeSeat(const PassPtr& pass) {
  Call& call = *pass->call;
  const absl::Duration timeout = TimeoutOf(call.face, call.request);
  // A throttled client gets 429 before its own deadline, which would count as the server's error.
  const absl::Duration max_wait = (timeout > absl::ZeroDuration() ? timeout : absl::Minutes(1)) / 4;
  const bool is_on_own_thread = !call.has_documents;  // or it has restarted, perhaps on a worker
  Await<Result<Done>>(
      pass->call, Wait::kSeat,
      [&](auto resume) {
        call.ticket->TakeSeat(*call.reply.exchange, max_wait, std::move(resume));
      },
      [pass](const Result<Done>& seated) {
        if (!seated.ok()) return pass->call->Fail(seated.error());
        if (!pass->call->has_documents) NoteExecuting(*pass->call);
        Continue(pass);
      });
  if (is_on_own_thread) call.measured->NoteQueued();
}

}  // namespace pintle::server::kube
