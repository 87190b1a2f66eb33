// Http2Session: the server's end of one HTTP/2 connection: who answers which stream, and how much
// may wait. Bytes in, bytes out. Private to net/.
//
// Each of its rules has a test in tests/unit/net.
//
// Users are told of drained, closed and admitted streams outside the connection's own calls, so
// that they may do to any stream what they like.
//
// Received data: the stream's window opens as its answers drain, so a client that does not read
// cannot make us keep its requests' answers without bound.
//
// Whole answers wait for room (net/io/room.h): at most kMaxUnsentAnswerBytes of them are unsent,
// beside the largest; a large one waits for that, too, so that large ones hold up only each other.
// Requests that are whole by then wait in the order of their streams; watches, keep-alives, PING,
// WINDOW_UPDATE and RST_STREAM go on.
//
// Streams share kMaxUnsentStreamBytes. One that has nothing unsent may have one piece more, so that
// those which nobody reads do not hold up the others.
//
// While all connections together keep too much (net/io/backlog.h), this one keeps no more than a
// share: answers and streams wait, requests that would need more are reset.
//
// Flow control keeps a client away from that limit (net/io/uploads.h). With an UploadQueue the
// windows are small, and a large request gets the window for its rest once its size is reserved.
// When unfinished requests pile up, the connection is throttled: the windows of all streams shrink,
// and whatever needs more is admitted in order, small requests apart from large ones.
//
// A client may cancel answered streams at any rate, and all its open streams at once. More than
// 10 000 further resets at once or 1000 per second get a GOAWAY: open streams continue, new ones
// need another connection. 1000 resets in ten seconds that we are made to send end the connection
// (CVE-2023-44487, CVE-2025-8671).
//
// A stream above the advertised number is refused, as RFC 9113 §5.1.2 wants it and as gRPC's
// clients try it again. OnRequest is told `over_limit`, to refuse softly, when the heads of open
// streams fill kMaxHeadBytes, however many were allowed. Far beyond that, streams are refused
// outright. A large unfinished header block ends the connection if it stalls or exceeds the budget.
//
// Source: RFC 9113.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/pool.h"
#include "net/http/http.h"
#include "net/http2/connection.h"
#include "net/io/backlog.h"
#include "net/io/byte_queue.h"
#include "net/io/keepalive.h"
#include "net/io/session.h"
#include "net/io/uploads.h"

namespace pintle::net {

class Http2Session;

// Whoever answers one stream. Told of the end exactly once, by OnStreamClose.
class Http2StreamUser {
 public:
  virtual ~Http2StreamUser() = default;
  virtual void OnStreamData(std::string_view bytes) = 0;
  virtual void OnStreamEnd() = 0;      // the client's half is complete
  virtual void OnSessionShutdown() {}  // must not end the stream before it returns
  // The client holds more than its share: what is not rejected here is reset.
  virtual void OnOverShare() {}
  virtual void OnStreamDrain() = 0;  // unsent_bytes fell below Room::kDrainBytes, or it was stopped
  virtual void OnStreamRoom() = 0;   // after WaitForRoom
  virtual void OnStreamDeadline() = 0;  // of Http2Stream::SetDeadline
  virtual void OnStreamClose() = 0;     // the stream is gone: forget it
  // Received bytes that wait for the rest of their request, or for room; the session bounds their
  // sum.
  virtual size_t held_bytes() const = 0;
  // What the request or message that is arriving still lacks, as far as that is known.
  virtual size_t missing_bytes() const = 0;
  // False: the stream's window is not replenished until Http2Stream::DataConsumed.
  virtual bool WantsData() const { return true; }
};

// A request's head. Shared by all that came with the same fields, but for gRPC's timeout.
class Http2Request final : public Http2Head {
 public:
  explicit Http2Request(size_t max_bytes) : max_bytes_(max_bytes) {}

  void Add(std::string_view name, std::string_view value) override;
  bool complete() const { return !malformed_ && !method.empty() && !path.empty() && has_scheme_; }
  bool valid_as_trailers() const { return !malformed_ && !has_pseudo_field_; }
  bool too_large() const { return bytes_ > max_bytes_; }
  size_t memory_bytes() const override;
  std::string_view varying_field() const override { return grpc ? "grpc-timeout" : ""; }
  bool may_recur() const override { return !has_query_; }

  std::string method;
  std::string path;  // with query
  std::string content_type;
  Headers headers;  // without pseudo headers, te and content-type; ":authority" is "host"
  std::optional<uint64_t> content_length;
  bool grpc = false;
  mutable const void* route = nullptr;  // what the application has found for the first request

 private:
  bool IsValid(std::string_view name, std::string_view value) const;

