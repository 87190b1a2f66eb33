#include "kv/record/parts.h"

#include "base/byte_codec.h"
#include "base/hash64.h"

namespace pintle::kv {
namespace {

constexpr size_t kFrontBytes = 5;
constexpr size_t kChecksumBytes = 8;

}  // namespace

uint64_t AppendPart(std::string& out, char kind, std::string_view body, uint64_t before) {
  const size_t begin = out.size();
  out.push_back(kind);
  base::AppendFixed32(out, static_cast<uint32_t>(body.size()));
  out.append(body);
  const uint64_t checksum = base::Hash64(std::string_view(out).substr(begin), before);
  base::AppendFixed64(out, checksum);
  return checksum;
}

absl::StatusOr<std::optional<Part>> FirstPart(std::string_view bytes, size_t longest,
                                              uint64_t before) {
  if (bytes.size() < kFrontBytes) return std::nullopt;
  uint32_t length = 0;
  base::ByteReader(bytes.substr(1)).TakeFixed32(length);
  if (length > longest) return absl::DataLossError("invalid section length");
  const size_t size = kFrontBytes + length;
  if (bytes.size() < size + kChecksumBytes) return std::nullopt;
  Part part{.kind = bytes[0], .body = bytes.substr(kFrontBytes, length)};
  part.size = size + kChecksumBytes;
  base::ByteReader(bytes.substr(size)).TakeFixed64(part.checksum);
  if (part.checksum != base::Hash64(bytes.substr(0, size), before)) {
    return absl::DataLossError("checksum mismatch");
  }
  return part;
}

}  // namespace pintle::kv
