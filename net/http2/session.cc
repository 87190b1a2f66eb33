#include "net/http2/session.h"

#include <nghttp2/nghttp2.h>

#include <algorithm>
#include <charconv>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "net/http/http_text.h"
#include "net/io/room.h"

namespace pintle::net {
namespace {

struct ReceiveWindows {
  int32_t stream_bytes;
  int32_t connection_bytes;
};

constexpr ReceiveWindows kLargeWindows{1 << 20, UploadQueue::kLargeWindowBytes};
constexpr ReceiveWindows kSmallWindows{BacklogPart::kShareBytes, 256 << 10};

// A window cannot be taken back, so with a queue it is what a client may send without a
// reservation.
ReceiveWindows WindowsFor(const Http2Session::Options& options) {
  return options.upload_queue == nullptr ? kLargeWindows : kSmallWindows;
}

// A client that lets this much of its answers wait gets no more window for its requests on that
// stream.
constexpr size_t kHoldReceivedAboveUnsentBytes = size_t{256} << 10;
// Frames other than data (heads, resets, acknowledgements) that wait to leave before we stop
// reading.
constexpr size_t kMaxUnsentFrameBytes = size_t{256} << 10;
// Requests of one connection that are unfinished or wait for room, together, beyond the admitted
// uploads. The stream whose own goes over it is reset.
constexpr size_t kMaxHeldBytes = 64 << 20;
// Throttling starts early enough to keep a client that obeys flow control below that.
constexpr size_t kThrottleAboveHeldBytes = 16 << 20;
constexpr size_t kUnthrottleBelowHeldBytes = 1 << 20;
constexpr int32_t kThrottledWindowBytes = 4096;
constexpr size_t kMaxArrivingLargeBytes = 4 << 20;
constexpr size_t kMaxArrivingSmallBytes = 128 << 10;
constexpr size_t kLargeAnswerBytes = Room::kSmallAnswerBytes + 1;  // or more
// A stream that is rejected with a status keeps its head until the client reads that status.
constexpr size_t kMaxRejectedHeadBytes = size_t{1} << 20;
// Thousands of connections could each take kMaxHeadBytesWhenFull. Above this multiple of the
// budget, a connection gets only as much as one that is over its share.
constexpr int64_t kMaxHeadOverdraft = 4;
constexpr absl::Duration kLargeHeadTimeout = absl::Seconds(10);

constexpr size_t kUsualFields = 8;  // of a request; a gRPC client sends half as many

const uint8_t* FieldBytes(std::string_view text) {
  return reinterpret_cast<const uint8_t*>(text.data());
}

// RFC 3986 §3.1.
bool IsUriScheme(std::string_view text) {
  return !text.empty() && absl::ascii_isalpha(static_cast<unsigned char>(text.front())) &&
         std::ranges::all_of(text, [](unsigned char c) {
           return absl::ascii_isalnum(c) || c == '+' || c == '-' || c == '.';
         });
}

// RFC 9110 §8.6: digits only.
std::optional<uint64_t> ParseContentLength(std::string_view text) {
  uint64_t length = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), length);
  if (error != std::errc() || end != text.data() + text.size()) return std::nullopt;
  return length;
}

// RFC 9113 §8.2.2.
bool IsConnectionSpecific(std::string_view name, std::string_view value) {
  if (name == "te")
    return !value.empty() && !absl::EqualsIgnoreCase({value.data(), value.size()}, "trailers");
  return name == "connection" || name == "proxy-connection" || name == "keep-alive" ||
         name == "transfer-encoding" || name == "upgrade";
}

}  // namespace

// ---- Http2Request ----

