// Http1Parser: splits the bytes of an HTTP/1.1 connection into messages (RFC 9112), for both ends.
// Private to net/.
//
// In a request, it rejects whatever a proxy could frame differently: two lengths, a length beside a
// transfer coding, and a chunk whose lines do not end with CRLF. It takes the responses that Go's
// client takes, and leaves them only the one field that has framed them. Like Go's parser, it
// accepts a bare LF and folded values in any head. Trailers are dropped. Why this is not a library:
// docs/decisions/0002-dependencies.md.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "net/http/http.h"

namespace pintle::net {

struct Http1Head {
  std::string method;  // of a request
  std::string target;
  int status = 0;   // of a response
  int version = 0;  // 11 for HTTP/1.1
  Headers headers;
  uint64_t content_length = 0;  // 0 if there is none
  bool chunked = false;
  bool keep_alive = false;
};

class Http1Parser {
 public:
  enum class Kind { kRequests, kResponses };
  // A message is kHead, any number of kBody, and kEnd. The two errors are final.
  enum class Event { kNeedMore, kHead, kBody, kEnd, kMalformed, kHeadTooLarge };

  Http1Parser(Kind kind, size_t max_head_bytes) : kind_(kind), max_head_bytes_(max_head_bytes) {}

  // Removes from `bytes` what leads to the next event. Call it until kNeedMore, even without bytes.
  Event Next(std::string_view& bytes);

  // After kHead. The caller may move from it.
  Http1Head& head() { return head_; }
  // After kHead: the response has no body, whatever its headers say.
  void SkipBody();
  // After kBody: a part of the bytes that were passed in.
  std::string_view body() const { return body_; }

  bool in_message() const { return state_ != State::kStartLine || !partial_line_.empty(); }
  bool body_ends_at_close() const { return state_ == State::kUntilClose; }
  // What counts against the limit so far: the message's head and trailers.
  size_t head_bytes() const { return head_bytes_ + partial_line_.size(); }
  // Frees what an unfinished message holds.
  void Clear();

 private:
  enum class State {
    kStartLine,
    kFields,
    kSizedBody,
    kUntilClose,
    kChunkSize,
    kChunk,
    kChunkEnd,
    kTrailers
  };

  Event NextLine(std::string_view& bytes);
  Event NextBody(std::string_view& bytes);
  // These return kNeedMore if the line leads to no event.
  Event ReadLine(std::string_view line);
  Event ReadField(std::string_view line);
  bool ReadRequestLine(std::string_view line);
  bool ReadStatusLine(std::string_view line);
  bool ReadChunkSize(std::string_view line);
  bool ChooseFraming();
  void DropRedundantFraming();
  bool in_chunk_line() const { return state_ == State::kChunkSize || state_ == State::kChunkEnd; }

  const Kind kind_;
  const size_t max_head_bytes_;
  State state_ = State::kStartLine;
  Http1Head head_;
  std::string partial_line_;
  std::string name_;  // of the last field, which the next line may continue
  std::string value_;
  size_t head_bytes_ = 0;
  uint64_t remaining_bytes_ = 0;  // of the body or the chunk
  std::string_view body_;
};

}  // namespace pintle::net
