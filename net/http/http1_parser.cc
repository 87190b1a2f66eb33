#include "net/http/http1_parser.h"

#include <algorithm>
#include <charconv>
#include <system_error>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "net/http/http_text.h"

namespace pintle::net {
namespace {

constexpr size_t kFieldOverheadBytes = 32;   // as HTTP/2 counts a field
constexpr size_t kMaxChunkLineBytes = 4096;  // as in Go

bool IsBlank(char c) { return c == ' ' || c == '\t'; }

bool IsControl(char c) { return (static_cast<uint8_t>(c) < ' ' && c != '\t') || c == 0x7f; }

bool IsHttpToken(std::string_view text, bool allows_spaces = false) {
  return !text.empty() && std::ranges::all_of(text, [allows_spaces](char c) {
    return absl::ascii_isalnum(static_cast<unsigned char>(c)) ||
           std::string_view("-!#$%&'*+.^_`|~").find(c) != std::string_view::npos ||
           (allows_spaces && c == ' ');
  });
}

std::string_view WithoutBlanks(std::string_view text) {
  while (!text.empty() && IsBlank(text.front())) text.remove_prefix(1);
  while (!text.empty() && IsBlank(text.back())) text.remove_suffix(1);
  return text;
}

// Digits only: no sign, prefix or blank.
bool ParseDigits(std::string_view text, int base, uint64_t& number) {
  const char* const end = text.data() + text.size();
  const auto [stop, error] = std::from_chars(text.data(), end, number, base);
  return error == std::errc() && stop == end;
}

bool ParseHttpVersion(std::string_view text, int& version) {
  const auto is_digit = [text](size_t at) { return text[at] >= '0' && text[at] <= '9'; };
  if (text.size() != 8 || !text.starts_with("HTTP/")) return false;
  version = 10 * (text[5] - '0') + (text[7] - '0');
  return is_digit(5) && text[6] == '.' && is_digit(7);
}

}  // namespace

Http1Parser::Event Http1Parser::Next(std::string_view& bytes) {
  while (true) {
    if (state_ == State::kSizedBody && remaining_bytes_ == 0) {
      Clear();
      return Event::kEnd;
    }
    if (bytes.empty()) return Event::kNeedMore;
    if (state_ == State::kSizedBody || state_ == State::kChunk || state_ == State::kUntilClose)
      return NextBody(bytes);
    if (const Event event = NextLine(bytes); event != Event::kNeedMore) return event;
  }
}

void Http1Parser::SkipBody() {
  state_ = State::kSizedBody;
  remaining_bytes_ = 0;
}

void Http1Parser::Clear() {
  state_ = State::kStartLine;
  head_bytes_ = 0;
  std::exchange(head_, {});  // an assignment would keep the strings' buffers
  for (std::string* buffer : {&partial_line_, &name_, &value_}) std::string().swap(*buffer);
}

Http1Parser::Event Http1Parser::NextBody(std::string_view& bytes) {
  body_ = bytes;
  if (state_ != State::kUntilClose) {
    body_ = bytes.substr(0, std::min<uint64_t>(remaining_bytes_, bytes.size()));
    remaining_bytes_ -= body_.size();
    if (state_ == State::kChunk && remaining_bytes_ == 0) state_ = State::kChunkEnd;
  }
  bytes.remove_prefix(body_.size());
  return Event::kBody;
}

Http1Parser::Event Http1Parser::NextLine(std::string_view& bytes) {
  if (!in_message()) {  // some clients send a line end after a body
    bytes.remove_prefix(std::min(bytes.find_first_not_of("\r\n"), bytes.size()));
    if (bytes.empty()) return Event::kNeedMore;
  }
  const size_t end = std::min(bytes.find('\n'), bytes.size());
  const bool is_complete = end < bytes.size();
  std::string_view line = bytes.substr(0, end);
  bytes.remove_prefix(is_complete ? end + 1 : end);

  // Each piece is checked as it arrives, so that a TLS handshake on a plain port fails at once.
  const bool had_return = partial_line_.ends_with('\r');
  const bool has_return = line.empty() ? had_return : line.back() == '\r';
  const std::string_view text = line.substr(0, line.size() - (line.ends_with('\r') ? 1 : 0));
  if ((had_return && !line.empty()) || std::ranges::any_of(text, IsControl))
    return Event::kMalformed;
  const bool needs_return =
      in_chunk_line() || (state_ == State::kTrailers && kind_ == Kind::kRequests);
  if (is_complete && !has_return && needs_return) return Event::kMalformed;
  if (in_chunk_line()) {
    if (partial_line_.size() + line.size() > kMaxChunkLineBytes) return Event::kMalformed;
  } else if (head_bytes() + text.size() - (had_return ? 1 : 0) > max_head_bytes_) {
    return Event::kHeadTooLarge;
  }

  if (!is_complete || !partial_line_.empty()) line = partial_line_.append(line);
  if (!is_complete) return Event::kNeedMore;
  if (has_return) line.remove_suffix(1);
  const Event event = ReadLine(line);
  if (!partial_line_.empty()) std::string().swap(partial_line_);
  return head_bytes_ > max_head_bytes_ ? Event::kHeadTooLarge : event;
}

Http1Parser::Event Http1Parser::ReadLine(std::string_view line) {
  bool is_valid = false;
  switch (state_) {
    case State::kStartLine:
      is_valid = kind_ == Kind::kRequests ? ReadRequestLine(line) : ReadStatusLine(line);
      head_bytes_ += line.size();
      state_ = State::kFields;
      break;
    case State::kChunkSize:
      is_valid = ReadChunkSize(line);
      break;
    case State::kChunkEnd:
      is_valid = line.empty();
      state_ = State::kChunkSize;
      break;
    default:
      return ReadField(line);
  }
  return is_valid ? Event::kNeedMore : Event::kMalformed;
}

bool Http1Parser::ReadRequestLine(std::string_view line) {
  const size_t first = line.find(' '), last = line.rfind(' ');
  if (first == last) return false;
  head_.method = line.substr(0, first);
  head_.target = WithoutBlanks(line.substr(first, last - first));
  return IsHttpToken(head_.method) && !head_.target.empty() &&
         std::ranges::none_of(head_.target, IsBlank) &&
         ParseHttpVersion(line.substr(last + 1), head_.version);
}

// "HTTP/1.1 200 OK". The reason and the space before it may be missing.
bool Http1Parser::ReadStatusLine(std::string_view line) {
  const size_t space = std::min(line.find(' '), line.size());
  const std::string_view rest = WithoutBlanks(line.substr(space));
  const std::string_view code = rest.substr(0, rest.find(' '));
  uint64_t status = 0;
  if (code.size() != 3 || !ParseDigits(code, 10, status) || status < 100) return false;
  head_.status = static_cast<int>(status);
  return ParseHttpVersion(line.substr(0, space), head_.version);
}

Http1Parser::Event Http1Parser::ReadField(std::string_view line) {
  if (!line.empty() && IsBlank(line.front())) {
    if (name_.empty()) return Event::kMalformed;
    head_bytes_ += line.size();
    const std::string_view more = WithoutBlanks(line);
    value_.append(value_.empty() || more.empty() ? "" : " ").append(more);
    return Event::kNeedMore;
  }
  // Go takes a response's field whose name has a space, but never finds it or passes it on.
  if (kind_ == Kind::kResponses && name_.find(' ') != std::string::npos) name_.clear();
  if (!name_.empty() && state_ == State::kFields)
    head_.headers.Add(std::exchange(name_, {}), std::exchange(value_, {}));
  if (line.empty() && state_ == State::kTrailers) {
    SkipBody();
    return Event::kNeedMore;
  }
  if (line.empty()) return ChooseFraming() ? Event::kHead : Event::kMalformed;

  const size_t colon = line.find(':');
  if (colon == std::string_view::npos ||
      !IsHttpToken(line.substr(0, colon), /*allows_spaces=*/kind_ == Kind::kResponses))
    return Event::kMalformed;
  name_ = line.substr(0, colon);
  absl::AsciiStrToLower(&name_);
  value_ = WithoutBlanks(line.substr(colon + 1));
  head_bytes_ += line.size() + kFieldOverheadBytes;
  return Event::kNeedMore;
}

bool Http1Parser::ChooseFraming() {
  int lengths = 0, codings = 0;
  bool closes = false, keeps = head_.version >= 11;
  for (const auto& [name, value] : head_.headers.fields()) {
    if (name == "content-length") {
      if (++lengths > 1 && value != head_.headers.Get(name)) return false;
      if (!ParseDigits(value, 10, head_.content_length)) return false;
    } else if (name == "transfer-encoding") {
      ++codings;
      if (head_.version < 11) continue;
      if (codings > 1 || !absl::EqualsIgnoreCase(value, "chunked")) return false;
      head_.chunked = true;
    } else if (name == "connection") {
      closes = closes || HasToken(value, "close");
      keeps = keeps || HasToken(value, "keep-alive");
    }
  }
  head_.keep_alive = keeps && !closes;
  if (lengths + codings > 1 || (codings > 0 && !head_.chunked)) {
    if (kind_ == Kind::kRequests) return false;
    DropRedundantFraming();
  }
  remaining_bytes_ = head_.content_length;
  if (head_.chunked) {
    state_ = State::kChunkSize;
  } else {
    state_ = lengths > 0 || kind_ == Kind::kRequests ? State::kSizedBody : State::kUntilClose;
  }
  return true;
}

// Chunks win over a length, except in HTTP/1.0, which has none.
void Http1Parser::DropRedundantFraming() {
  // The sender may have meant the other framing, so what follows is not taken for a response.
  if (head_.headers.Has("transfer-encoding")) head_.keep_alive = false;
  if (head_.chunked) head_.content_length = 0;
  bool wants_length = !head_.chunked;
  const Headers received = std::exchange(head_.headers, {});
  for (const auto& [name, value] : received.fields()) {
    if (name == "transfer-encoding" && !head_.chunked) continue;
    if (name == "content-length" && !std::exchange(wants_length, false)) continue;
    head_.headers.Add(name, value);
  }
}

bool Http1Parser::ReadChunkSize(std::string_view line) {
  std::string_view size = line.substr(0, line.find(';'));  // extensions mean nothing to us
  while (!size.empty() && IsBlank(size.back())) size.remove_suffix(1);
  if (!ParseDigits(size, 16, remaining_bytes_)) return false;
  state_ = remaining_bytes_ > 0 ? State::kChunk : State::kTrailers;
  return true;
}

}  // namespace pintle::net
