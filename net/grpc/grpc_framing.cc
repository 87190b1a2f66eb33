#include "net/grpc/grpc_framing.h"

#include <algorithm>
#include <cstring>

#include "base/percent.h"
#include "net/io/concat.h"

namespace pintle::net {

bool GrpcDeframer::TakePrefix(std::string_view& bytes) {
  const size_t count = std::min(bytes.size(), kGrpcPrefixBytes - prefix_bytes_);
  std::memcpy(prefix_ + prefix_bytes_, bytes.data(), count);
  prefix_bytes_ += count;
  bytes.remove_prefix(count);
  if (prefix_bytes_ < kGrpcPrefixBytes) return false;
  message_bytes_ = 0;
  for (size_t i = 1; i < kGrpcPrefixBytes; ++i) {
    message_bytes_ = message_bytes_ << 8 | static_cast<unsigned char>(prefix_[i]);
  }
  if (prefix_[0] == 1 && encoding_ == GrpcEncoding::kIdentity) {
    error_ = absl::InternalError("grpc: compressed flag set with identity or empty encoding");
  } else if (prefix_[0] != 0 && prefix_[0] != 1) {
    error_ = absl::InternalError(
        Concat("grpc: received unexpected payload format ", static_cast<int>(prefix_[0])));
  } else if (message_bytes_ > max_message_bytes_) {
    error_ = absl::ResourceExhaustedError(Concat("grpc: received message larger than max (",
                                                 message_bytes_, " vs. ", max_message_bytes_, ")"));
  }
  return true;
}

GrpcDeframer::Result GrpcDeframer::Next(std::string_view& bytes, std::string& message) {
  if (!error_.ok()) return Result::kError;
  if (prefix_bytes_ < kGrpcPrefixBytes) {
    if (!TakePrefix(bytes)) return Result::kNeedMore;
    if (!error_.ok()) return Result::kError;
  }
  const size_t count = std::min(bytes.size(), message_bytes_ - message_.size());
  message_.append(bytes.substr(0, count));
  bytes.remove_prefix(count);
  if (message_.size() < message_bytes_) return Result::kNeedMore;
  message = std::move(message_);
  message_.clear();
  prefix_bytes_ = 0;
  return prefix_[0] == 0 ? Result::kMessage : Inflated(message);
}

std::optional<std::string_view> GrpcDeframer::Whole(std::string_view bytes) const {
  if (mid_message() || bytes.size() < kGrpcPrefixBytes) return std::nullopt;
  const size_t size = bytes.size() - kGrpcPrefixBytes;
  if (size > max_message_bytes_ ||
      std::memcmp(bytes.data(), GrpcPrefixBytes(size).data(), kGrpcPrefixBytes) != 0) {
    return std::nullopt;
  }
  return bytes.substr(kGrpcPrefixBytes);
}

GrpcDeframer::Result GrpcDeframer::Inflated(std::string& message) {
  absl::StatusOr<std::string> inflated = Inflate(encoding_, message, max_message_bytes_);
  error_ = inflated.status();
  if (!inflated.ok()) return Result::kError;
  message = *std::move(inflated);
  return Result::kMessage;
}

std::optional<absl::Duration> ParseGrpcTimeout(std::string_view text) {
  if (text.size() < 2 || text.size() > 9) return std::nullopt;
  int64_t amount = 0;
  for (const char c : text.substr(0, text.size() - 1)) {
    if (c < '0' || c > '9') return std::nullopt;
    amount = amount * 10 + (c - '0');
  }
  switch (text.back()) {
    case 'H':
      return absl::Hours(amount);
    case 'M':
      return absl::Minutes(amount);
    case 'S':
      return absl::Seconds(amount);
    case 'm':
      return absl::Milliseconds(amount);
    case 'u':
      return absl::Microseconds(amount);
    case 'n':
      return absl::Nanoseconds(amount);
    default:
      return std::nullopt;
  }
}

std::string FormatGrpcTimeout(absl::Duration timeout) {
  constexpr int64_t kMaxAmount = 99999999;  // eight digits
  const int64_t microseconds = std::max<int64_t>(absl::ToInt64Microseconds(timeout), 1);
  if (microseconds <= kMaxAmount) return Concat(microseconds, "u");
  const int64_t milliseconds = absl::ToInt64Milliseconds(timeout);
  if (milliseconds <= kMaxAmount) return Concat(milliseconds, "m");
  return Concat(std::min(absl::ToInt64Seconds(timeout), kMaxAmount), "S");
}

std::string EncodeGrpcMessage(std::string_view message) {
  std::string out;
  out.reserve(message.size());
  for (const char c : message) {
    if (c >= 0x20 && c <= 0x7e && c != '%') {
      out.push_back(c);
    } else {
      out += base::PercentEncode({&c, 1});
    }
  }
  return out;
}

std::string DecodeGrpcMessage(std::string_view text) {
  std::string out;
  out.reserve(text.size());
  std::string byte;
  for (size_t i = 0; i < text.size(); ++i) {
    if (text[i] == '%' && base::PercentDecode(text.substr(i, 3), /*plus_is_space=*/false, byte)) {
      out += byte;
      i += 2;
    } else {
      out.push_back(text[i]);
    }
  }
  return out;
}

}  // namespace pintle::net
