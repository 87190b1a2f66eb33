#include "net/grpc/grpc_compression.h"

#include <zlib.h>

#include <algorithm>
#include <utility>

#include "net/io/concat.h"

namespace pintle::net {
namespace {

// Ends what inflateInit2 began.
struct InflateStream : z_stream {
  explicit InflateStream(GrpcEncoding encoding) : z_stream{} {
    constexpr int kGzipHead = 16;
    const int format = encoding == GrpcEncoding::kGzip ? MAX_WBITS + kGzipHead : MAX_WBITS;
    begun = inflateInit2(this, format) == Z_OK;
  }
  ~InflateStream() {
    if (begun) inflateEnd(this);
  }
  InflateStream(const InflateStream&) = delete;
  InflateStream& operator=(const InflateStream&) = delete;

  bool begun = false;
};

absl::Status Broken(const char* why) {
  return absl::InternalError(
      Concat("grpc: failed to decompress the received message: ", why == nullptr ? "EOF" : why));
}

}  // namespace

absl::StatusOr<GrpcEncoding> GrpcEncodingOf(std::string_view name) {
  if (name.empty() || name == "identity") return GrpcEncoding::kIdentity;
  if (name == "gzip") return GrpcEncoding::kGzip;
  if (name == "deflate") return GrpcEncoding::kDeflate;
  return absl::UnimplementedError(
      Concat("grpc: Decompressor is not installed for grpc-encoding \"", name, "\""));
}

absl::StatusOr<std::string> Inflate(GrpcEncoding encoding, std::string_view message,
                                    size_t most_bytes) {
  constexpr size_t kFirstBytes = 4096;
  InflateStream stream(encoding);
  if (!stream.begun) return Broken("out of memory");
  stream.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(message.data()));
  stream.avail_in = static_cast<uInt>(message.size());
  std::string out;
  int result = Z_OK;
  while (result == Z_OK) {
    // One byte more than allowed tells what is too long from what just fits.
    const size_t have = out.size();
    out.resize(std::min(std::max(2 * have, kFirstBytes), most_bytes + 1));
    stream.next_out = reinterpret_cast<Bytef*>(out.data() + have);
    stream.avail_out = static_cast<uInt>(out.size() - have);
    result = inflate(&stream, Z_NO_FLUSH);
    out.erase(out.size() - stream.avail_out);
    if (out.size() > most_bytes) {
      return absl::ResourceExhaustedError(
          Concat("grpc: message after decompression larger than max (", out.size(), " vs. ",
                 most_bytes, ")"));
    }
  }
  if (result != Z_STREAM_END) return Broken(stream.msg);
  return out;
}

}  // namespace pintle::net
