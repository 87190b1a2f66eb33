// Requests that clients have compressed.
#include "net/grpc/grpc_compression.h"

#include <gtest/gtest.h>
#include <zlib.h>

#include "absl/strings/escaping.h"
#include "net/grpc/grpc_framing.h"
#include "tests/unit/net/test_support.h"

namespace pintle::net {
namespace {

// 100 letters 'a', as Python's gzip and zlib write them.
constexpr const char* kGzip = "1f8b08000000000002034b4ca43d0000647a70af64000000";
constexpr const char* kZlib = "789c4b4ca43d00007a4725e5";

std::string Compressed(std::string_view bytes) {
  return "\1" + Fixed32(static_cast<uint32_t>(bytes.size())) + std::string(bytes);
}

TEST(GrpcEncodingOf, KnowsWhatClientsOffer) {
  EXPECT_EQ(GrpcEncodingOf("").value(), GrpcEncoding::kIdentity);
  EXPECT_EQ(GrpcEncodingOf("identity").value(), GrpcEncoding::kIdentity);
  EXPECT_EQ(GrpcEncodingOf("gzip").value(), GrpcEncoding::kGzip);
  EXPECT_EQ(GrpcEncodingOf("deflate").value(), GrpcEncoding::kDeflate);
  EXPECT_EQ(
      GrpcEncodingOf("snappy").status(),
      absl::UnimplementedError("grpc: Decompressor is not installed for grpc-encoding \"snappy\""));
}

TEST(Inflate, GivesBackWhatWasCompressedUpToTheLimit) {
  const std::string letters(100, 'a');
  const std::string gzip = absl::HexStringToBytes(kGzip);
  EXPECT_EQ(Inflate(GrpcEncoding::kGzip, gzip, 100).value(), letters);
  EXPECT_EQ(Inflate(GrpcEncoding::kDeflate, absl::HexStringToBytes(kZlib), 100).value(), letters);
  EXPECT_EQ(Inflate(GrpcEncoding::kGzip, gzip, 99).status().code(),
            absl::StatusCode::kResourceExhausted);
}

TEST(Inflate, AFewBytesCannotBecomeAGreatMany) {
  const std::string zeros(50'000'000, '\0');
  uLongf size = compressBound(zeros.size());
  std::string bomb(size, '\0');
  ASSERT_EQ(compress(reinterpret_cast<Bytef*>(bomb.data()), &size,
                     reinterpret_cast<const Bytef*>(zeros.data()), zeros.size()),
            Z_OK);
  bomb.resize(size);
  EXPECT_EQ(Inflate(GrpcEncoding::kDeflate, bomb, 1'000'000).status(),
            absl::ResourceExhaustedError(
                "grpc: message after decompression larger than max (1000001 vs. 1000000)"));
}

TEST(Inflate, RefusesWhatIsCutOffOrNotCompressed) {
  const std::string gzip = absl::HexStringToBytes(kGzip);
  for (const std::string& broken : {std::string(), gzip.substr(0, 15), std::string(100, 'a')}) {
    EXPECT_EQ(Inflate(GrpcEncoding::kGzip, broken, 1000).status().code(),
              absl::StatusCode::kInternal);
  }
}

TEST(GrpcDeframer, InflatesOnlyMessagesThatSaySo) {
  GrpcDeframer deframer(1000);
  deframer.set_encoding(GrpcEncoding::kGzip);
  const std::string both = GrpcMessage("plain") + Compressed(absl::HexStringToBytes(kGzip)) +
                           Compressed("not compressed at all");
  std::string_view bytes = both;
  std::string message;
  ASSERT_EQ(deframer.Next(bytes, message), GrpcDeframer::Result::kMessage);
  EXPECT_EQ(message, "plain");
  ASSERT_EQ(deframer.Next(bytes, message), GrpcDeframer::Result::kMessage);
  EXPECT_EQ(message, std::string(100, 'a'));
  EXPECT_EQ(deframer.Next(bytes, message), GrpcDeframer::Result::kError);
  EXPECT_EQ(deframer.error().code(), absl::StatusCode::kInternal);
}

}  // namespace
}  // namespace pintle::net
