// GrpcClientSession: the client's end of one HTTP/2 connection that carries gRPC calls. Private to
// net/.
//
// Messages of streams are handed out as they come, when further calls may be made; calls are ended
// once all that came is read. Calls above the number that the server allows wait, up to
// kMostWaitingCalls.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "net/client/grpc_client.h"
#include "net/grpc/grpc_framing.h"
#include "net/http/http.h"
#include "net/http2/connection.h"
#include "net/io/byte_queue.h"
#include "net/io/session.h"

namespace pintle::net {

class GrpcClientSession;
class GrpcAnswer;

// One call, from the moment the caller asked for it.
class GrpcClientCall : public std::enable_shared_from_this<GrpcClientCall> {
 public:
  GrpcClientCall(std::string call_path, absl::Duration call_timeout, std::string call_token = {});

  void Send(std::string message);
  void HalfClose();
  // Ends the call for the caller, once; resets the stream if the server still works on it.
  void End(absl::Status status);
  void Cancel();  // as End, without telling the caller
  bool ended() const { return ended_; }
  size_t unsent_bytes() const {
    return stream_ == nullptr ? unsent_.size() : stream_->unsent_bytes();
  }

  // One of the two is set.
  GrpcChannel::Done done;
  GrpcChannel::StreamCallbacks callbacks;

  Headers metadata;
  std::unique_ptr<Executor::Timer> deadline;

 private:
  friend class GrpcClientSession;

  void OnMessage(std::string message);
  void OnHead(const GrpcAnswer& answer);
  absl::Status Outcome(Http2Error error) const;

  const std::string path_;
  const std::string timeout_;  // empty: none
  const std::string token_;    // empty: none
  bool ended_ = false;

  // While a stream carries the call.
  GrpcClientSession* session_ = nullptr;
  Http2Connection::Stream* stream_ = nullptr;
  ByteQueue unsent_;  // empty while it does
  bool half_closed_ = false;

  GrpcDeframer deframer_;
  std::string reply_;
  bool has_reply_ = false;
  int http_status_ = 0;
  int grpc_status_ = -1;  // not seen
  std::string grpc_message_;
};

class GrpcClientSession final : public Session, private Http2Connection::User {
 public:
  static constexpr size_t kMostWaitingCalls = 100'000;

  // `authority` lives as long as the session.
  GrpcClientSession(SessionHost& host, const std::string& authority);

  void Submit(std::shared_ptr<GrpcClientCall> call);
  void EndAll(const absl::Status& status);  // every call under way
  bool accepts_calls() const { return !failed_ && !draining_; }

  void Receive(std::string_view bytes) override;
  void ReceiveEnd() override { failed_ = true; }
  void Produce(std::string& out, size_t limit_bytes) override;
  bool WantsRead() const override { return true; }
  bool has_flow_control() const override { return true; }
  bool done() const override { return failed_ || connection_.done(); }
  void Shutdown() override;
  void Broken(std::string_view why) override;
  void Closed() override;

 private:
  friend class GrpcClientCall;

  std::shared_ptr<Http2Head> MakeHead() override;
  std::unique_ptr<Http2Connection::Stream> MakeStream() override { return nullptr; }
  void OnHead(Http2Connection::Stream& stream, std::shared_ptr<const Http2Head> head) override;
  void OnData(Http2Connection::Stream& stream, std::string_view bytes) override;
  void OnPeerEnd(Http2Connection::Stream& /*stream*/) override {}
  void OnGoaway() override { draining_ = true; }

  void Open(const std::shared_ptr<GrpcClientCall>& call);
  std::vector<std::shared_ptr<GrpcClientCall>> AllCalls();
  void EndClosedCalls();
  void TellEnded();

  SessionHost& host_;
  const std::string& authority_;
  Http2Connection connection_;
  std::deque<std::shared_ptr<GrpcClientCall>> waiting_;
  bool failed_ = false;
  bool draining_ = false;  // the server said GOAWAY
};

}  // namespace pintle::net