// RFC 9113 §8.2.1 and §8.3, but for the characters of :authority: grpc-go sends a URL there when
// that is its target
// ("http://127.0.0.1:2379"), as etcdctl's "endpoint status" does.
bool Http2Request::IsValid(std::string_view name, std::string_view value) const {
  if (nghttp2_check_header_value(FieldBytes(value), value.size()) == 0) return false;
  if (name == "content-length") {
    const std::optional<uint64_t> length = ParseContentLength(value);
    return length.has_value() && content_length.value_or(*length) == *length;
  }
  if (IsConnectionSpecific(name, value)) return false;
  if (!name.starts_with(':')) return nghttp2_check_header_name(FieldBytes(name), name.size()) != 0;
  // Pseudo fields come first, and each once.
  if (has_regular_field_) return false;
  if (name == ":method") {
    return method.empty() && nghttp2_check_method(FieldBytes(value), value.size()) != 0;
  }
  if (name == ":path")
    return path.empty() && !value.empty() &&
           nghttp2_check_path(FieldBytes(value), value.size()) != 0;
  if (name == ":authority") return !headers.Has("host");
  return name == ":scheme" && !has_scheme_ && IsUriScheme(value);
}

void Http2Request::Add(std::string_view name, std::string_view value) {
  // SETTINGS_MAX_HEADER_LIST_SIZE only advises the client: a few bytes of HPACK can name a great
  // many.
  bytes_ += name.size() + value.size() + 32;
  if (too_large() || malformed_) return;
  if (!IsValid(name, value)) {
    malformed_ = true;
    return;
  }
  if (headers.fields().empty()) headers.Reserve(kUsualFields);
  (name.starts_with(':') ? has_pseudo_field_ : has_regular_field_) = true;
  if (name == ":method") {
    method = value;
  } else if (name == ":path") {
    path = value;
    has_query_ = value.find('?') != std::string_view::npos;
  } else if (name == ":authority") {
    headers.Add("host", std::string(value));
  } else if (name == "content-type") {
    grpc = IsGrpcContentType(value);
    if (!grpc) content_type = value;
  } else if (name == ":scheme") {
    has_scheme_ = true;
  } else if (name != "te") {
    if (name == "content-length") content_length = ParseContentLength(value);
    headers.Add(std::string(name), std::string(value));
  }
}

size_t Http2Request::memory_bytes() const {
  return std::max(std::min(bytes_, max_bytes_), headers.table_bytes());
}

// ---- Http2Stream ----

std::string_view Http2Stream::varied_value() const {
  const std::string_view value = session_.connection_.varied_value();
  return value.empty() ? request_->headers.Get(request_->varying_field()) : value;
}

bool Http2Stream::SendWhole(std::span<const Http2Field> head, std::string_view prefix,
                            std::string_view body, std::span<const Http2Field> trailers) {
  if (!session_.connection_.SendWhole(*this, head, prefix, body, trailers)) return false;
  session_.sent_bytes_ += body.size();
  session_.sent_since_ping_ = true;
  session_.host_.RequestFlush();
  return true;
}

void Http2Stream::SendHead(std::span<const Http2Field> fields, bool last) {
  if (closed() || head_sent()) return;
  session_.sent_since_ping_ = true;
  session_.connection_.SendHead(*this, fields, last);
  session_.host_.RequestFlush();
}

void Http2Stream::SendContinueIfExpected() {
  if (!ExpectsContinue(request_->headers)) return;
  session_.connection_.SendContinue(*this);
  session_.host_.RequestFlush();
}

void Http2Stream::Write(std::string bytes) {
  const size_t before = unsent_bytes();
  session_.connection_.Write(*this, std::move(bytes));
  Written(unsent_bytes() - before);
}

void Http2Stream::Write(ByteQueue pieces) {
  const size_t before = unsent_bytes();
  session_.connection_.Write(*this, pieces);
  Written(unsent_bytes() - before);
}

void Http2Stream::Written(size_t bytes) {
  if (closed() || bytes == 0) return;
  session_.unsent_bytes_ += bytes;
  session_.backlog_.responses.ReportGrowth(session_.unsent_bytes_);
  if (whole_answer_) {
    session_.unsent_answer_bytes_ += bytes;
    session_.NoteLargest(*this);
  }
  if (unsent_bytes() >= Room::kDrainBytes) above_drain_mark_ = true;
  session_.host_.RequestFlush();
}

void Http2Stream::End(Http2Trailers trailers) {
  session_.connection_.End(*this, std::move(trailers));
  session_.host_.RequestFlush();
}

void Http2Stream::Reset(Http2Error error) {
  session_.connection_.Reset(*this, error);
  session_.host_.RequestFlush();
}

bool Http2Stream::AcceptsData() const {
  return user_ != nullptr && user_->WantsData() && unsent_bytes() < kHoldReceivedAboveUnsentBytes;
}

