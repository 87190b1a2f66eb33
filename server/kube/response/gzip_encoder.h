// GzipEncoder: one gzip stream (RFC 1952), made piece by piece with ISA-L.
//
// Each piece is compressed on its own, so a response that waits for a slow client holds no
// compressor. Pieces should therefore be large. Thread: any one at a time. Limit: 2 GiB a piece.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace pintle::server::kube {

class GzipEncoder {
 public:
  // The stream's next bytes. `piece` may be empty.
  std::string Compress(std::string_view piece, bool is_last);

 private:
  bool has_header_ = false;
  uint32_t crc_ = 0;
  uint32_t size_ = 0;  // modulo 2^32, as the trailer has it
};

}  // namespace pintle::server::kube
