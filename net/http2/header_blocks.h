// Header blocks of one HTTP/2 connection: fields to bytes and back. Private to net/.
//
// A gRPC connection repeats a few heads, so both ends cache them. The reader compares a block's
// fields with those of its recent heads while it decodes them, mostly by their table entries, and
// returns the same object again. The writer, which compresses with nghttp2, reuses a block for as
// long as the table stays as it is.
//
// Source: RFC 7541.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "net/http2/hpack_decoder.h"

struct nghttp2_hd_deflater;

namespace pintle::net {

using Http2Field = std::pair<std::string_view, std::string_view>;  // name in lower case, value

// What the reader of a block makes of it. Does not change any more once the block is read.
class Http2Head {
 public:
  virtual ~Http2Head() = default;
  virtual void Add(std::string_view name, std::string_view value) = 0;
  // Approximate memory in use, which can be thousands of times the size of the block.
  virtual size_t memory_bytes() const = 0;
  // The name of a field that differs from request to request, or empty. The head is then reused
  // whatever that field's value, which its user takes from Http2HeaderReader::varied_value.
  virtual std::string_view varying_field() const { return {}; }
  // By the fields so far. One that will not come again would only displace those that do.
  virtual bool may_recur() const { return true; }
};

class Http2HeaderReader {
 public:
  using MakeHead = absl::FunctionRef<std::shared_ptr<Http2Head>()>;

  // A block in one piece. Null: it cannot be read, and nothing that follows can.
  std::shared_ptr<const Http2Head> Read(std::string_view block, MakeHead make);
  // A block in several, in order. False: as above.
  bool ReadPart(std::string_view part, bool last, Http2Head& head);
  // The value of the varying field in the last block, until the next one. Empty: the head has it.
  std::string_view varied_value() const { return varied_value_; }
  size_t cached_bytes() const { return cached_bytes_; }

 private:
  using Field = HpackDecoder::Field;

  // A head, and the fields that it was made of.
  class Known {
   public:
    void Add(const Field& field);
    void Discard() { is_discarded_ = true; }
    bool Matches(size_t index, const Field& field);
    bool Has(size_t index, uint64_t id) const {
      return index < fields_.size() && fields_[index].id == id;
    }
    // False: it is not to be kept.
    bool Finish(std::shared_ptr<const Http2Head> head);
    Field At(size_t index) const;
    size_t size() const { return fields_.size(); }
    size_t memory_bytes() const { return text_.size() + head_->memory_bytes(); }
    const std::shared_ptr<const Http2Head>& head() const { return head_; }
    std::string_view varied_value() const { return {varied_.data(), varied_bytes_}; }

   private:
    struct Place {
      uint64_t id = 0;
      uint16_t offset = 0;  // in text_
      uint16_t name_bytes = 0;
      uint16_t value_bytes = 0;
      bool varies = false;
    };

    bool Vary(std::string_view value);

    std::shared_ptr<const Http2Head> head_;
    std::vector<Place> fields_;
    std::string text_;
    bool is_discarded_ = false;
    std::array<char, 9> varied_{};  // as long as a grpc-timeout can be
    size_t varied_bytes_ = 0;
  };

  bool AllHave(unsigned candidates, size_t index, uint64_t id) const;
  // Makes a head of the first `count` fields of `like`, of `next` unless it is null, and of `rest`.
  std::shared_ptr<const Http2Head> ReadNew(const Known* like, size_t count, const Field* next,
                                           std::string_view rest, MakeHead make);
  void Remember(Known known);

  HpackDecoder decoder_;
  std::string partial_;  // the start of a field, from earlier parts
  std::vector<Known> known_;
  size_t next_ = 0;  // to be replaced
  size_t cached_bytes_ = 0;
  std::string_view varied_value_;
};

class Http2HeaderWriter {
 public:
  Http2HeaderWriter();
  ~Http2HeaderWriter();
  Http2HeaderWriter(const Http2HeaderWriter&) = delete;
  Http2HeaderWriter& operator=(const Http2HeaderWriter&) = delete;

  // Valid until the next call.
  std::string_view Write(std::span<const Http2Field> fields);
  // The same for a static constant, which is recognized by its address.
  std::string_view WriteConstant(std::span<const Http2Field> fields);
  // The other end's SETTINGS_HEADER_TABLE_SIZE.
  void LimitTable(uint32_t bytes);
  void ReleaseLargeBuffers();

 private:
  struct Known {
    std::string fields;
    std::string block;
    const Http2Field* constant = nullptr;
  };

  std::string_view WriteSteady(std::span<const Http2Field> fields);
  std::string_view Deflate(std::span<const Http2Field> fields);

  nghttp2_hd_deflater* deflater_ = nullptr;
  std::string fields_;  // of the block under way, in one piece
  std::string block_;
  std::vector<Known> known_;
  size_t next_ = 0;
};

}  // namespace pintle::net
