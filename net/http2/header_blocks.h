// Header blocks of one HTTP/2 connection: fields to bytes and back. Private to net/.
//
// nghttp2 does the compression (HPACK). A gRPC connection says the same few blocks over and over,
// though: those are remembered, each end's own way, and cost a comparison. A block may be
// remembered for as long as the table that blocks refer to stays as it is, and if it does not
// change the table itself.
//
// Source: RFC 7541.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"

struct nghttp2_hd_deflater;
struct nghttp2_hd_inflater;

namespace pintle::net {

using Http2Field = std::pair<std::string_view, std::string_view>;  // name in lower case, value

// What the reader of a block makes of it. Does not change any more once the block is read.
class Http2Head {
 public:
  virtual ~Http2Head() = default;
  virtual void Add(std::string_view name, std::string_view value) = 0;
  // Approximate memory in use, which can be thousands of times the size of the block.
  virtual size_t memory_bytes() const = 0;
};

class Http2HeaderReader {
 public:
  using MakeHead = absl::FunctionRef<std::shared_ptr<Http2Head>()>;

  Http2HeaderReader();
  ~Http2HeaderReader();
  Http2HeaderReader(const Http2HeaderReader&) = delete;
  Http2HeaderReader& operator=(const Http2HeaderReader&) = delete;

  // A block in one piece. Null: it cannot be read, and nothing that follows can.
  std::shared_ptr<const Http2Head> Read(std::string_view block, MakeHead make);
  // A block in several, in order. False: as above.
  bool ReadPart(std::string_view part, bool last, Http2Head& head);
  size_t cached_bytes() const;

 private:
  struct Known {
    std::string block;
    std::shared_ptr<const Http2Head> head;
  };

  nghttp2_hd_inflater* inflater_ = nullptr;
  std::vector<Known> known_;
  size_t next_ = 0;  // to be replaced
};

class Http2HeaderWriter {
 public:
  Http2HeaderWriter();
  ~Http2HeaderWriter();
  Http2HeaderWriter(const Http2HeaderWriter&) = delete;
  Http2HeaderWriter& operator=(const Http2HeaderWriter&) = delete;

  // Valid until the next call.
  std::string_view Write(std::span<const Http2Field> fields);
  // The other end's SETTINGS_HEADER_TABLE_SIZE.
  void LimitTable(uint32_t bytes);
  void ReleaseLargeBuffers();

 private:
  struct Known {
    std::string fields;
    std::string block;
  };

  std::string_view Deflate(std::span<const Http2Field> fields);

  nghttp2_hd_deflater* deflater_ = nullptr;
  std::string fields_;  // of the block under way, in one piece
  std::string block_;
  std::vector<Known> known_;
  size_t next_ = 0;
};

}  // namespace pintle::net