void Http2Stream::DataConsumed() {
  if (closed()) return;
  session_.CountHeld(*this, user_->held_bytes());
  session_.ConsumeReceived(*this);
  session_.host_.RequestFlush();
}

void Http2Stream::SetDeadline(absl::Duration from_now) {
  constexpr absl::Duration kMaxTimeout = absl::Hours(24 * 3650);  // keeps the sum in range
  deadline_ = Clock::now() + absl::ToChronoNanoseconds(std::min(from_now, kMaxTimeout));
  session_.WakeAt(deadline_);
}

void Http2Stream::BeginAnswer() {
  if (closed() || whole_answer_) return;
  whole_answer_ = true;
  session_.unsent_answer_bytes_ += unsent_bytes();
}

Backlog& Http2Stream::backlog() const { return session_.backlog_; }

bool Http2Stream::is_shutting_down() const { return session_.final_goaway_ != nullptr; }

void Http2Stream::RetireConnection() {
  session_.connection_.AnnounceGoaway();
  session_.host_.RequestFlush();
}

bool Http2Stream::HasRoom(size_t answer_bytes) const { return session_.HasRoom(answer_bytes); }

void Http2Stream::WaitForRoom(size_t answer_bytes) {
  const bool small = answer_bytes <= Room::kSmallAnswerBytes;
  (small ? session_.waiting_ : session_.waiting_large_).insert(id());
  session_.LookAgain();
}

bool Http2Stream::WantsMore(size_t most_unsent_bytes) {
  if (unsent_bytes() >= most_unsent_bytes) return false;
  if (session_.StreamMayGrow(*this)) return true;
  session_.stopped_.insert(id());
  session_.LookAgain();
  return false;
}

// ---- Http2Session ----

Http2Session::Http2Session(SessionHost& host, Http2Application& application, Backlog& backlog,
                           Options options)
    : host_(host),
      application_(application),
      options_(std::move(options)),
      connection_(*this, {.is_server = true,
                          .stream_window_bytes = WindowsFor(options_).stream_bytes,
                          .connection_window_bytes = WindowsFor(options_).connection_bytes,
                          .max_header_bytes = static_cast<uint32_t>(options_.max_header_bytes),
                          .max_concurrent_streams = options_.max_concurrent_streams,
                          .overlook_idle_resets = options_.overlook_idle_resets}),
      backlog_(backlog),
      large_uploads_(*this, host.executor(), options_.upload_queue.get(), kMaxArrivingLargeBytes),
      small_uploads_(*this, host.executor(), nullptr, kMaxArrivingSmallBytes) {
  if (options_.keepalive.silence > absl::ZeroDuration()) WatchSilence();
}

void Http2Session::Receive(std::string_view bytes) {
  if (failed_) return;
  heard_ = true;
  suspect_ = false;
  connection_.Receive(bytes);
  LimitPartialHead();
  TellUsers();
}

void Http2Session::ReceiveEnd() {
  failed_ = true;  // HTTP/2 knows no half-closed connection
}

void Http2Session::Produce(std::string& out, size_t limit_bytes) {
  if (!failed_) connection_.Produce(out, limit_bytes);
  TellUsers();
}

bool Http2Session::WantsRead() const {
  return connection_.unsent_frame_bytes() < kMaxUnsentFrameBytes;
}

bool Http2Session::done() const { return failed_ || connection_.done(); }

void Http2Session::Shutdown() {
  if (final_goaway_ != nullptr) return connection_.Goaway();
  connection_.AnnounceGoaway();
  connection_.ForEach([](Http2Connection::Stream& stream) {
    if (const auto& user = static_cast<Http2Stream&>(stream).user_) user->OnSessionShutdown();
  });
  final_goaway_ = host_.executor().After(kShutdownWait, [this] {
    connection_.Goaway();
    host_.RequestFlush();
  });
}

void Http2Session::Closed() {
  failed_ = true;
  busy_gate_.reset();
  idle_gate_.reset();
  forgiving_.reset();
  resets_timer_.reset();
  silence_timer_.reset();
  look_again_.reset();
  deadline_timer_.reset();
  final_goaway_.reset();
  partial_head_timeout_.reset();
  large_window_.reset();
  large_uploads_.Clear();
  small_uploads_.Clear();
  connection_.CloseAll();
  TellUsers();
  backlog_.End();
}

