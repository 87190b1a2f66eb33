#include "net/http/inflate.h"

#include <zlib.h>

#include <array>
#include <limits>

#include "absl/cleanup/cleanup.h"
#include "base/check.h"
#include "base/status_macros.h"

namespace pintle::net {

absl::Status InflateInPieces(Compression compression, std::string_view compressed,
                             absl::FunctionRef<absl::Status(std::string_view piece)> keep) {
  constexpr int kGzipHead = 16;
  PINTLE_CHECK(compressed.size() <= std::numeric_limits<uInt>::max(), "the input has no limit");
  const bool is_gzip = compression == Compression::kGzip;
  z_stream stream{};
  if (inflateInit2(&stream, is_gzip ? MAX_WBITS + kGzipHead : MAX_WBITS) != Z_OK)
    return absl::ResourceExhaustedError("out of memory");
  const absl::Cleanup end = [&stream] { inflateEnd(&stream); };
  stream.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(compressed.data()));
  stream.avail_in = static_cast<uInt>(compressed.size());
  std::array<char, size_t{16} << 10> piece;  // NOLINT(*-member-init): written before it is read
  int result = Z_OK;
  while (result == Z_OK) {
    stream.next_out = reinterpret_cast<Bytef*>(piece.data());
    stream.avail_out = piece.size();
    result = inflate(&stream, Z_NO_FLUSH);
    PINTLE_RETURN_IF_ERROR(keep({piece.data(), piece.size() - stream.avail_out}));
    // A gzip file is a series of members.
    if (result == Z_STREAM_END && is_gzip && stream.avail_in > 0) result = inflateReset(&stream);
  }
  if (result == Z_STREAM_END) return absl::OkStatus();
  return absl::DataLossError(stream.msg == nullptr ? "EOF" : stream.msg);
}

}  // namespace pintle::net
