// Http2Connection: either end of an HTTP/2 connection: frames, streams, windows. Bytes in, bytes
// out; what requests and answers mean is its user's matter. Private to net/.
//
// The user is told of what came from inside Receive, and of what has left from inside Produce. It
// may send and reset then, but call neither of the two. A stream that is over stays valid until
// TakeEnded.
//
// Settings, acknowledgements, resets and heads leave first, as they were queued; then data, in
// turns of a frame among the streams that have some (RFC 9218: incremental).
//
// An answer that is complete before its request is followed by RST_STREAM(NO_ERROR), at the
// server's end. A client whose call is answered sends the same.
//
// What the other end gets wrong ends the stream or the connection, as RFC 9113 wants it. More than
// kMostUnsentAcks that it does not read end it, too, and so does a header block of more than
// kMostHeadFrames. What else could flood us, resets above all, is for the user to count.
//
// Source: RFC 9113.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/container/inlined_vector.h"
#include "absl/functional/function_ref.h"
#include "base/ring.h"
#include "net/http2/frames.h"
#include "net/http2/header_blocks.h"
#include "net/io/byte_queue.h"

namespace pintle::net {

// Names are literals.
using Http2Trailers = absl::InlinedVector<std::pair<std::string_view, std::string>, 2>;

class Http2Connection {
 public:
  static constexpr int kMostUnsentAcks = 1000;
  static constexpr size_t kMostHeadFrames = 66;  // of 16 KiB
  static constexpr uint32_t kNoLimit = UINT32_MAX;

  struct Options {
    bool is_server = true;
    int32_t stream_window_bytes = 0;
    int32_t connection_window_bytes = 0;
    uint32_t max_header_bytes = 0;               // only advises the other end; 0: not said
    uint32_t max_concurrent_streams = kNoLimit;  // likewise
    // RST_STREAM on streams that were never opened. gRPC's C-core clients (Python, C++, Ruby; grpc
    // issue 19655) send it for a call that was cancelled before its HEADERS left. RFC 9113 §5.1
    // asks for the end of the connection, and of every watch on it; grpc-go overlooks it, and
    // clients rely on that.
    bool overlook_idle_resets = true;
  };

  // A stream, from its first frame to its end. The user derives its own.
  class Stream {
   public:
    virtual ~Stream() = default;
    uint32_t id() const { return id_; }
    bool closed() const { return closed_; }
    bool head_sent() const { return head_sent_; }
    bool has_body() const { return has_body_; }  // its request did not end with the head
    bool peer_done() const { return peer_done_; }
    size_t unsent_bytes() const { return unsent_.size(); }

   private:
    friend class Http2Connection;

    uint32_t id_ = 0;
    bool head_received_ = false;
    bool has_body_ = false;
    bool head_sent_ = false;
    bool ending_ = false;     // nothing will be added
    bool own_done_ = false;   // END_STREAM has left
    bool peer_done_ = false;  // END_STREAM has come
    bool closed_ = false;
    bool listed_ = false;  // in ready_ or stalled_
    int64_t send_window_ = 0;
    int64_t receive_window_ = 0;
    int64_t given_back_ = 0;  // of received bytes, not yet told; negative after Grant
    int64_t granted_ = 0;     // by Grant, and not yet received
    ByteQueue unsent_;
    Http2Trailers trailers_;
  };

  class User {
   public:
    virtual ~User() = default;
    virtual std::shared_ptr<Http2Head> MakeHead() = 0;
    virtual std::unique_ptr<Stream> MakeStream() = 0;  // at the server's end only
    // A request's or an answer's head, or trailers.
    virtual void OnHead(Stream& stream, std::shared_ptr<const Http2Head> head) = 0;
    // Whoever has done with it calls Consume.
    virtual void OnData(Stream& stream, std::string_view bytes) = 0;
    virtual void OnPeerEnd(Stream& stream) = 0;
    virtual void OnDataSent(Stream& /*stream*/, size_t /*bytes*/) {}
    virtual void OnPing() {}
    // `answered`: the other end may have seen a response on that stream.
    virtual void OnResetReceived(bool /*answered*/) {}
    virtual void OnResetSent(Http2Error /*error*/) {}
    virtual void OnGoaway() {}
    virtual void OnFailure(Http2Error /*error*/) {}  // GOAWAY follows
  };

  Http2Connection(User& user, const Options& options);

  void Receive(std::string_view bytes);
  // Appends what is to be sent, some `limit_bytes`.
  void Produce(std::string& out, size_t limit_bytes);
  size_t unsent_frame_bytes() const { return queued_.size(); }  // but for data
  // Within User::OnHead: Http2HeaderReader::varied_value.
  std::string_view varied_value() const { return reader_.varied_value(); }
  size_t cached_head_bytes() const { return reader_.cached_bytes(); }
  // Memory for the header block that is still arriving; 0 if there is none.
  size_t partial_head_bytes() const;
  // The end: all that may still leave has left.
  bool done() const;