std::shared_ptr<Http2Head> Http2Session::MakeHead() {
  return std::make_shared<Http2Request>(options_.max_header_bytes);
}

std::unique_ptr<Http2Connection::Stream> Http2Session::MakeStream() {
  return std::make_unique<Http2Stream>(*this);
}

void Http2Session::OnHead(Http2Connection::Stream& of, std::shared_ptr<const Http2Head> head) {
  auto& stream = static_cast<Http2Stream&>(of);
  auto request = std::static_pointer_cast<const Http2Request>(std::move(head));
  partial_head_timeout_.reset();
  if (request->too_large()) {
    NoteRefused(HeadTooLarge(options_.max_header_bytes));
    return stream.Reset(Http2Error::kInternalError);
  }
  if (stream.request_ != nullptr) {  // a request's trailers mean nothing to us
    if (!request->valid_as_trailers()) stream.Reset(Http2Error::kProtocolError);
    return;
  }
  if (!request->complete()) return stream.Reset(Http2Error::kProtocolError);
  const size_t bytes = kStreamBytes + request->memory_bytes();
  size_t limit = backlog_.heads.full() ? kMaxHeadBytesWhenFull : kMaxHeadBytes;
  size_t rejected = kMaxRejectedHeadBytes;
  const Budget& budget = backlog_.account()->heads;
  if (budget.over_share() || budget.used() / kMaxHeadOverdraft > budget.limit())
    limit = rejected = BacklogPart::kShareBytes / 2;
  if (connection_.stream_count() > options_.max_concurrent_streams ||
      !backlog_.heads.MayGrow(0, bytes) || head_bytes_ + bytes > limit + rejected) {
    return stream.Reset(Http2Error::kRefusedStream);
  }
  stream.request_ = std::move(request);
  CountHead(stream, bytes);
  stream.user_ = application_.OnRequest(stream, host_, /*over_limit=*/head_bytes_ > limit);
}

// No other frame may interrupt a header block, so a stalled one has stopped the whole connection.
void Http2Session::LimitPartialHead() {
  const size_t bytes = connection_.partial_head_bytes();
  if (bytes <= BacklogPart::kShareBytes) return partial_head_timeout_.reset();
  const auto reject = [this] {
    NoteRefused("large headers arrive too slowly, or on too many connections at once");
    connection_.Fail(Http2Error::kEnhanceYourCalm);
    backlog_.partial_head.End();
    host_.RequestFlush();
  };
  if (backlog_.partial_head.full()) return reject();
  if (partial_head_timeout_ == nullptr) {
    partial_head_timeout_ = host_.executor().After(kLargeHeadTimeout, reject);
  }
}

void Http2Session::OnPeerEnd(Http2Connection::Stream& of) {
  auto& stream = static_cast<Http2Stream&>(of);
  if (stream.user_ == nullptr) return;
  if (stream.received_bytes_ < stream.request_->content_length.value_or(0)) {
    return stream.Reset(Http2Error::kProtocolError);  // RFC 9113 §8.1.1
  }
  stream.user_->OnStreamEnd();
  if (stream.uploads_ != nullptr) stream.uploads_->Complete(stream.id());
  CountHeld(stream, stream.user_->held_bytes());
}

void Http2Session::OnData(Http2Connection::Stream& of, std::string_view bytes) {
  auto& stream = static_cast<Http2Stream&>(of);
  if (stream.user_ == nullptr) return;
  stream.received_bytes_ += bytes.size();
  if (stream.received_bytes_ > stream.request_->content_length.value_or(UINT64_MAX)) {
    return stream.Reset(Http2Error::kProtocolError);  // RFC 9113 §8.1.1
  }
  stream.unconsumed_bytes_ += bytes.size();
  if (stream.uploads_ != nullptr) {
    stream.uploads_->Received(stream.id(), bytes.size());
  } else if ((recent_bytes_ += bytes.size()) >= kSmallWindows.connection_bytes) {
    GrowWindowIfBusy();
  }
  stream.user_->OnStreamData(bytes);
  CountHeld(stream, stream.user_->held_bytes());
  if (held_bytes_ > BacklogPart::kShareBytes) LimitHeld(stream);
  ConsumeReceived(stream);
}

