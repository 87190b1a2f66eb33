#include "net/server_session.h"

#include <algorithm>
#include <random>

#include "base/pool.h"
#include "net/http/http1_session.h"
#include "net/http2/exchange.h"

namespace pintle::net {
namespace {

constexpr absl::Duration kPrefaceTimeout = absl::Seconds(10);

bool HappensWithChance(double chance) {
  if (chance <= 0) return false;
  thread_local std::minstd_rand random(std::random_device{}());
  return std::bernoulli_distribution(chance)(random);
}

}  // namespace

void ServerWideOptions::Handle(HttpRequest request, std::shared_ptr<HttpExchange> exchange) {
  if (request.path == "*" && request.method == "OPTIONS") return exchange->Respond(200, {}, "");
  inner_.Handle(std::move(request), std::move(exchange));
}

ServerSession::ServerSession(SessionHost& host, const ServerContext& context,
                             const std::shared_ptr<ConnectionSlot>& slot)
    : host_(host),
      context_(context),
      backlog_(context.options.account, host, &context.options.find_account, slot) {
  if (slot == nullptr) return;
  const std::string& certified = host.peer()->common_name;
  if (!context.options.find_account && !certified.empty()) slot->Identify(certified);
  slot->SetStage(ConnectionSlot::Stage::kSilent);
}

void ServerSession::Receive(std::string_view bytes) {
  if (inner_ != nullptr) {
    inner_->Receive(bytes);
    return backlog_.ReportStage();
  }
  if (over_) return;
  first_bytes_.append(bytes);
  const size_t compared = std::min(first_bytes_.size(), kHttp2Preface.size());
  const bool matches =
      std::string_view(first_bytes_).substr(0, compared) == kHttp2Preface.substr(0, compared);
  if (matches && compared < kHttp2Preface.size()) {
    if (timer_ == nullptr) CloseAfter(kPrefaceTimeout);
    return;
  }
  timer_.reset();
  inner_ = MakeSession(matches);
  inner_->Receive(first_bytes_);
  std::string().swap(first_bytes_);
  backlog_.ReportStage();
  if (shutdown_) inner_->Shutdown();
}

void ServerSession::CloseAfter(absl::Duration delay) {
  timer_ = host_.executor().After(delay, [this] {
    over_ = true;
    host_.RequestFlush();
  });
}

std::unique_ptr<Session> ServerSession::MakeSession(bool http2) {
  const ServerOptions& options = context_.options;
  const auto on_refused = [this](const std::string& why) {
    context_.NoteRefused(*host_.peer(), why);
  };
  if (http2) {
    return std::make_unique<Http2Session>(
        host_, *this, backlog_,
        Http2Session::Options{
            .max_header_bytes = options.max_header_bytes,
            .max_concurrent_streams = options.max_concurrent_streams,
            .keepalive = host_.peer()->secure ? options.tls_keepalive : options.keepalive,
            .upload_queue = options.upload_queue,
            .on_refused = on_refused});
  }
  return std::make_unique<Http1Session>(
      host_, context_.http, backlog_,
      Http1Session::Options{.max_header_bytes = options.max_header_bytes,
                            .max_body_bytes = options.max_http_body_bytes,
                            .answer_large_body = options.answer_large_body,
                            .streams_body = options.streams_body,
                            .upload_queue = options.upload_queue,
                            .on_refused = on_refused});
}

std::shared_ptr<Http2StreamUser> ServerSession::OnRequest(Http2Stream& stream, SessionHost& host,
                                                          bool over_limit) {
  if (HappensWithChance(context_.options.goaway_chance)) stream.RetireConnection();
  if (stream.request().grpc) {
    auto call = std::allocate_shared<GrpcServerCall>(base::PoolAllocator<GrpcServerCall>(), stream,
                                                     host, context_.methods,
                                                     context_.options.max_grpc_message_bytes);
    call->Begin(over_limit);
    return call;
  }
  auto exchange = std::make_shared<Http2Exchange>(stream, host, context_.http,
                                                  context_.options.max_http_body_bytes,
                                                  context_.options.answer_large_body);
  exchange->Begin(over_limit, context_.options.streams_body);
  return exchange;
}

void ServerSession::ReceiveEnd() {
  if (inner_ != nullptr) return inner_->ReceiveEnd();
  over_ = true;
}

void ServerSession::Produce(std::string& out, size_t limit_bytes) {
  if (inner_ == nullptr) return;
  inner_->Produce(out, limit_bytes);
  backlog_.ReportStage();
}

void ServerSession::Sent(size_t bytes) {
  inner_->Sent(bytes);
  backlog_.ReportStage();
}

void ServerSession::Shutdown() {
  if (inner_ != nullptr) return inner_->Shutdown();
  // A client that has just connected has its first request in flight.
  shutdown_ = true;
  CloseAfter(kShutdownWait);
}

void ServerSession::Closed() {
  timer_.reset();
  if (inner_ != nullptr) return inner_->Closed();
  backlog_.End();
  over_ = true;
}

}  // namespace pintle::net
