#include "net/grpc/grpc_compression.h"

#include "net/http/inflate.h"
#include "net/io/concat.h"

namespace pintle::net {

absl::StatusOr<GrpcEncoding> GrpcEncodingOf(std::string_view name) {
  if (name.empty() || name == "identity") return GrpcEncoding::kIdentity;
  if (name == "gzip") return GrpcEncoding::kGzip;
  if (name == "deflate") return GrpcEncoding::kDeflate;
  return absl::UnimplementedError(
      Concat("grpc: Decompressor is not installed for grpc-encoding \"", name, "\""));
}

absl::StatusOr<std::string> Inflate(GrpcEncoding encoding, std::string_view message,
                                    size_t most_bytes) {
  std::string out;
  const auto keep = [&](std::string_view piece) {
    if (out.size() + piece.size() > most_bytes) {
      return absl::ResourceExhaustedError(
          Concat("grpc: message after decompression larger than max (", most_bytes + 1, " vs. ",
                 most_bytes, ")"));
    }
    out.append(piece);
    return absl::OkStatus();
  };
  const absl::Status status = InflateInPieces(
      encoding == GrpcEncoding::kGzip ? Compression::kGzip : Compression::kZlib, message, keep);
  if (status.ok()) return out;
  if (!absl::IsDataLoss(status)) return status;
  return absl::InternalError(
      Concat("grpc: failed to decompress the received message: ", std::string(status.message())));
}

}  // namespace pintle::net