// Over a slow link, a small window limits a connection that carries many small requests.
void Http2Session::GrowWindowIfBusy() {
  recent_bytes_ = 0;
  if (options_.upload_queue == nullptr || large_window_ != nullptr || throttled_) return;
  const Clock::time_point now = Clock::now();
  if (now - std::exchange(recent_since_, now) > std::chrono::seconds(1)) return;
  large_window_ = options_.upload_queue->TakeLargeWindow();
  if (large_window_ != nullptr) connection_.GrowWindow(kLargeWindows.connection_bytes);
}

void Http2Session::LimitHeld(Http2Stream& stream) {
  if (backlog_.requests.is_over_share()) {
    stream.user_->OnOverShare();
    CountHeld(stream, stream.user_->held_bytes());
  }
  if (held_bytes_ <= kMaxHeldBytes + large_uploads_.admitted_bytes() &&
      backlog_.requests.MayGrow(held_bytes_, 0)) {
    return;
  }
  const bool is_reserved = options_.upload_queue != nullptr &&
                           large_uploads_.state(stream.id()) == Uploads::State::kArriving;
  if (stream.held_bytes_ > 0 && !is_reserved) stream.Reset(Http2Error::kEnhanceYourCalm);
}

void Http2Session::OnDataSent(Http2Connection::Stream& of, size_t bytes) {
  auto& stream = static_cast<Http2Stream&>(of);
  CountGone(stream, bytes);
  sent_bytes_ += bytes;
  sent_since_ping_ = true;
  if (stream.above_drain_mark_ && stream.unsent_bytes() < Room::kDrainBytes) {
    stream.above_drain_mark_ = false;
    drained_.push_back(stream.id());
  }
}

void Http2Session::NoteRefused(const std::string& why) const {
  if (options_.on_refused) options_.on_refused(why);
}

void Http2Session::OnPing() {
  constexpr int kMostStrikes = 2;
  constexpr absl::Duration kWithoutCalls = absl::Hours(2);
  constexpr std::string_view kReason = "too_many_pings";
  const absl::Duration least = options_.keepalive.least_between_pings;
  if (least == absl::ZeroDuration()) return;
  const bool too_soon =
      connection_.stream_count() == 0 ? idle_gate_ != nullptr : busy_gate_ != nullptr;
  busy_gate_ = host_.executor().After(least, [this] { busy_gate_.reset(); });
  idle_gate_ = host_.executor().After(kWithoutCalls, [this] { idle_gate_.reset(); });
  if (std::exchange(sent_since_ping_, false)) {
    ping_strikes_ = 0;
    return;
  }
  if (!too_soon || ++ping_strikes_ <= kMostStrikes) return;
  connection_.Fail(Http2Error::kEnhanceYourCalm, kReason);
  host_.RequestFlush();
}

void Http2Session::WatchSilence() {
  constexpr int kQuarters = 4;
  silence_timer_ = host_.executor().After(options_.keepalive.silence / kQuarters, [this] {
    silent_quarters_ = std::exchange(heard_, false) ? 0 : silent_quarters_ + 1;
    if (silent_quarters_ < kQuarters) return WatchSilence();
    connection_.Ping();
    host_.RequestFlush();
    silence_timer_ = host_.executor().After(options_.keepalive.answer, [this] {
      silent_quarters_ = 0;
      if (heard_) return WatchSilence();
      failed_ = true;
      host_.Abort();  // it may not even take what we have begun to write
    });
  });
}

void Http2Session::CountHeld(Http2Stream& stream, size_t held_bytes) {
  if (held_bytes < stream.held_bytes_) released_bytes_ += stream.held_bytes_ - held_bytes;
  held_bytes_ += held_bytes - stream.held_bytes_;
  stream.held_bytes_ = held_bytes;
  backlog_.requests.ReportGrowth(held_bytes_);
}

void Http2Session::CountHead(Http2Stream& stream, size_t head_bytes) {
  head_bytes_ += head_bytes - stream.head_bytes_;
  stream.head_bytes_ = head_bytes;
  backlog_.heads.ReportGrowth(head_bytes_);
}

