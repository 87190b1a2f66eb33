// The frames of HTTP/2 as bytes. Private to net/.
//
// Source: RFC 9113 §4.1 (a frame's head), §6 (types and flags), §7 (error codes).
#pragma once

#include <endian.h>

#include <cstddef>
#include <cstdint>
#include <cstring>
#include <string>
#include <string_view>

namespace pintle::net {

inline constexpr std::string_view kHttp2Preface = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";

// What either end takes without being asked for more. We ask for no more, and send no more.
inline constexpr size_t kHttp2FrameBytes = 16 << 10;

enum class Http2FrameType : uint8_t {
  kData = 0,
  kHeaders = 1,
  kPriority = 2,
  kRstStream = 3,
  kSettings = 4,
  kPushPromise = 5,
  kPing = 6,
  kGoaway = 7,
  kWindowUpdate = 8,
  kContinuation = 9,
};

enum class Http2Error : uint32_t {
  kNoError = 0,
  kProtocolError = 1,
  kInternalError = 2,
  kFlowControlError = 3,
  kSettingsTimeout = 4,
  kStreamClosed = 5,
  kFrameSizeError = 6,
  kRefusedStream = 7,
  kCancel = 8,
  kCompressionError = 9,
  kConnectError = 10,
  kEnhanceYourCalm = 11,
  kInadequateSecurity = 12,
  kHttp11Required = 13,
};

// "REFUSED_STREAM"; "unknown" for what the RFC does not name.
std::string_view Http2ErrorName(Http2Error error);

enum class Http2Setting : uint16_t {
  kHeaderTableSize = 1,
  kEnablePush = 2,
  kMaxConcurrentStreams = 3,
  kInitialWindowSize = 4,
  kMaxFrameSize = 5,
  kMaxHeaderListSize = 6,
  kNoRfc7540Priorities = 9,
};

// Big-endian. `bytes`: at least four; the value's highest bit is left to the caller.
inline uint32_t ParseHttp2Number(std::string_view bytes) {
  uint32_t number = 0;
  std::memcpy(&number, bytes.data(), sizeof number);
  return be32toh(number);
}

struct Http2FrameHead {
  static constexpr size_t kBytes = 9;
  // Flags.
  static constexpr uint8_t kEndStream = 0x1;
  static constexpr uint8_t kAck = 0x1;  // of SETTINGS and PING
  static constexpr uint8_t kEndHeaders = 0x4;
  static constexpr uint8_t kPadded = 0x8;
  static constexpr uint8_t kPriority = 0x20;

  size_t length = 0;  // of what follows
  Http2FrameType type = Http2FrameType::kData;
  uint8_t flags = 0;
  uint32_t stream = 0;

  bool Has(uint8_t flag) const { return (flags & flag) != 0; }

  // `bytes`: at least kBytes.
  static Http2FrameHead Parse(std::string_view bytes) {
    return {.length = ParseHttp2Number(bytes) >> 8,
            .type = static_cast<Http2FrameType>(bytes[3]),
            .flags = static_cast<uint8_t>(bytes[4]),
            .stream = ParseHttp2Number({bytes.data() + 5, 4}) & 0x7fffffff};
  }
  // Returns the end of what it has written.
  char* WriteTo(char* out) const {
    const uint32_t front = htobe32(static_cast<uint32_t>(length << 8 | static_cast<uint8_t>(type)));
    const uint32_t id = htobe32(stream);
    std::memcpy(out, &front, sizeof front);
    out[4] = static_cast<char>(flags);
    std::memcpy(out + 5, &id, sizeof id);
    return out + kBytes;
  }
  void AppendTo(std::string& out) const {
    char bytes[kBytes];
    WriteTo(bytes);
    out.append(bytes, kBytes);
  }
};

void AppendHttp2Number(std::string& out, uint32_t value);

}  // namespace pintle::net