  const size_t max_bytes_;
  size_t bytes_ = 0;
  bool has_regular_field_ = false;
  bool has_pseudo_field_ = false;
  bool has_scheme_ = false;
  bool has_query_ = false;
  bool malformed_ = false;
};

class Http2Stream final : public Http2Connection::Stream, public base::Pooled<Http2Stream> {
 public:
  explicit Http2Stream(Http2Session& session) : session_(session) {}

  const Http2Request& request() const { return *request_; }
  const std::shared_ptr<const Http2Request>& shared_request() const { return request_; }
  // Once the client's half is complete. A watch would keep the fields for hours.
  void ForgetRequest() { request_.reset(); }
  bool is_shutting_down() const;
  // The client is to send further requests on a new connection. Open streams continue.
  void RetireConnection();

  // Within Http2Application::OnRequest: the value of the request's varying field.
  std::string_view varied_value() const;

  // Http2Connection::SendWhole.
  bool SendWhole(std::span<const Http2Field> head, std::string_view prefix, std::string_view body,
                 std::span<const Http2Field> trailers);
  // The head of the answer, with more to follow, or without (`last`).
  void SendHead(std::span<const Http2Field> fields, bool last);
  void SendContinueIfExpected();
  void Write(std::string bytes);
  void Write(ByteQueue pieces);
  // What is written from here on is a whole answer: it takes room until it has left.
  void BeginAnswer();
  // After what was written; without trailers: END_STREAM on the last DATA frame.
  void End(Http2Trailers trailers);
  void Reset(Http2Error error);
  // The user has processed buffered data outside the session's callbacks.
  void DataConsumed();
  // Costs no timer: nearly every call has a deadline, and hardly any reaches it.
  void SetDeadline(absl::Duration from_now);
  void ClearDeadline() { deadline_ = Clock::time_point::max(); }

  Backlog& backlog() const;
  bool HasRoom(size_t answer_bytes) const;
  void WaitForRoom(size_t answer_bytes);
  bool WantsMore(size_t most_unsent_bytes);

 private:
  friend class Http2Session;
  using Clock = std::chrono::steady_clock;
  void Written(size_t bytes);
  bool AcceptsData() const;

  Http2Session& session_;
  std::shared_ptr<const Http2Request> request_;
  std::shared_ptr<Http2StreamUser> user_;
  Uploads* uploads_ = nullptr;  // where its last upload was added
  uint64_t received_bytes_ = 0;
  size_t unconsumed_bytes_ = 0;  // received, its window not yet given back
  size_t held_bytes_ = 0;        // its part of the session's
  size_t head_bytes_ = 0;        // likewise
  Clock::time_point deadline_ = Clock::time_point::max();
  bool whole_answer_ = false;
  bool above_drain_mark_ = false;
};

class Http2Application {
 public:
  virtual ~Http2Application() = default;
  // A request's head is complete. `over_limit`: those of open streams take too much, refuse it.
  virtual std::shared_ptr<Http2StreamUser> OnRequest(Http2Stream& stream, SessionHost& host,
                                                     bool over_limit) = 0;
};

class Http2Session final : public Session, private Http2Connection::User, private Uploads::Owner {
 public:
  // Whole answers that may be unsent before another one is made; a small one: beside the largest.
  static constexpr size_t kMaxUnsentAnswerBytes = 1 << 20;
  // The same of all streamed answers together.
  static constexpr size_t kMaxUnsentStreamBytes = 4 << 20;
  // Answers that are being built, before another large one is begun.
  static constexpr size_t kMaxReservedBytes = 4 << 20;
  // Open streams, at what each costs beside its fields.
  static constexpr size_t kMaxHeadBytes = 64 << 20;
  static constexpr size_t kMaxHeadBytesWhenFull = 1 << 20;  // those of all connections together
  static constexpr size_t kStreamBytes = 1024;

  struct Options {
    size_t max_header_bytes = kMostHeadBytes;
    uint32_t max_concurrent_streams = 10000;  // UINT32_MAX: any number
    bool overlook_idle_resets = true;         // Http2Connection::Options
    Keepalive keepalive;
    std::shared_ptr<UploadQueue> upload_queue;               // may be null
    std::function<void(const std::string& why)> on_refused;  // a head, for its size
  };

  // `backlog` outlives the session.
  Http2Session(SessionHost& host, Http2Application& application, Backlog& backlog, Options options);
  Http2Session(const Http2Session&) = delete;
  Http2Session& operator=(const Http2Session&) = delete;

  void Receive(std::string_view bytes) override;
  void ReceiveEnd() override;
  void Produce(std::string& out, size_t limit_bytes) override;
  bool WantsRead() const override;
  bool has_flow_control() const override { return true; }
  bool done() const override;
  void Shutdown() override;
  void Closed() override;

 private:
  friend class Http2Stream;