bool Http2Session::HasOwnRoom(size_t answer_bytes) const {
  const bool beside_largest = largest_answer_ != nullptr && answer_bytes <= Room::kSmallAnswerBytes;
  const size_t aside = beside_largest ? largest_answer_->unsent_bytes() : 0;
  return unsent_answer_bytes_ - aside < kMaxUnsentAnswerBytes;
}

bool Http2Session::HasRoom(size_t answer_bytes) const {
  if (answer_bytes > Room::kSmallAnswerBytes && backlog_.reserved_bytes() >= kMaxReservedBytes)
    return false;
  return HasOwnRoom(answer_bytes) && backlog_.responses.MayGrow(unsent_bytes_, answer_bytes);
}

bool Http2Session::StreamMayGrow(const Http2Stream& stream) const {
  return (stream.unsent_bytes() == 0 || unsent_stream_bytes() < kMaxUnsentStreamBytes) &&
         backlog_.responses.MayStream(unsent_bytes_);
}

void Http2Session::NoteLargest(Http2Stream& stream) {
  if (largest_answer_ == nullptr || stream.unsent_bytes() > largest_answer_->unsent_bytes()) {
    largest_answer_ = &stream;
  }
}

void Http2Session::CountGone(Http2Stream& stream, size_t bytes) {
  unsent_bytes_ -= bytes;
  if (stream.whole_answer_) unsent_answer_bytes_ -= bytes;
}

void Http2Session::ConsumeReceived(Http2Stream& stream) {
  if (!stream.AcceptsData()) return;
  if (stream.held_bytes_ > 0) {
    AddUpload(stream);
    if (UploadState(stream) == Uploads::State::kWaiting) return;
  }
  connection_.Consume(stream, std::exchange(stream.unconsumed_bytes_, 0));
  host_.RequestFlush();
}

Uploads::State Http2Session::UploadState(const Http2Stream& stream) {
  return stream.uploads_ == nullptr ? Uploads::State::kUnknown
                                    : stream.uploads_->state(stream.id());
}

// If the stream's unfinished request needs permission for its rest, and has not asked yet.
void Http2Session::AddUpload(Http2Stream& stream) {
  const size_t missing_bytes = stream.user_->missing_bytes();
  if (missing_bytes == 0 || stream.closed() || stream.peer_done()) return;
  const bool is_large = stream.held_bytes_ + missing_bytes > BacklogPart::kShareBytes;
  // Streams of tiny messages, such as keep-alives, never wait.
  const bool is_throttled = throttled_ && stream.held_bytes_ > kThrottledWindowBytes / 2;
  if (!is_throttled && !(is_large && options_.upload_queue != nullptr)) return;
  const Uploads::State state = UploadState(stream);
  if (state == Uploads::State::kWaiting || state == Uploads::State::kArriving) return;
  if (state == Uploads::State::kComplete) stream.uploads_->Remove(stream.id());
  stream.uploads_ = is_large ? &large_uploads_ : &small_uploads_;
  stream.uploads_->Add(stream.id(), stream.held_bytes_, missing_bytes);
}

// Requests that wait for room must not pile up behind a client that does not read. But an upload
// that is older than all of them goes on, or a steady flow of reads would starve it.
bool Http2Session::WantsUpload(uint32_t id) const {
  return !suspect_ && (waiting_.empty() || id < *waiting_.begin());
}

void Http2Session::OnUploadAdmitted(uint32_t id, size_t missing_bytes) {
  Http2Stream* stream = Find(id);
  if (stream == nullptr) return;  // reset, and not yet forgotten
  connection_.Consume(*stream, std::exchange(stream->unconsumed_bytes_, 0));
  connection_.Grant(*stream, missing_bytes);
  host_.RequestFlush();
}

void Http2Session::OnUploadStalled(uint32_t id) {
  // The client may be gone: its other uploads reserve nothing until it has responded.
  if (!std::exchange(suspect_, true)) connection_.Ping();
  Http2Stream* stream = Find(id);
  if (stream == nullptr) return;
  stream->Reset(Http2Error::kEnhanceYourCalm);
  TellEnded();  // now: a client that does not read may never let us produce again
}

