#include "net/http/http1_session.h"

#include <algorithm>
#include <cctype>
#include <utility>

#include "absl/strings/ascii.h"
#include "net/http/http1_exchange.h"
#include "net/http/http_text.h"
#include "net/io/concat.h"
#include "net/io/room.h"

namespace pintle::net {
namespace {

constexpr size_t kMaxStashBytes = size_t{64} << 10;
constexpr size_t kMaxUnsentToParse =
    size_t{256} << 10;  // a client that pipelines but does not read is not served on
constexpr uint32_t kOnlyUpload = 0;
constexpr absl::Duration kNextRequestWait = absl::Milliseconds(100);  // after Shutdown
// Less is joined and leaves as one piece, with what a client that pipelines gets next.
constexpr size_t kWorthShowing = size_t{16} << 10;

// "content-type" → "Content-Type", as Go's servers and most eyes expect.
std::string CanonicalName(std::string_view name) {
  std::string out(name);
  bool upper = true;
  for (char& c : out) {
    if (upper) c = absl::ascii_toupper(static_cast<unsigned char>(c));
    upper = c == '-';
  }
  return out;
}

bool HasNoVisibleText(std::string_view text) {
  return std::all_of(text.begin(), text.end(), [](char c) { return c == ' ' || c == '\t'; });
}

// A client that offers h2c expects to be ignored.
bool MaySwitchProtocols(const HttpRequest& request) {
  const std::string_view upgrade = RequestedUpgrade(request);
  return !upgrade.empty() && upgrade != "h2c";
}

}  // namespace

Http1Session::Http1Session(SessionHost& host, HttpHandler& handler, Backlog& backlog,
                           Options options)
    : host_(host),
      handler_(handler),
      options_(std::move(options)),
      parser_(Http1Parser::Kind::kRequests, options_.max_header_bytes),
      backlog_(backlog),
      uploads_(*this, host.executor(), options_.upload_queue.get(), SIZE_MAX) {}

Http1Session::~Http1Session() = default;

// ---- parsing ----

int Http1Session::CountHead(const Headers& headers) {
  head_memory_bytes_ = std::max(parser_.head_bytes(), headers.table_bytes());
  const bool fits = backlog_.partial_head.MayGrow(head_memory_bytes_, 0) &&
                    backlog_.heads.MayGrow(head_memory_bytes_, 0);
  return fits ? 0 : backlog_.heads.http_status();
}

int Http1Session::OnHead(Http1Head& head) {
  request_.method = std::move(head.method);
  request_.headers = std::move(head.headers);
  request_.peer = host_.peer()->address;
  request_.secure = host_.peer()->secure;
  request_.certificate = host_.peer()->certificate;
  content_length_ = head.content_length;
  keep_alive_ = head.keep_alive;
  if (const int refused = CountHead(request_.headers); refused != 0) return refused;
  if (const int refused = CheckHead(head); refused != 0) return refused;
  if (ShouldStreamBody(head)) {
    upload_ = Upload::kHeld;
    request_.streamed_body.emplace();
    if (!head.chunked) request_.streamed_body->length = content_length_;
  } else if (content_length_ > options_.max_body_bytes) {
    return 413;
  }
  const std::string_view expect = http_1_0_ ? "" : request_.headers.Get("expect");
  if (!expect.empty() && !ExpectsContinue(request_.headers)) return 417;
  expects_continue_ = !expect.empty() && (content_length_ > 0 || head.chunked);
  if (upload_ == Upload::kHeld) return 0;
  phase_ = Phase::kBody;
  if (content_length_ > BacklogPart::kShareBytes) backlog_.Identify(request_);
  if (expects_continue_) SendContinue();
  return 0;
}

// Not beside an upgrade, whose first bytes would have to be told from the body's last.
bool Http1Session::ShouldStreamBody(const Http1Head& head) const {
  return (content_length_ > 0 || head.chunked) && options_.streams_body &&
         !MaySwitchProtocols(request_) && options_.streams_body(request_);
}

int Http1Session::CheckHead(const Http1Head& head) {
  if (head.version != 10 && head.version != 11) return 505;
  http_1_0_ = head.version == 10;
  if (request_.method == "CONNECT") return 405;
  if (!SetTarget(head.target)) return 400;
  int hosts = 0;
  for (const auto& [name, value] : request_.headers.fields()) hosts += name == "host" ? 1 : 0;
  return hosts > 1 || (hosts == 0 && !http_1_0_) ? 400 : 0;
}

// Origin form "/path?query", absolute form "http://host/path?query", and "*".
bool Http1Session::SetTarget(std::string_view target) {
  if (target == "*") {
    request_.path = target;
    return request_.method == "OPTIONS";
  }
  if (!target.starts_with('/')) {
    const size_t scheme_end = target.find_first_of(":/?#");
    if (scheme_end == 0 || scheme_end == std::string_view::npos ||
        target.substr(scheme_end, 3) != "://")
      return false;
    target.remove_prefix(scheme_end + 3);
    target.remove_prefix(std::min(target.find_first_of("/?"), target.size()));
  }
  SplitTarget(target, request_.path, request_.query);
  if (request_.path.empty()) request_.path = "/";
  return true;
}

int Http1Session::OnBody(std::string_view piece) {
  if (request_.body.size() + piece.size() > options_.max_body_bytes) return 413;
  request_.body.append(piece);
  backlog_.requests.ReportGrowth(request_.body.size());
  if (options_.upload_queue != nullptr) CountUpload(piece.size());
  const bool fits =
      backlog_.requests.MayGrow(request_.body.size(), 0) || uploads_.admitted_bytes() > 0;
  return fits ? 0 : backlog_.requests.http_status();
}

void Http1Session::CountUpload(size_t piece_bytes) {
  if (uploads_.state(kOnlyUpload) != Uploads::State::kUnknown) {
    return uploads_.Received(kOnlyUpload, piece_bytes);
  }
  const size_t received = request_.body.size();
  if (std::max<uint64_t>(content_length_, received) <= BacklogPart::kShareBytes) return;
  const size_t expected = content_length_ > 0 ? content_length_ : options_.max_body_bytes;
  if (expected > received) uploads_.Add(kOnlyUpload, received, expected - received);
}

void Http1Session::OnMessageComplete() {
  phase_ = Phase::kIdle;
  uploads_.Complete(kOnlyUpload);
  received_bytes_ += request_.body.size();
  // What follows a rejected upgrade may be in the other protocol.
  keep_alive_ = keep_alive_ && !shutdown_ && !MaySwitchProtocols(request_);
}

bool Http1Session::CanParse() const {
  if (closing_) return false;
  if (upload_ != Upload::kNone) return upload_ == Upload::kStreaming && !reading_paused_;
  return exchange_ == nullptr && unsent_.size() < kMaxUnsentToParse;
}

// Up to the end of the bytes or of the request, which is then dispatched; with a streamed body, up
// to the end of the head.
int Http1Session::ParseRequest(std::string_view& bytes) {
  int refused = 0;
  while (refused == 0) {
    switch (parser_.Next(bytes)) {
      case Http1Parser::Event::kNeedMore:
        if (!parser_.in_message()) return 0;
        if (phase_ == Phase::kBody) return CountHead(request_.headers);  // trailers count too
        phase_ = Phase::kHead;
        return CountHead(parser_.head().headers);
      case Http1Parser::Event::kBody:
        refused = OnBody(parser_.body());
        break;
      case Http1Parser::Event::kHead:
        refused = OnHead(parser_.head());
        if (refused != 0 || upload_ == Upload::kNone) break;
        [[fallthrough]];
      case Http1Parser::Event::kEnd:
        OnMessageComplete();
        Dispatch();
        return 0;
      case Http1Parser::Event::kMalformed:
        return 400;
      case Http1Parser::Event::kHeadTooLarge:
        if (options_.on_refused) options_.on_refused(HeadTooLarge(options_.max_header_bytes));
        return 431;
    }
  }
  return refused;
}

// Up to the end of the bytes or of the body, even if the handler pauses meanwhile.
int Http1Session::ParseStreamedBody(std::string_view& bytes) {
  const std::shared_ptr<Http1Exchange> exchange = exchange_;
  while (!closing_) {
    switch (parser_.Next(bytes)) {
      case Http1Parser::Event::kNeedMore:
        return CountHead({});  // for the trailers
      case Http1Parser::Event::kBody:
        received_bytes_ += parser_.body().size();
        exchange->Received(std::string(parser_.body()));
        break;
      case Http1Parser::Event::kEnd:
        upload_ = Upload::kNone;
        reading_paused_ = false;
        exchange->ReceivedBodyEnd();
        return 0;
      case Http1Parser::Event::kHeadTooLarge:
        return 431;
      case Http1Parser::Event::kHead:
      case Http1Parser::Event::kMalformed:
        return 400;
    }
  }
  return 0;
}

void Http1Session::Parse(std::string_view bytes) {
  while (!bytes.empty()) {
    if (websocket_ != nullptr) return ReadWebSocket(bytes);
    if (tunnel_ && exchange_ != nullptr)
      return std::shared_ptr(exchange_)->Received(std::string(bytes));
    if (!CanParse()) {
      if (!closing_) stash_.append(bytes);
      return;
    }
    const int refused = upload_ == Upload::kNone ? ParseRequest(bytes) : ParseStreamedBody(bytes);
    if (refused != 0) return Refuse(refused);
  }
  WatchTime();
}

void Http1Session::ParseStash() {
  if (stash_.empty() || (websocket_ == nullptr && !tunnel_ && !CanParse())) return;
  const std::string bytes = std::exchange(stash_, std::string());
  Parse(bytes);
}

void Http1Session::Dispatch() {
  timer_.reset();
  timed_phase_ = Phase::kIdle;
  const auto exchange =
      std::make_shared<Http1Exchange>(*this, host_.executor(), request_, http_1_0_);
  exchange_ = exchange;
  accept_.reset();
  if (!http_1_0_ && OffersWebSocket(request_)) accept_ = WebSocketAccept(request_.headers);
  exchange->Invoke([&] { handler_.Handle(std::exchange(request_, {}), exchange); });
}

// A request that is not whole yet has a deadline, so that slow senders cannot hold connections for
// ever.
void Http1Session::WatchTime() {
  if (phase_ == timed_phase_) return;
  timed_phase_ = phase_;
  timer_.reset();
  if (phase_ == Phase::kIdle) return;
  const absl::Duration limit =
      phase_ == Phase::kHead ? options_.head_timeout : options_.body_timeout;
  timer_ = host_.executor().After(limit, [this] { Refuse(408); });
}

LargeBodyAnswer Http1Session::AnswerTo(int refused) const {
  if (refused == 413 && options_.answer_large_body) {
    const uint64_t bytes = std::max<uint64_t>(content_length_, request_.body.size());
    if (auto answer = options_.answer_large_body(request_, bytes)) return *std::move(answer);
  }
  return {refused, "text/plain; charset=utf-8", PlainErrorBody(refused)};
}

void Http1Session::Refuse(int status) {
  keep_alive_ = false;
  if (exchange_ != nullptr) {  // its streamed body is at fault
    const bool has_response = exchange_->started();
    ExchangeDone();
    if (has_response) return;  // which stays incomplete
  }
  LargeBodyAnswer answer = AnswerTo(status);
  Headers headers;
  headers.Add("content-type", std::move(answer.content_type));
  if (status == 429) headers.Add("retry-after", "1");
  SendHead(answer.status, headers, Concat("Content-Length: ", answer.text.size(), "\r\n"));
  Queue(std::move(answer.text));
  closing_ = true;
  timer_.reset();
  uploads_.Clear();
  std::exchange(request_, {});  // an assignment would keep the body's buffer
  parser_.Clear();
  phase_ = Phase::kIdle;
  Report();
}

// ---- the session ----

void Http1Session::Receive(std::string_view bytes) {
  if (closing_) return;
  if (stash_.empty()) {
    Parse(bytes);
  } else {
    stash_.append(bytes);
  }
  Report();
}

void Http1Session::ReceiveEnd() {
  end_received_ = true;
  if (exchange_ == nullptr && stash_.empty()) closing_ = true;
  if (exchange_ == nullptr) return;
  timer_ = host_.executor().After(options_.half_closed_wait, [this] {
    if (exchange_ == nullptr) return;
    DropExchange();
    host_.RequestFlush();
  });
}

// A client may end its half and wait for one answer, but an endless one has lost its reader.
void Http1Session::BeforeSending() {
  if (end_received_ && exchange_ != nullptr && exchange_->started()) DropExchange();
  ParseStash();
}

size_t Http1Session::Show(std::span<std::string_view> parts) {
  BeforeSending();
  return unsent_.size() < kWorthShowing ? 0 : unsent_.Look(parts);
}

void Http1Session::Sent(size_t bytes) {
  unsent_.Drop(bytes);
  sent_bytes_ += bytes;
  ParseStash();
  AfterSending();
}

void Http1Session::Produce(std::string& out, size_t limit_bytes) {
  BeforeSending();
  while (out.size() < limit_bytes && !unsent_.empty()) {
    sent_bytes_ += unsent_.Take(out, limit_bytes - out.size());
    ParseStash();
  }
  AfterSending();
}

void Http1Session::AfterSending() {
  if (end_received_ && exchange_ == nullptr && stash_.empty()) closing_ = true;
  if (above_drain_mark_ && unsent_.size() < Room::kDrainBytes) {
    above_drain_mark_ = false;
    if (exchange_ != nullptr) std::shared_ptr(exchange_)->Drained();
  }
  Report();
}

bool Http1Session::WantsRead() const {
  if (reading_paused_ || uploads_.has_waiting()) return false;
  if (websocket_ != nullptr) return !closing_ && unsent_.size() < kMaxUnsentToParse;
  return !closing_ && stash_.size() < kMaxStashBytes && (exchange_ != nullptr || CanParse());
}

bool Http1Session::done() const { return closing_ && exchange_ == nullptr && unsent_.empty(); }

void Http1Session::Shutdown() {
  const bool closes_now = std::exchange(shutdown_, true);
  keep_alive_ = false;
  if (exchange_ != nullptr) exchange_->NotifyShutdown();
  if (exchange_ != nullptr || phase_ != Phase::kIdle || !stash_.empty()) return;
  closing_ = closing_ || closes_now;
  // HTTP/1.1 has no GOAWAY. The next request of a busy client may be in flight, and would fail.
  // Its first byte replaces this timer, and its response says "Connection: close".
  timer_ = host_.executor().After(kNextRequestWait, [this] {
    closing_ = true;
    host_.RequestFlush();
  });
}

void Http1Session::Closed() {
  timer_.reset();
  look_again_.reset();
  uploads_.Clear();
  DropExchange();
  backlog_.End();
}

void Http1Session::Report() {
  backlog_.responses.Report(unsent_.size(), std::exchange(sent_bytes_, 0));
  const size_t body_bytes = phase_ == Phase::kBody ? request_.body.size() : 0;
  const size_t message_bytes = websocket_ != nullptr ? websocket_->buffered_bytes() : 0;
  backlog_.requests.Report(body_bytes + message_bytes + stash_.size(),
                           std::exchange(received_bytes_, 0));
  backlog_.partial_head.Report(phase_ != Phase::kIdle ? head_memory_bytes_ : 0, 0);
  backlog_.heads.Report(exchange_ != nullptr ? head_memory_bytes_ : 0, 0);
}

void Http1Session::LookAgain() {
  if (look_again_ != nullptr) return;
  look_again_ = host_.executor().After(BacklogPart::kLookAgain, [this] {
    look_again_.reset();
    if (exchange_ != nullptr) std::shared_ptr(exchange_)->LookAgain();
  });
}

void Http1Session::DropExchange() {
  closing_ = true;
  unsent_.Clear();
  stash_.clear();
  const std::shared_ptr<Http1Exchange> exchange = std::move(exchange_);
  exchange_ = nullptr;
  if (exchange != nullptr) exchange->Detach();
}

void Http1Session::SendHead(int status, const Headers& headers, std::string_view framing) {
  // The rest of the body may never be read, and must not be taken for a request.
  if (upload_ != Upload::kNone) keep_alive_ = false;
  std::string head = Concat("HTTP/1.1 ", status, " ", ReasonPhrase(status), "\r\n");
  for (const auto& [name, value] : headers.fields()) {
    if (IsSessionHeader(name) || HasNoVisibleText(name)) continue;
    head += Concat(CanonicalName(name), ": ", SafeHeaderValue(value), "\r\n");
  }
  const std::string_view date = HttpDate();
  head += Concat("Date: ", date, "\r\n", framing);
  if (!keep_alive_) {
    head += "Connection: close\r\n";
  } else if (http_1_0_) {
    head += "Connection: keep-alive\r\n";
  }
  head += "\r\n";
  Queue(std::move(head));
}

void Http1Session::Queue(std::string bytes) {
  unsent_.Append(std::move(bytes));
  Queued();
}

void Http1Session::Queue(ByteQueue pieces) {
  unsent_.Move(pieces, pieces.size());
  Queued();
}

void Http1Session::Queued() {
  if (unsent_.size() >= Room::kDrainBytes) above_drain_mark_ = true;
  backlog_.responses.ReportGrowth(unsent_.size());
  host_.RequestFlush();
}

bool Http1Session::BeginWebSocket(const Headers& headers) {
  if (!accept_ || shutdown_) return false;
  keep_alive_ = true;  // what it would say in the head
  SendHead(101, headers,
           Concat("Upgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Accept: ",
                  std::string_view(*accept_), "\r\n"));
  websocket_ = std::make_unique<WebSocketReader>(options_.max_body_bytes);
  return true;
}

bool Http1Session::BeginTunnel(std::string_view protocol, const Headers& headers) {
  if (http_1_0_ || shutdown_) return false;
  keep_alive_ = true;  // keeps "Connection: close" out of the head
  SendHead(101, headers,
           Concat("Upgrade: ", SafeHeaderValue(protocol), "\r\nConnection: Upgrade\r\n"));
  keep_alive_ = false;
  tunnel_ = true;
  return true;
}

void Http1Session::EndWebSocket(uint16_t code) {
  Queue(WebSocketCloseFrame(code));
  keep_alive_ = false;
  ExchangeDone();
}

void Http1Session::ReadWebSocket(std::string_view bytes) {
  // What a message leads to may end it.
  while (exchange_ != nullptr) {
    switch (websocket_->Next(bytes)) {
      case WebSocketReader::Event::kNothing:
        return;
      case WebSocketReader::Event::kMessage:
        received_bytes_ += websocket_->payload().size();
        std::shared_ptr(exchange_)->Received(std::move(websocket_->payload()));
        break;
      case WebSocketReader::Event::kPing:
        Queue(WebSocketFrame(WebSocketOpcode::kPong, websocket_->payload()));
        break;
      case WebSocketReader::Event::kClose:
        EndWebSocket(kWebSocketNormalClosure);
        break;
      case WebSocketReader::Event::kBroken:
        EndWebSocket(websocket_->close_code());
        break;
    }
  }
}

void Http1Session::ExchangeDone() {
  if (!keep_alive_ || upload_ != Upload::kNone) closing_ = true;
  reading_paused_ = false;
  uploads_.Remove(kOnlyUpload);
  const std::shared_ptr<Http1Exchange> exchange = std::move(exchange_);
  exchange_ = nullptr;
  exchange->Detach();
  host_.RequestFlush();
}

}  // namespace pintle::net
