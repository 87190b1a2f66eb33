#include "net/http2/connection.h"

#include <algorithm>
#include <array>

#include "base/check.h"

namespace pintle::net {
namespace {

constexpr int64_t kFirstWindowBytes = 65535;
constexpr int64_t kMostWindowBytes = 0x7fffffff;
constexpr uint32_t kMostStreamId = 0x7fffffff;
constexpr size_t kMostSettings = 32;  // of one frame
constexpr size_t kPriorityBytes = 5;
constexpr size_t kSettingBytes = 6;
constexpr size_t kMaxIdleQueueBytes = size_t{32} << 10;
constexpr size_t kMaxIdleStreams = 128;  // that the lists of streams keep capacity for
constexpr size_t kPingBytes = 8;
constexpr std::string_view kShutdownPing = "shutdown";
static_assert(kShutdownPing.size() == kPingBytes);

using Head = Http2FrameHead;

constexpr size_t kMostFrameBytes = Head::kBytes + kHttp2FrameBytes;

// Of the frame that begins with `front`, as far as that tells.
size_t FrameBytes(std::string_view front) {
  return Head::kBytes + (front.size() < Head::kBytes ? 0 : Head::Parse(front).length);
}

// False: more padding than there is.
bool TakePadding(const Http2FrameHead& head, std::string_view& payload) {
  if (!head.Has(Head::kPadded)) return true;
  if (payload.empty()) return false;
  const size_t padding = static_cast<unsigned char>(payload.front());
  payload.remove_prefix(1);
  if (padding > payload.size()) return false;
  payload.remove_suffix(padding);
  return true;
}

void AppendSetting(std::string& out, Http2Setting setting, uint32_t value) {
  const auto id = static_cast<uint16_t>(setting);
  out.push_back(static_cast<char>(id >> 8));
  out.push_back(static_cast<char>(id));
  AppendHttp2Number(out, value);
}

}  // namespace

Http2Connection::Http2Connection(User& user, const Options& options)
    : user_(user),
      is_server_(options.is_server),
      overlook_idle_resets_(options.overlook_idle_resets),
      stream_window_bytes_(options.stream_window_bytes),
      connection_window_bytes_(options.connection_window_bytes),
      preface_left_(options.is_server ? kHttp2Preface.size() : 0),
      receive_window_(options.connection_window_bytes) {
  if (!is_server_) queued_ = kHttp2Preface;
  QueueSettings(options);
  const int64_t more = connection_window_bytes_ - kFirstWindowBytes;
  if (more > 0) QueueNumber(Http2FrameType::kWindowUpdate, 0, static_cast<uint32_t>(more));
}

// ---- receiving ----

void Http2Connection::Receive(std::string_view bytes) {
  if (over_) return;
  if (preface_left_ > 0 && !TakePreface(bytes)) return;
  if (!partial_.empty() && !CompleteFrame(bytes)) return;
  while (!bytes.empty() && !over_) {
    const size_t size = FrameBytes(bytes);
    if (size > kMostFrameBytes) return Fail(Http2Error::kFrameSizeError);
    if (bytes.size() < size) {
      partial_ = bytes;
      return;
    }
    OnFrame(Head::Parse(bytes), bytes.substr(Head::kBytes, size - Head::kBytes));
    bytes.remove_prefix(size);
  }
}

// False: it is wrong, or more has to come.
bool Http2Connection::TakePreface(std::string_view& bytes) {
  const std::string_view expected = kHttp2Preface.substr(kHttp2Preface.size() - preface_left_);
  const size_t count = std::min(expected.size(), bytes.size());
  if (bytes.substr(0, count) != expected.substr(0, count)) {
    Fail(Http2Error::kProtocolError);
    return false;
  }
  preface_left_ -= count;
  bytes.remove_prefix(count);
  return preface_left_ == 0;
}

// Takes what partial_ wants, and reads the frame once it is there. False: there is not enough.
bool Http2Connection::CompleteFrame(std::string_view& bytes) {
  while (partial_.size() < FrameBytes(partial_)) {  // which grows when the head is whole
    if (bytes.empty()) return false;
    const size_t count = std::min(FrameBytes(partial_) - partial_.size(), bytes.size());
    partial_.append(bytes.substr(0, count));
    bytes.remove_prefix(count);
    if (FrameBytes(partial_) > kMostFrameBytes) {
      Fail(Http2Error::kFrameSizeError);
      return false;
    }
  }
  const std::string frame = std::exchange(partial_, {});
  OnFrame(Head::Parse(frame), std::string_view(frame).substr(Head::kBytes));
  return true;
}

void Http2Connection::OnFrame(const Http2FrameHead& head, std::string_view payload) {
  const bool is_settings = head.type == Http2FrameType::kSettings && !head.Has(Head::kAck);
  if (!std::exchange(greeted_, true) && !is_settings) return Fail(Http2Error::kProtocolError);
  if (block_stream_ != 0 &&
      (head.type != Http2FrameType::kContinuation || head.stream != block_stream_)) {
    return Fail(Http2Error::kProtocolError);
  }
  switch (head.type) {
    case Http2FrameType::kData:
      return OnData(head, payload);
    case Http2FrameType::kHeaders:
      return OnHeaders(head, payload);
    case Http2FrameType::kContinuation:
      return OnContinuation(head, payload);
    case Http2FrameType::kRstStream:
      return OnRstStream(head, payload);
    case Http2FrameType::kSettings:
      return OnSettings(head, payload);
    case Http2FrameType::kPing:
      return OnPing(head, payload);
    case Http2FrameType::kGoaway:
      return OnGoaway(head, payload);
    case Http2FrameType::kWindowUpdate:
      return OnWindowUpdate(head, payload);
    case Http2FrameType::kPriority:
      if (head.stream == 0) Fail(Http2Error::kProtocolError);
      if (payload.size() != kPriorityBytes) Fail(Http2Error::kFrameSizeError);
      return;
    case Http2FrameType::kPushPromise:
      return Fail(Http2Error::kProtocolError);  // we never allow it
  }
  // Of a type that we do not know: RFC 9113 §5.5.
}

bool Http2Connection::IsIdle(uint32_t id) const {
  if (id % 2 == 0) return true;
  return is_server_ ? id > last_peer_stream_ : id >= next_stream_;
}

void Http2Connection::OnData(const Http2FrameHead& head, std::string_view payload) {
  const size_t counted = payload.size();
  if (IsIdle(head.stream) || !TakePadding(head, payload)) return Fail(Http2Error::kProtocolError);
  receive_window_ -= static_cast<int64_t>(counted);
  if (receive_window_ < 0) return Fail(Http2Error::kFlowControlError);
  Stream* stream = Find(head.stream);
  // Given back at once, so that streams do not stop each other; by Grant, in advance.
  const int64_t granted =
      stream == nullptr ? 0 : std::min(stream->granted_, static_cast<int64_t>(counted));
  GiveBack(static_cast<int64_t>(counted) - granted);
  if (stream == nullptr) return;  // over: the other end may not know it yet
  stream->granted_ -= granted;
  if (stream->peer_done_) return Reset(*stream, Http2Error::kStreamClosed);
  stream->receive_window_ -= static_cast<int64_t>(counted);
  if (stream->receive_window_ < 0) return Reset(*stream, Http2Error::kFlowControlError);
  if (counted > payload.size()) Consume(*stream, counted - payload.size());
  if (!payload.empty()) user_.OnData(*stream, payload);
  if (head.Has(Head::kEndStream) && !stream->closed_) PeerEnd(*stream);
}

void Http2Connection::GiveBack(int64_t bytes) {
  given_back_ += bytes;
  if (given_back_ < connection_window_bytes_ / 2) return;
  receive_window_ += given_back_;
  QueueNumber(Http2FrameType::kWindowUpdate, 0,
              static_cast<uint32_t>(std::exchange(given_back_, 0)));
}

void Http2Connection::OnHeaders(const Http2FrameHead& head, std::string_view payload) {
  if (!TakePadding(head, payload)) return Fail(Http2Error::kProtocolError);
  if (head.Has(Head::kPriority)) {
    if (payload.size() < kPriorityBytes) return Fail(Http2Error::kFrameSizeError);
    payload.remove_prefix(kPriorityBytes);
  }
  if (IsIdle(head.stream)) {
    if (!is_server_ || head.stream % 2 == 0) return Fail(Http2Error::kProtocolError);
    last_peer_stream_ = head.stream;
    if (!goaway_sent_) {
      last_accepted_stream_ = head.stream;
      std::unique_ptr<Stream> stream = user_.MakeStream();
      stream->id_ = head.stream;
      stream->send_window_ = peer_stream_window_;
      stream->receive_window_ = stream_window_bytes_;
      streams_.emplace(head.stream, std::move(stream));
    }
  } else if (const Stream* stream = Find(head.stream); stream != nullptr && stream->peer_done_) {
    return Fail(Http2Error::kStreamClosed);
  }
  const bool last = head.Has(Head::kEndStream);
  if (head.Has(Head::kEndHeaders)) {
    std::shared_ptr<const Http2Head> read =
        reader_.Read(payload, [this] { return user_.MakeHead(); });
    if (read == nullptr) return Fail(Http2Error::kCompressionError);
    return OnBlock(head.stream, last, std::move(read));
  }
  block_head_ = user_.MakeHead();
  block_stream_ = head.stream;
  block_last_ = last;
  block_frames_ = 1;
  if (!reader_.ReadPart(payload, /*last=*/false, *block_head_)) {
    return Fail(Http2Error::kCompressionError);
  }
}

void Http2Connection::OnContinuation(const Http2FrameHead& head, std::string_view payload) {
  if (block_stream_ == 0) return Fail(Http2Error::kProtocolError);
  if (++block_frames_ > kMostHeadFrames) return Fail(Http2Error::kEnhanceYourCalm);
  const bool whole = head.Has(Head::kEndHeaders);
  if (!reader_.ReadPart(payload, whole, *block_head_)) return Fail(Http2Error::kCompressionError);
  if (!whole) return;
  block_stream_ = 0;
  OnBlock(head.stream, block_last_, std::exchange(block_head_, nullptr));
}

size_t Http2Connection::partial_head_bytes() const {
  if (block_head_ == nullptr) return 0;
  // The decoder buffers an incomplete field, which the head has not seen yet.
  return std::max(block_head_->memory_bytes(), block_frames_ * kHttp2FrameBytes);
}

void Http2Connection::OnBlock(uint32_t id, bool last, std::shared_ptr<const Http2Head> head) {
  Stream* stream = Find(id);
  if (stream == nullptr) return;  // over, or not wanted any more; read for the sake of the table
  const bool is_request = is_server_ && !std::exchange(stream->head_received_, true);
  if (is_server_ && !is_request && !last) return Reset(*stream, Http2Error::kProtocolError);
  if (is_request) stream->has_body_ = !last;
  user_.OnHead(*stream, std::move(head));
  if (last && !stream->closed_) PeerEnd(*stream);
}

void Http2Connection::OnRstStream(const Http2FrameHead& head, std::string_view payload) {
  if (payload.size() != sizeof(uint32_t)) return Fail(Http2Error::kFrameSizeError);
  if (IsIdle(head.stream)) {
    if (head.stream % 2 == 0 || !overlook_idle_resets_) Fail(Http2Error::kProtocolError);
    return;
  }
  Stream* stream = Find(head.stream);
  user_.OnResetReceived(head.stream <= last_flushed_stream_ &&
                        (stream == nullptr || stream->head_sent_));
  if (stream != nullptr) Close(*stream, static_cast<Http2Error>(ParseHttp2Number(payload)));
}

void Http2Connection::OnSettings(const Http2FrameHead& head, std::string_view payload) {
  if (head.stream != 0) return Fail(Http2Error::kProtocolError);
  if (head.Has(Head::kAck)) {
    if (!payload.empty()) Fail(Http2Error::kFrameSizeError);
    return;
  }
  if (payload.size() % kSettingBytes != 0) return Fail(Http2Error::kFrameSizeError);
  if (payload.size() > kMostSettings * kSettingBytes) return Fail(Http2Error::kEnhanceYourCalm);
  for (; !payload.empty(); payload.remove_prefix(kSettingBytes)) {
    const auto id = static_cast<uint16_t>(static_cast<unsigned char>(payload[0]) << 8 |
                                          static_cast<unsigned char>(payload[1]));
    const Http2Error error =
        TakeSetting(static_cast<Http2Setting>(id), ParseHttp2Number(payload.substr(2)));
    if (error != Http2Error::kNoError) return Fail(error);
  }
  QueueFrame(Http2FrameType::kSettings, Head::kAck, 0, {});
  NoteAck();
}

Http2Error Http2Connection::TakeSetting(Http2Setting setting, uint32_t value) {
  switch (setting) {
    case Http2Setting::kHeaderTableSize:
      writer_.LimitTable(value);
      break;
    case Http2Setting::kEnablePush:
      if (value > (is_server_ ? 1 : 0)) return Http2Error::kProtocolError;
      break;
    case Http2Setting::kMaxConcurrentStreams:
      peer_max_streams_ = value;
      break;
    case Http2Setting::kInitialWindowSize: {
      if (value > kMostWindowBytes) return Http2Error::kFlowControlError;
      const int64_t more = int64_t{value} - std::exchange(peer_stream_window_, value);
      if (more == 0) break;
      for (const auto& [id, stream] : streams_) {
        stream->send_window_ += more;
        if (stream->send_window_ > kMostWindowBytes) return Http2Error::kFlowControlError;
        Schedule(*stream);
      }
      break;
    }
    case Http2Setting::kMaxFrameSize:
      // The least that it can be is what we send.
      if (value < kHttp2FrameBytes || value > 0xffffff) return Http2Error::kProtocolError;
      break;
    case Http2Setting::kMaxHeaderListSize:
    case Http2Setting::kNoRfc7540Priorities:
      break;
  }
  return Http2Error::kNoError;
}

void Http2Connection::OnPing(const Http2FrameHead& head, std::string_view payload) {
  if (head.stream != 0) return Fail(Http2Error::kProtocolError);
  if (payload.size() != kPingBytes) return Fail(Http2Error::kFrameSizeError);
  if (head.Has(Head::kAck)) {
    if (goaway_announced_ && payload == kShutdownPing) Goaway();
    return;
  }
  QueueFrame(Http2FrameType::kPing, Head::kAck, 0, payload);
  NoteAck();
  user_.OnPing();
}

void Http2Connection::NoteAck() {
  if (++unsent_acks_ <= kMostUnsentAcks) return;
  queued_.clear();  // nobody reads it
  Fail(Http2Error::kEnhanceYourCalm);
}

void Http2Connection::OnGoaway(const Http2FrameHead& head, std::string_view payload) {
  if (head.stream != 0) return Fail(Http2Error::kProtocolError);
  if (payload.size() < 2 * sizeof(uint32_t)) return Fail(Http2Error::kFrameSizeError);
  goaway_received_ = true;
  user_.OnGoaway();
  if (is_server_) return;
  const uint32_t last = ParseHttp2Number(payload) & kMostStreamId;
  std::vector<Stream*> left;
  for (const auto& [id, stream] : streams_) {
    if (id > last) left.push_back(stream.get());
  }
  for (Stream* stream : left) Close(*stream, Http2Error::kRefusedStream);
}

void Http2Connection::OnWindowUpdate(const Http2FrameHead& head, std::string_view payload) {
  if (payload.size() != sizeof(uint32_t)) return Fail(Http2Error::kFrameSizeError);
  const int64_t more = ParseHttp2Number(payload) & kMostWindowBytes;
  if (head.stream == 0) {
    if (more == 0) return Fail(Http2Error::kProtocolError);
    send_window_ += more;
    if (send_window_ > kMostWindowBytes) return Fail(Http2Error::kFlowControlError);
    for (const uint32_t id : stalled_) ready_.push_back(id);
    stalled_.clear();
    return;
  }
  if (IsIdle(head.stream)) return Fail(Http2Error::kProtocolError);
  Stream* stream = Find(head.stream);
  if (stream == nullptr) return;
  if (more == 0) return Reset(*stream, Http2Error::kProtocolError);
  stream->send_window_ += more;
  if (stream->send_window_ > kMostWindowBytes) {
    return Reset(*stream, Http2Error::kFlowControlError);
  }
  Schedule(*stream);
}

// ---- sending ----

void Http2Connection::QueueFrame(Http2FrameType type, uint8_t flags, uint32_t stream,
                                 std::string_view payload) {
  Head{payload.size(), type, flags, stream}.AppendTo(queued_);
  queued_.append(payload);
}

void Http2Connection::QueueNumber(Http2FrameType type, uint32_t stream, uint32_t number) {
  Head{sizeof number, type, 0, stream}.AppendTo(queued_);
  AppendHttp2Number(queued_, number);
}

void Http2Connection::QueueSettings(const Options& options) {
  std::string settings;
  const auto add = [&settings](Http2Setting setting, uint32_t value) {
    AppendSetting(settings, setting, value);
  };
  if (!is_server_) add(Http2Setting::kEnablePush, 0);
  add(Http2Setting::kInitialWindowSize, static_cast<uint32_t>(options.stream_window_bytes));
  if (options.max_header_bytes > 0) add(Http2Setting::kMaxHeaderListSize, options.max_header_bytes);
  add(Http2Setting::kNoRfc7540Priorities, 1);
  // As grpc-go has it: no limit is no entry.
  if (options.max_concurrent_streams != kNoLimit) {
    add(Http2Setting::kMaxConcurrentStreams, options.max_concurrent_streams);
  }
  QueueFrame(Http2FrameType::kSettings, 0, 0, settings);
}

void Http2Connection::AppendBlock(std::string& out, uint32_t id, std::string_view block,
                                  bool last) {
  Head head{0, Http2FrameType::kHeaders, last ? Head::kEndStream : uint8_t{0}, id};
  do {
    const std::string_view part = block.substr(0, kHttp2FrameBytes);
    block.remove_prefix(part.size());
    if (block.empty()) head.flags |= Head::kEndHeaders;
    head.length = part.size();
    head.AppendTo(out);
    out.append(part);
    head.type = Http2FrameType::kContinuation;
    head.flags = 0;
  } while (!block.empty());
}

Http2Connection::Stream* Http2Connection::Open(std::unique_ptr<Stream> stream,
                                               std::span<const Http2Field> head) {
  if (next_stream_ > kMostStreamId) return nullptr;
  Stream* opened = stream.get();
  opened->id_ = next_stream_;
  next_stream_ += 2;
  opened->send_window_ = peer_stream_window_;
  opened->receive_window_ = stream_window_bytes_;
  streams_.emplace(opened->id_, std::move(stream));
  SendHead(*opened, head, /*last=*/false);
  return opened;
}

void Http2Connection::SendHead(Stream& stream, std::span<const Http2Field> head, bool last) {
  if (stream.closed_ || stream.head_sent_) return;
  stream.head_sent_ = true;
  AppendBlock(queued_, stream.id_, writer_.Write(head), last);
  if (!last) return;
  stream.ending_ = true;
  last_heads_.push_back(stream.id_);
}

void Http2Connection::SendContinue(Stream& stream) {
  if (stream.closed_ || stream.head_sent_) return;
  const std::array<Http2Field, 1> head = {{{":status", "100"}}};
  AppendBlock(queued_, stream.id_, writer_.Write(head), /*last=*/false);
}

void Http2Connection::Write(Stream& stream, std::string bytes) {
  if (stream.closed_ || stream.ending_) return;
  stream.unsent_.Append(std::move(bytes));
  Schedule(stream);
}

void Http2Connection::Write(Stream& stream, ByteQueue& bytes) {
  if (stream.closed_ || stream.ending_) return;
  stream.unsent_.Move(bytes, bytes.size());
  Schedule(stream);
}

void Http2Connection::End(Stream& stream, Http2Trailers trailers) {
  if (stream.closed_ || stream.ending_) return;
  stream.ending_ = true;
  stream.trailers_ = std::move(trailers);
  Schedule(stream);
}

bool Http2Connection::SendWhole(Stream& stream, std::span<const Http2Field> head,
                                std::string_view prefix, std::string_view body,
                                std::span<const Http2Field> trailers) {
  const size_t size = prefix.size() + body.size();
  if (stream.closed_ || stream.head_sent_ || over_ || !ready_.empty() || !stalled_.empty() ||
      queued_.size() + size > kHttp2FrameBytes ||
      static_cast<int64_t>(size) > std::min(send_window_, stream.send_window_)) {
    return false;
  }
  std::array<char, 128> frames;  // NOLINT(*-member-init): written before it is read
  const auto put = [](char* out, std::string_view bytes) {
    for (const char byte : bytes) *out++ = byte;  // a few
    return out;
  };
  const auto put_block = [&](std::span<const Http2Field> fields, uint8_t flags) {
    const std::string_view block = writer_.WriteConstant(fields);
    PINTLE_CHECK(2 * Head::kBytes + block.size() + prefix.size() <= frames.size(), "a long head");
    const Head frame{block.size(), Http2FrameType::kHeaders, flags, stream.id_};
    return put(frame.WriteTo(frames.data()), block);
  };
  const auto queue_to = [&](const char* end) {
    queued_.append(frames.data(), static_cast<size_t>(end - frames.data()));
  };
  const Head data{size, Http2FrameType::kData, 0, stream.id_};
  queue_to(put(data.WriteTo(put_block(head, Head::kEndHeaders)), prefix));
  queued_.append(body);
  queue_to(put_block(trailers, Head::kEndHeaders | Head::kEndStream));
  send_window_ -= static_cast<int64_t>(size);
  stream.head_sent_ = stream.ending_ = true;
  last_heads_.push_back(stream.id_);
  return true;
}

void Http2Connection::Reset(Stream& stream, Http2Error error) {
  if (stream.closed_) return;
  QueueNumber(Http2FrameType::kRstStream, stream.id_, static_cast<uint32_t>(error));
  user_.OnResetSent(error);
  Close(stream, error);
}

void Http2Connection::Consume(Stream& stream, size_t bytes) {
  stream.given_back_ += static_cast<int64_t>(bytes);
  if (stream.given_back_ < (stream_window_bytes_ - stream_window_cut_) / 2) return;
  if (stream.peer_done_ || stream.closed_ || over_) return;
  stream.receive_window_ += stream.given_back_;
  QueueNumber(Http2FrameType::kWindowUpdate, stream.id_,
              static_cast<uint32_t>(std::exchange(stream.given_back_, 0)));
}

void Http2Connection::SetStreamWindow(int32_t bytes) {
  if (over_) return;
  stream_window_cut_ = stream_window_bytes_ - bytes;
  std::string settings;
  AppendSetting(settings, Http2Setting::kInitialWindowSize, static_cast<uint32_t>(bytes));
  QueueFrame(Http2FrameType::kSettings, 0, 0, settings);
}

void Http2Connection::Grant(Stream& stream, size_t bytes) {
  if (stream.peer_done_ || stream.closed_ || over_) return;
  const auto granted = static_cast<int64_t>(bytes);
  GiveBack(granted - std::exchange(stream.granted_, granted));
  const int64_t more = stream.given_back_ + granted;
  if (more <= 0) return;
  stream.receive_window_ += more;
  stream.given_back_ -= more;
  QueueNumber(Http2FrameType::kWindowUpdate, stream.id_, static_cast<uint32_t>(more));
}

void Http2Connection::GrowWindow(int32_t bytes) {
  const int64_t more = bytes - std::exchange(connection_window_bytes_, bytes);
  receive_window_ += more;
  QueueNumber(Http2FrameType::kWindowUpdate, 0, static_cast<uint32_t>(more));
}

void Http2Connection::Ping() {
  QueueFrame(Http2FrameType::kPing, 0, 0, std::string(kPingBytes, '\0'));
}

void Http2Connection::AnnounceGoaway() {
  if (goaway_sent_ || std::exchange(goaway_announced_, true)) return;
  QueueGoaway(kMostStreamId, Http2Error::kNoError, {});
  QueueFrame(Http2FrameType::kPing, 0, 0, kShutdownPing);
}

void Http2Connection::Goaway(Http2Error reason) {
  if (std::exchange(goaway_sent_, true)) return;
  QueueGoaway(last_accepted_stream_, reason, {});
}

void Http2Connection::Fail(Http2Error error, std::string_view reason) {
  if (std::exchange(over_, true)) return;
  block_head_.reset();
  user_.OnFailure(error);
  goaway_sent_ = true;
  QueueGoaway(last_accepted_stream_, error, reason);
}

void Http2Connection::QueueGoaway(uint32_t last_stream, Http2Error error, std::string_view reason) {
  std::string payload;
  AppendHttp2Number(payload, last_stream);
  AppendHttp2Number(payload, static_cast<uint32_t>(error));
  payload.append(reason);
  QueueFrame(Http2FrameType::kGoaway, 0, 0, payload);
}

void Http2Connection::Produce(std::string& out, size_t limit_bytes) {
  last_flushed_stream_ = last_peer_stream_;
  while (true) {
    TakeQueued(out);  // first: it may hold heads, and the next block refers to what they have said
    if (!queued_.empty()) continue;
    if (over_ || ready_.empty() || out.size() >= limit_bytes) return;
    Stream* stream = Find(ready_.front());
    ready_.pop_front();
    if (stream != nullptr) SendData(*stream, out);
  }
}

void Http2Connection::TakeQueued(std::string& out) {
  writer_.ReleaseLargeBuffers();
  if (queued_.empty() && last_heads_.empty()) return;
  out.append(queued_);
  queued_.clear();
  // An error can quote a request's headers; an idle connection must not keep that much.
  if (queued_.capacity() > kMaxIdleQueueBytes) std::string().swap(queued_);
  unsent_acks_ = 0;
  // Indexes, not iterators: the user is told of a reset, and may respond on another stream.
  const size_t count = last_heads_.size();
  for (size_t i = 0; i < count; ++i) {
    if (Stream* stream = Find(last_heads_[i]); stream != nullptr) OwnEnd(*stream);
  }
  last_heads_.erase(last_heads_.begin(), last_heads_.begin() + static_cast<ptrdiff_t>(count));
  if (last_heads_.capacity() > kMaxIdleStreams) last_heads_.shrink_to_fit();
}

void Http2Connection::Schedule(Stream& stream) {
  if (stream.listed_ || stream.closed_ || !stream.head_sent_ || stream.own_done_) return;
  if (stream.unsent_.empty() && !stream.ending_) return;
  stream.listed_ = true;
  ready_.push_back(stream.id_);
}

void Http2Connection::SendData(Stream& stream, std::string& out) {
  stream.listed_ = false;
  if (stream.own_done_) return;
  const auto window =
      static_cast<size_t>(std::max<int64_t>(std::min(send_window_, stream.send_window_), 0));
  const size_t size = std::min({stream.unsent_.size(), kHttp2FrameBytes, window});
  const bool last = size == stream.unsent_.size() && stream.ending_;
  if (size == 0 && !last) {
    if (stream.unsent_.empty() || stream.send_window_ <= 0)
      return;  // its user goes on, or its window does
    stream.listed_ = true;
    stalled_.push_back(stream.id_);
    return;
  }
  const bool last_frame = last && stream.trailers_.empty();
  if (size > 0 || last_frame) {
    Head{size, Http2FrameType::kData, last_frame ? Head::kEndStream : uint8_t{0}, stream.id_}
        .AppendTo(out);
    stream.unsent_.Take(out, size);
    send_window_ -= static_cast<int64_t>(size);
    stream.send_window_ -= static_cast<int64_t>(size);
    user_.OnDataSent(stream, size);
  }
  if (!last) return Schedule(stream);
  if (!last_frame) {
    const absl::InlinedVector<Http2Field, 2> fields(stream.trailers_.begin(),
                                                    stream.trailers_.end());
    AppendBlock(out, stream.id_, writer_.Write(fields), /*last=*/true);
  }
  OwnEnd(stream);
}

// ---- ends ----

void Http2Connection::OwnEnd(Stream& stream) {
  stream.own_done_ = true;
  if (stream.peer_done_) return Close(stream, Http2Error::kNoError);
  if (is_server_) Reset(stream, Http2Error::kNoError);
}

void Http2Connection::PeerEnd(Stream& stream) {
  stream.peer_done_ = true;
  user_.OnPeerEnd(stream);
  if (stream.closed_) return;
  if (stream.own_done_) return Close(stream, Http2Error::kNoError);
  if (!is_server_) Reset(stream, Http2Error::kNoError);
}

void Http2Connection::Close(Stream& stream, Http2Error error) {
  const auto found = streams_.find(stream.id_);
  stream.closed_ = true;
  given_back_ -= stream.granted_;  // or cancelled uploads would enlarge the window for good
  ended_.push_back({std::move(found->second), error});
  streams_.erase(found);
}

void Http2Connection::Recycle(EndedStreams ended) {
  ended.clear();
  if (ended_.empty() && ended.capacity() <= kMaxIdleStreams) ended_.swap(ended);
}

void Http2Connection::CloseAll() {
  while (!streams_.empty()) Close(*streams_.begin()->second, Http2Error::kNoError);
}

void Http2Connection::ForEach(absl::FunctionRef<void(Stream&)> use) {
  for (const auto& [id, stream] : streams_) use(*stream);
}

Http2Connection::Stream* Http2Connection::Find(uint32_t id) {
  const auto found = streams_.find(id);
  return found == streams_.end() ? nullptr : found->second.get();
}

bool Http2Connection::done() const {
  if (!queued_.empty()) return false;
  return over_ || ((goaway_sent_ || goaway_received_) && streams_.empty());
}

}  // namespace pintle::net