bool Http2Session::ShouldThrottle() const {
  if (held_bytes_ > (throttled_ ? kUnthrottleBelowHeldBytes : kThrottleAboveHeldBytes)) return true;
  if (options_.upload_queue == nullptr) return false;
  const auto limit = static_cast<int64_t>(options_.upload_queue->limit_bytes());
  return backlog_.account()->requests.used() > (throttled_ ? limit / 2 : limit);
}

// Clients interleave their uploads, so none completes until nearly all have arrived. Withholding
// the connection's window would deadlock them; the streams' windows put them in order.
void Http2Session::UpdateThrottle() {
  const bool wanted = ShouldThrottle();
  if (wanted == std::exchange(throttled_, wanted)) return;
  connection_.SetStreamWindow(wanted ? kThrottledWindowBytes : WindowsFor(options_).stream_bytes);
  host_.RequestFlush();
  if (!wanted) return;
  connection_.ForEach([this](auto& each) { ConsumeReceived(static_cast<Http2Stream&>(each)); });
}

void Http2Session::OnResetReceived(bool answered) {
  constexpr int kMostResets = 10'000;
  // clientv3 ends every watch stream and every KeepAliveOnce this way.
  if (answered) return;
  peak_streams_ = std::max(peak_streams_, static_cast<int>(connection_.stream_count()));
  if (++resets_received_ > kMostResets + peak_streams_) {
    // Calls that time out look the same. Their client keeps its watches and keep-alives here.
    return connection_.Goaway(Http2Error::kEnhanceYourCalm);
  }
  if (forgiving_ == nullptr) ForgiveResets();
}

void Http2Session::ForgiveResets() {
  constexpr int kEachSecond = 1000;
  forgiving_ = host_.executor().After(absl::Seconds(1), [this] {
    resets_received_ = std::max(resets_received_ - kEachSecond, 0);
    if (resets_received_ > 0) return ForgiveResets();
    forgiving_.reset();
  });
}

void Http2Session::OnResetSent(Http2Error error) {
  constexpr int kMostResets = 1000;
  constexpr absl::Duration kWithin = absl::Seconds(10);
  // Our own wish; or nothing was begun.
  if (error == Http2Error::kNoError || error == Http2Error::kCancel) return;
  if (error == Http2Error::kRefusedStream) return;
  if (resets_timer_ == nullptr) {
    resets_sent_ = 0;
    resets_timer_ = host_.executor().After(kWithin, [this] { resets_timer_.reset(); });
  }
  if (++resets_sent_ > kMostResets) failed_ = true;
}

void Http2Session::OnFailure(Http2Error error) {
  if (error != Http2Error::kCompressionError) return;
  NoteRefused("a header field is malformed or larger than 64 KiB");
}

void Http2Session::Forget(Http2Stream& stream) {
  CountHeld(stream, 0);
  CountHead(stream, 0);
  CountGone(stream, stream.unsent_bytes());
  if (largest_answer_ == &stream) largest_answer_ = nullptr;
  if (stream.uploads_ != nullptr) stream.uploads_->Remove(stream.id());
  for (std::set<uint32_t>* ids : {&waiting_, &waiting_large_, &stopped_}) {
    if (!ids->empty()) ids->erase(stream.id());
  }
}

void Http2Session::TellUsers() {
  Report();
  if (!drained_.empty()) TellDrained();
  if (connection_.has_ended()) TellEnded();
  if (!waiting_.empty()) AdmitWaiting(waiting_, 0);
  if (!waiting_large_.empty()) AdmitWaiting(waiting_large_, kLargeAnswerBytes);
  if (!stopped_.empty()) GoOnWithStopped();
  if (throttled_ || held_bytes_ > BacklogPart::kShareBytes) UpdateThrottle();
  large_uploads_.Admit();
  small_uploads_.Admit();
  LookAgain();
}

void Http2Session::TellDrained() {
  // Indexes, not iterators: a callback may drain further streams.
  for (size_t i = 0; i < drained_.size(); ++i) {
    Http2Stream* stream = Find(drained_[i]);
    if (stream == nullptr) continue;
    stopped_.erase(drained_[i]);
    ConsumeReceived(*stream);
    const std::shared_ptr<Http2StreamUser> user = stream->user_;
    if (user != nullptr) user->OnStreamDrain();
  }
  drained_.clear();
}

