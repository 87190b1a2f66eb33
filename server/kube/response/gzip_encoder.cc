#include "server/kube/response/gzip_encoder.h"

#include <isa-l/crc.h>
#include <isa-l/igzip_lib.h>

#include <array>
#include <memory>
#include <stdexcept>
#include <utility>

namespace pintle::server::kube {
namespace {

// Deflate; no name, time or operating system.
constexpr std::string_view kGzipHeader("\x1f\x8b\x08\0\0\0\0\0\0\xff", 10);

struct DeflateState {
  isal_zstream stream;
  std::array<uint8_t, ISAL_DEF_LVL1_DEFAULT> level_buffer;
};

}  // namespace

std::string GzipEncoder::Compress(std::string_view piece, bool is_last) {
  if (piece.size() > INT32_MAX) throw std::length_error("too much to compress at once");
  // What does not compress is stored, with five bytes for each 64 KiB.
  const size_t capacity = piece.size() + piece.size() / 1024 + 1024;
  const auto output = std::make_unique_for_overwrite<char[]>(capacity);
  const auto state = std::make_unique_for_overwrite<DeflateState>();
  isal_zstream& stream = state->stream;
  isal_deflate_stateless_init(&stream);
  stream.level = 1;
  stream.level_buf = state->level_buffer.data();
  stream.level_buf_size = ISAL_DEF_LVL1_DEFAULT;
  stream.flush = is_last ? NO_FLUSH : FULL_FLUSH;  // which ends on a byte, so that more can follow
  stream.end_of_stream = is_last ? 1 : 0;
  stream.next_in = reinterpret_cast<uint8_t*>(const_cast<char*>(piece.data()));
  stream.avail_in = static_cast<uint32_t>(piece.size());
  stream.next_out = reinterpret_cast<uint8_t*>(output.get());
  stream.avail_out = static_cast<uint32_t>(capacity);
  crc_ = crc32_gzip_refl(crc_, stream.next_in, piece.size());
  size_ += stream.avail_in;
  if (isal_deflate_stateless(&stream) != COMP_OK) throw std::runtime_error("gzip has failed");

  std::string compressed;
  compressed.reserve(kGzipHeader.size() + stream.total_out + sizeof crc_ + sizeof size_);
  if (!std::exchange(has_header_, true)) compressed += kGzipHeader;
  compressed.append(output.get(), stream.total_out);
  if (!is_last) return compressed;
  for (const uint32_t word : {crc_, size_}) {
    for (const int shift : {0, 8, 16, 24}) compressed += static_cast<char>(word >> shift);
  }
  return compressed;
}

}  // namespace pintle::server::kube
