#include "server/replica/peers/peer_frame.h"

#include <cstring>

#include "base/byte_codec.h"
#include "base/crc32c.h"

namespace pintle::server::replica {
namespace {

using base::ByteReader;

void PutAt(std::string& out, size_t at, uint32_t value) {
  std::memcpy(out.data() + at, &value, sizeof value);
}

}  // namespace

size_t BeginFrame(std::string& out, FrameKind kind) {
  const size_t at = out.size();
  out.append(kFrameHeadBytes, '\0');
  out.push_back(static_cast<char>(kind));
  return at;
}

void FinishFrame(std::string& out, size_t begun_at) {
  const auto covered = std::string_view(out).substr(begun_at + kFrameHeadBytes);
  const uint32_t crc = base::Crc32c(covered);
  PutAt(out, begun_at, static_cast<uint32_t>(covered.size()));
  PutAt(out, begun_at + 4, crc);
}

std::string MakeFrame(FrameKind kind, std::string_view body) {
  std::string out;
  out.reserve(kFrameHeadBytes + 1 + body.size());
  const size_t at = BeginFrame(out, kind);
  out.append(body);
  FinishFrame(out, at);
  return out;
}

FrameCheck TakeFrame(std::string_view bytes, size_t limit, Frame& frame) {
  frame.size = 0;
  if (bytes.size() < kFrameHeadBytes) return FrameCheck::kIncomplete;
  ByteReader reader(bytes);
  uint32_t length = 0;
  uint32_t crc = 0;
  reader.TakeFixed32(length);
  reader.TakeFixed32(crc);
  if (length > limit) return FrameCheck::kTooLarge;
  if (length == 0) return FrameCheck::kDamaged;
  frame.size = kFrameHeadBytes + length;
  std::string_view covered;
  if (!reader.TakeBytes(length, covered)) return FrameCheck::kIncomplete;
  if (base::Crc32c(covered) != crc) return FrameCheck::kDamaged;
  frame.kind = static_cast<FrameKind>(covered[0]);
  frame.body = covered.substr(1);
  return FrameCheck::kWhole;
}

}  // namespace pintle::server::replica