// A callback may end further streams.
void Http2Session::TellEnded() {
  while (connection_.has_ended()) {
    Http2Connection::EndedStreams ended = connection_.TakeEnded();
    for (const Http2Connection::Ended& each : ended)
      Forget(static_cast<Http2Stream&>(*each.stream));
    for (const Http2Connection::Ended& each : ended) {
      const auto user = std::move(static_cast<Http2Stream&>(*each.stream).user_);
      if (user != nullptr) user->OnStreamClose();
    }
    connection_.Recycle(std::move(ended));
  }
}

// In the order in which the client asked. What answers at once takes room at once, and what does
// not asks for room again when it has something to say.
void Http2Session::AdmitWaiting(std::set<uint32_t>& waiting, size_t answer_bytes) {
  while (!waiting.empty() && HasRoom(answer_bytes)) {
    Http2Stream* stream = Find(*waiting.begin());
    waiting.erase(waiting.begin());
    if (stream == nullptr || stream->user_ == nullptr) continue;
    const std::shared_ptr<Http2StreamUser> user = stream->user_;
    user->OnStreamRoom();
    CountHeld(*stream, user->held_bytes());
  }
}

// Each asks again whether it may.
void Http2Session::GoOnWithStopped() {
  if (!backlog_.responses.MayStream(unsent_bytes_)) return;
  for (const uint32_t id : std::exchange(stopped_, {})) {
    const Http2Stream* stream = Find(id);
    if (stream == nullptr || stream->user_ == nullptr) continue;
    if (!StreamMayGrow(*stream)) {
      stopped_.insert(id);
      continue;
    }
    const std::shared_ptr<Http2StreamUser> user = stream->user_;
    user->OnStreamDrain();
  }
}

void Http2Session::Report() {
  backlog_.responses.Report(unsent_bytes_, std::exchange(sent_bytes_, 0));
  backlog_.requests.Report(held_bytes_, std::exchange(released_bytes_, 0));
  backlog_.heads.Report(head_bytes_ + connection_.cached_head_bytes(), 0);
  backlog_.partial_head.Report(connection_.partial_head_bytes(), 0);
}

// And not only for what this connection's own client takes, which is seen as it goes.
bool Http2Session::WaitsForOthers() const {
  return !stopped_.empty() || (!waiting_.empty() && HasOwnRoom(0)) ||
         (!waiting_large_.empty() && HasOwnRoom(kLargeAnswerBytes));
}

void Http2Session::LookAgain() {
  if (look_again_ != nullptr || failed_ || !WaitsForOthers()) return;
  look_again_ = host_.executor().After(BacklogPart::kLookAgain, [this] {
    look_again_.reset();
    TellUsers();
  });
}

void Http2Session::WakeAt(Clock::time_point deadline) {
  if (deadline >= next_deadline_ || failed_) return;
  next_deadline_ = deadline;
  deadline_timer_ =
      host_.executor().After(absl::FromChrono(deadline - Clock::now()), [this] { TellLate(); });
}

// It looks at every stream, so it pauses in proportion to their number.
void Http2Session::TellLate() {
  constexpr std::chrono::microseconds kPausePerStream(2);
  const Clock::time_point now =
      std::max(Clock::now(), std::exchange(next_deadline_, Clock::time_point::max()));
  Clock::time_point next = Clock::time_point::max();
  std::vector<std::shared_ptr<Http2StreamUser>> late;
  connection_.ForEach([&](Http2Connection::Stream& each) {
    auto& stream = static_cast<Http2Stream&>(each);
    if (stream.deadline_ <= now) {
      stream.ClearDeadline();
      if (stream.user_ != nullptr) late.push_back(stream.user_);
    }
    next = std::min(next, stream.deadline_);
  });
  const auto streams = static_cast<int64_t>(connection_.stream_count());
  WakeAt(std::max<Clock::time_point>(next, now + kPausePerStream * streams));
  for (const std::shared_ptr<Http2StreamUser>& user : late) user->OnStreamDeadline();
}

}  // namespace pintle::net