  // A request; the stream is as its user has made it. Null: the numbers of streams are used up.
  Stream* Open(std::unique_ptr<Stream> stream, std::span<const Http2Field> head);
  // The other end allows one more.
  bool MayOpen() const { return streams_.size() < peer_max_streams_; }
  // An answer's head. `last`: nothing follows.
  void SendHead(Stream& stream, std::span<const Http2Field> head, bool last);
  // "100 Continue", unless the response has begun.
  void SendContinue(Stream& stream);
  void Write(Stream& stream, std::string bytes);
  void Write(Stream& stream, ByteQueue& bytes);           // all of them
  void End(Stream& stream, Http2Trailers trailers = {});  // after what was written
  // A whole response of `prefix` and `body`, framed at once. `head` and `trailers` are short static
  // constants. False, and nothing is done: it is large, or would have to wait for its turn.
  bool SendWhole(Stream& stream, std::span<const Http2Field> head, std::string_view prefix,
                 std::string_view body, std::span<const Http2Field> trailers);
  void Reset(Stream& stream, Http2Error error);
  // Opens the stream's window again by what was received, once that is half of the window.
  void Consume(Stream& stream, size_t bytes);
  // Changes the window of all streams, to at most Options::stream_window_bytes. Data within the
  // original window stays acceptable, since it may be in flight. After a reduction call Consume for
  // every stream that is to go on, if only with 0 bytes.
  void SetStreamWindow(int32_t bytes);
  // Lets the other end send `bytes` beyond the windows of the stream and the connection, once. Both
  // return to their size as that data arrives.
  void Grant(Stream& stream, size_t bytes);
  // The connection's receive window has this size from now on.
  void GrowWindow(int32_t bytes);
  void Ping();
  // Starts a graceful shutdown (RFC 9113 §6.8): a GOAWAY that rejects no stream, and a PING. Its
  // acknowledgement shows that no request is in flight any more, and triggers Goaway.
  void AnnounceGoaway();
  // Streams that were opened go on; new ones are overlooked. Idempotent.
  void Goaway(Http2Error reason = Http2Error::kNoError);
  // Nothing goes on but what is queued, which ends with GOAWAY.
  void Fail(Http2Error error, std::string_view reason = {});

  Stream* Find(uint32_t id);
  size_t stream_count() const { return streams_.size(); }

  struct Ended {
    std::unique_ptr<Stream> stream;
    Http2Error error;
  };
  bool has_ended() const { return !ended_.empty(); }
  using EndedStreams = std::vector<Ended>;
  EndedStreams TakeEnded() { return std::exchange(ended_, {}); }
  // Destroys what TakeEnded has returned, and keeps the vector's capacity.
  void Recycle(EndedStreams ended);
  // Ends all that is open, without a frame.
  void CloseAll();
  void ForEach(absl::FunctionRef<void(Stream&)> use);

 private:
  void OnFrame(const Http2FrameHead& head, std::string_view payload);
  void OnData(const Http2FrameHead& head, std::string_view payload);
  void OnHeaders(const Http2FrameHead& head, std::string_view payload);
  void OnContinuation(const Http2FrameHead& head, std::string_view payload);
  void OnBlock(uint32_t id, bool last, std::shared_ptr<const Http2Head> head);
  void OnRstStream(const Http2FrameHead& head, std::string_view payload);
  void OnSettings(const Http2FrameHead& head, std::string_view payload);
  Http2Error TakeSetting(Http2Setting setting, uint32_t value);
  void OnPing(const Http2FrameHead& head, std::string_view payload);
  void OnGoaway(const Http2FrameHead& head, std::string_view payload);
  void OnWindowUpdate(const Http2FrameHead& head, std::string_view payload);

  bool TakePreface(std::string_view& bytes);
  bool CompleteFrame(std::string_view& bytes);
  bool IsIdle(uint32_t id) const;
  void QueueGoaway(uint32_t last_stream, Http2Error error, std::string_view reason);
  void QueueFrame(Http2FrameType type, uint8_t flags, uint32_t stream, std::string_view payload);
  void QueueNumber(Http2FrameType type, uint32_t stream, uint32_t number);
  void QueueSettings(const Options& options);
  void NoteAck();
  void GiveBack(int64_t bytes);
  void AppendBlock(std::string& out, uint32_t id, std::string_view block, bool last);
  void TakeQueued(std::string& out);
  void Schedule(Stream& stream);
  void SendData(Stream& stream, std::string& out);
  void OwnEnd(Stream& stream);
  void PeerEnd(Stream& stream);
  void Close(Stream& stream, Http2Error error);

  User& user_;
  const bool is_server_;
  const bool overlook_idle_resets_;
  const int64_t stream_window_bytes_;
  int64_t connection_window_bytes_;

  absl::flat_hash_map<uint32_t, std::unique_ptr<Stream>> streams_;
  EndedStreams ended_;

  // Receiving.
  size_t preface_left_;
  std::string partial_;            // a frame that has not come whole
  bool greeted_ = false;           // SETTINGS have come
  uint32_t last_peer_stream_ = 0;  // that the other end has opened
  uint32_t last_accepted_stream_ = 0;
  uint32_t last_flushed_stream_ = 0;  // last_peer_stream_ at the last Produce
  Http2HeaderReader reader_;
  std::shared_ptr<Http2Head> block_head_;  // of a block that comes in several frames
  uint32_t block_stream_ = 0;
  bool block_last_ = false;
  size_t block_frames_ = 0;
  int64_t receive_window_;
  int64_t stream_window_cut_ = 0;  // by SetStreamWindow
  int64_t given_back_ = 0;

  // Sending.
  std::string queued_;
  std::vector<uint32_t> last_heads_;  // streams that end with a head in queued_
  int unsent_acks_ = 0;
  Http2HeaderWriter writer_;
  base::Ring<uint32_t> ready_;     // streams with something to say
  std::vector<uint32_t> stalled_;  // those which wait for the connection's window
  int64_t send_window_ = 65535;
  int64_t peer_stream_window_ = 65535;
  size_t peer_max_streams_ = 10000;  // until it says so
  uint32_t next_stream_ = 1;         // of ours, at the client's end

  bool goaway_announced_ = false;
  bool goaway_sent_ = false;
  bool goaway_received_ = false;
  bool over_ = false;  // what is queued still leaves
};

}  // namespace pintle::net
