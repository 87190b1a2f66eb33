// GrpcServerCall: a GrpcCall on an HTTP/2 stream. Private to net/.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "net/grpc/grpc.h"
#include "net/grpc/grpc_framing.h"
#include "net/http2/answer.h"

namespace pintle::net {

// A router, which may be null, and the wording of its refusals. Lives as long as the server.
struct GrpcMethods {
  // UNIMPLEMENTED as grpc-go words it.
  absl::Status Unknown(std::string_view path) const;

  const GrpcRouter* router = nullptr;
};

class GrpcServerCall final : public Http2Answer<GrpcCall> {
 public:
  GrpcServerCall(Http2Stream& stream, SessionHost& host, const GrpcMethods& methods,
                 size_t max_message_bytes);

  // Finds the method, or refuses. Once, right after construction.
  void Begin(bool over_limit);

  const Headers& metadata() const override { return request_->headers; }
  std::string_view peer() const override { return peer_->address; }
  std::string_view common_name() const override { return peer_->common_name; }
  std::shared_ptr<void>& connection_client() const override { return peer_->client; }
  bool Send(std::string message) override;
  bool SendFramed(std::string messages, size_t count) override;
  void Finish(const absl::Status& status) override;
  void Reply(std::string&& message) override;
  void PauseRequests() override { paused_ = true; }
  void ResumeRequests() override;
  bool HasRoom(size_t answer_bytes) const override {
    return (unary_ == nullptr && answer_bytes <= kSmallAnswerBytes) ||
           Http2Answer::HasRoom(answer_bytes);
  }

  void OnRoom(size_t answer_bytes, absl::AnyInvocable<void()> work) override {
    trace().Enter(GrpcTrace::kClient);
    Http2Answer::OnRoom(answer_bytes, std::move(work));
  }

  void OnStreamRoom() override {
    trace().Leave(GrpcTrace::kClient);
    Http2Answer::OnStreamRoom();
  }
  void OnStreamData(std::string_view bytes) override;
  void OnStreamEnd() override;
  void OnStreamDeadline() override {
    Invoke([this] { OnDeadline(); });
  }
  void OnStreamClose() override;
  size_t held_bytes() const override {
    return ended_ ? 0 : deframer_.buffered_bytes() + unary_request_.size() + undelivered_.size();
  }
  size_t missing_bytes() const override { return ended_ ? 0 : deframer_.missing_bytes(); }
  bool WantsData() const override { return ended_ || (!paused_ && undelivered_.empty()); }

 private:
  std::string Describe() const override { return request_->path; }
  void Fail() override { Finish(absl::InternalError("internal error, see the server's log")); }
  absl::Status FindMethod(const std::string& path);
  absl::Status ReadHead();
  absl::Status ReadTimeout();
  void Deliver(std::string_view& bytes);
  void DeliverBuffered();
  void OnMessage(std::string message);
  void CallUnaryWithRoom();
  void CallUnary(std::string_view request);
  void OnDeadline();
  void StartDeadline();
  void Queue(std::string message);
  void SendHead();
  void EndStats(absl::StatusCode code);
  void Release();

  std::shared_ptr<const PeerIdentity> peer_;
  const GrpcMethods& methods_;
  const std::shared_ptr<const Http2Request> request_;
  GrpcDeframer deframer_;
  const GrpcEntry<UnaryMethod>* unary_ = nullptr;
  GrpcCallStats stats_{*this, trace()};
  GrpcMethodStats* unserved_ = nullptr;  // of its method, while overload keeps it from that
  std::unique_ptr<GrpcStreamHandler> handler_;
  absl::Duration timeout_ = absl::InfiniteDuration();  // until the stream has been told
  std::string unary_request_;                          // before it is handed over
  bool unary_begun_ = false;                           // the one request message is here
  bool paused_ = false;
  std::string undelivered_;  // received while paused; bounded by the stream's window
  bool end_undelivered_ = false;
};

}  // namespace pintle::net