  std::shared_ptr<Http2Head> MakeHead() override;
  std::unique_ptr<Http2Connection::Stream> MakeStream() override;
  void OnHead(Http2Connection::Stream& stream, std::shared_ptr<const Http2Head> head) override;
  void OnData(Http2Connection::Stream& stream, std::string_view bytes) override;
  void OnPeerEnd(Http2Connection::Stream& stream) override;
  void OnDataSent(Http2Connection::Stream& stream, size_t bytes) override;
  void OnPing() override;
  void OnResetReceived(bool answered) override;
  void OnResetSent(Http2Error error) override;
  void OnFailure(Http2Error error) override;

  bool WantsUpload(uint32_t id) const override;
  void OnUploadAdmitted(uint32_t id, size_t missing_bytes) override;
  void OnUploadStalled(uint32_t id) override;

  Http2Stream* Find(uint32_t id) { return static_cast<Http2Stream*>(connection_.Find(id)); }
  void ConsumeReceived(Http2Stream& stream);
  void GrowWindowIfBusy();
  void LimitHeld(Http2Stream& stream);
  static Uploads::State UploadState(const Http2Stream& stream);
  void AddUpload(Http2Stream& stream);
  bool ShouldThrottle() const;
  void UpdateThrottle();
  void CountHeld(Http2Stream& stream, size_t held_bytes);
  void CountHead(Http2Stream& stream, size_t head_bytes);
  void LimitPartialHead();
  void NoteLargest(Http2Stream& stream);
  void CountGone(Http2Stream& stream, size_t bytes);
  bool HasOwnRoom(size_t answer_bytes) const;
  bool HasRoom(size_t answer_bytes) const;
  size_t unsent_stream_bytes() const { return unsent_bytes_ - unsent_answer_bytes_; }
  bool StreamMayGrow(const Http2Stream& stream) const;
  void NoteRefused(const std::string& why) const;
  void Forget(Http2Stream& stream);
  void ForgiveResets();
  void WatchSilence();
  void TellUsers();  // OnStreamDrain, OnStreamClose and OnStreamRoom
  void TellDrained();
  void TellEnded();
  void AdmitWaiting(std::set<uint32_t>& waiting, size_t answer_bytes);
  void GoOnWithStopped();
  void Report();
  bool WaitsForOthers() const;
  void LookAgain();
  using Clock = Http2Stream::Clock;
  void WakeAt(Clock::time_point deadline);
  void TellLate();

  SessionHost& host_;
  Http2Application& application_;
  const Options options_;
  Http2Connection connection_;
  std::vector<uint32_t> drained_;
  size_t held_bytes_ = 0;           // of all streams: requests not yet whole, or waiting for room
  size_t head_bytes_ = 0;           // of all streams
  size_t unsent_bytes_ = 0;         // of all streams
  size_t unsent_answer_bytes_ = 0;  // of those with whole answers
  size_t sent_bytes_ = 0;           // since the last Report
  size_t released_bytes_ = 0;       // of held_bytes_, likewise
  Backlog& backlog_;
  std::unique_ptr<Executor::Timer> partial_head_timeout_;
  Http2Stream* largest_answer_ = nullptr;  // of those written since the last largest one went
  std::set<uint32_t> waiting_;             // for room
  std::set<uint32_t> waiting_large_;       // likewise, with an answer that is not small
  std::set<uint32_t> stopped_;  // told that they want no more, and not by their own bytes
  bool throttled_ = false;
  bool suspect_ = false;  // an upload has stalled, and nothing has arrived since
  // Until it has a large window: the data outside of uploads, and when that count began.
  size_t recent_bytes_ = 0;
  Clock::time_point recent_since_;
  std::shared_ptr<void> large_window_;
  Uploads large_uploads_;
  Uploads small_uploads_;  // begun while throttled
  std::unique_ptr<Executor::Timer> look_again_;
  std::unique_ptr<Executor::Timer> deadline_timer_;  // no later than any stream's deadline
  Clock::time_point next_deadline_ = Clock::time_point::max();
  std::unique_ptr<Executor::Timer> final_goaway_;  // set by Shutdown
  bool failed_ = false;
  // Pings: exist for as long as one more would come too soon, with and without calls.
  std::unique_ptr<Executor::Timer> busy_gate_;
  std::unique_ptr<Executor::Timer> idle_gate_;
  int ping_strikes_ = 0;
  bool sent_since_ping_ = false;
  int peak_streams_ = 0;
  int resets_received_ = 0;  // less those that time has forgiven
  std::unique_ptr<Executor::Timer> forgiving_;
  int resets_sent_ = 0;  // for cause, since resets_timer_ began
  std::unique_ptr<Executor::Timer> resets_timer_;
  // Silence.
  std::unique_ptr<Executor::Timer> silence_timer_;
  int silent_quarters_ = 0;
  bool heard_ = false;
};

}  // namespace pintle::net
