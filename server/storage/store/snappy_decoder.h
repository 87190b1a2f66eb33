// SnappyDecoder: decompresses a block only as far as it is read (Snappy's format_description.txt).
//
// Kubernetes objects compress to about a thousand elements of a few bytes each. Debian's
// library takes twice as long for those, and decodes only whole blocks.
// One thread at a time; any bytes are safe.
#pragma once

#include <cstddef>
#include <memory>
#include <string_view>

namespace pintle::server::storage {

class SnappyDecoder {
 public:
  // `compressed` must stay valid until the next Start. False: it is malformed.
  [[nodiscard]] bool Start(std::string_view compressed);
  // Continues until the output has at least `bytes`, or is complete. False: it is malformed.
  [[nodiscard]] bool DecodeUpTo(size_t bytes);
  // It grows in place.
  std::string_view output() const { return {buffer_.get(), produced_}; }

 private:
  void DecodeShortElements(size_t bytes);
  bool DecodeElement();

  std::string_view input_;  // the rest
  std::unique_ptr<char[]> buffer_;
  size_t capacity_ = 0;
  size_t size_ = 0;  // of the complete output
  size_t produced_ = 0;
};

}  // namespace pintle::server::storage
