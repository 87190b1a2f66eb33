// The parts of gRPC over HTTP/2 that are pure text and bytes: message prefix, timeout header,
// percent-coded message.
//
// Source: PROTOCOL-HTTP2.md of grpc/grpc; error texts are those of grpc-go, which etcd's clients
// know.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "net/grpc/grpc_compression.h"

namespace pintle::net {

inline constexpr size_t kGrpcPrefixBytes = 5;

// One byte "not compressed", four bytes of length.
inline std::array<char, kGrpcPrefixBytes> GrpcPrefixBytes(size_t message_bytes) {
  return {0, static_cast<char>(message_bytes >> 24), static_cast<char>(message_bytes >> 16),
          static_cast<char>(message_bytes >> 8), static_cast<char>(message_bytes)};
}
inline std::string GrpcPrefix(size_t message_bytes) {
  return {GrpcPrefixBytes(message_bytes).data(), kGrpcPrefixBytes};
}

// Cuts a stream of bytes into messages.
class GrpcDeframer {
 public:
  explicit GrpcDeframer(size_t max_message_bytes) : max_message_bytes_(max_message_bytes) {}

  // What messages that say so are compressed with. Before the first one.
  void set_encoding(GrpcEncoding encoding) { encoding_ = encoding; }

  enum class Result { kNeedMore, kMessage, kError };
  // Takes from the front of `bytes`. kMessage: `message` is whole, call again. kError: see error();
  // the stream is over.
  Result Next(std::string_view& bytes, std::string& message);

  // The message, if `bytes` is exactly one that is valid and not compressed. Changes nothing.
  std::optional<std::string_view> Whole(std::string_view bytes) const;
  const absl::Status& error() const { return error_; }
  bool mid_message() const { return prefix_bytes_ > 0; }
  size_t buffered_bytes() const { return message_.size(); }
  // Of the current message; 0 until its prefix is complete.
  size_t missing_bytes() const {
    return prefix_bytes_ < kGrpcPrefixBytes ? 0 : message_bytes_ - message_.size();
  }

 private:
  bool TakePrefix(std::string_view& bytes);
  Result Inflated(std::string& message);

  size_t max_message_bytes_;
  GrpcEncoding encoding_ = GrpcEncoding::kIdentity;
  char prefix_[kGrpcPrefixBytes];
  size_t prefix_bytes_ = 0;
  size_t message_bytes_ = 0;  // length of the message under way, once the prefix is whole
  std::string message_;
  absl::Status error_;
};

// "100m" and the like: at most eight digits and a unit of H M S m u n.
std::optional<absl::Duration> ParseGrpcTimeout(std::string_view text);
std::string FormatGrpcTimeout(absl::Duration timeout);

// grpc-message: printable ASCII but '%' stays, every other byte is %XX. Decoding keeps malformed
// escapes as they are.
std::string EncodeGrpcMessage(std::string_view message);
std::string DecodeGrpcMessage(std::string_view text);

}  // namespace pintle::net
