#include "server/kube/response/event_frame.h"

#include <utility>

#include "base/byte_codec.h"
#include "object/model/codec/protobuf_objects.h"
#include "object/text.h"

namespace pintle::server::kube {
namespace {

// WatchEvent{1: type, 2: RawExtension{1: raw}} up to the raw bytes.
void AppendEventHead(std::string_view type, size_t envelope_bytes, std::string& out) {
  const size_t raw_bytes = 1 + base::VarintSize(envelope_bytes) + envelope_bytes;
  const size_t bytes = 2 + type.size() + 1 + base::VarintSize(raw_bytes) + raw_bytes;
  for (const int shift : {24, 16, 8, 0}) out += static_cast<char>(bytes >> shift);
  base::AppendMessageField(out, 1, type);
  base::AppendVarint(out, 2 << 3 | 2);
  base::AppendVarint(out, raw_bytes);
  base::AppendVarint(out, 1 << 3 | 2);
  base::AppendVarint(out, envelope_bytes);
}

}  // namespace

std::string EventFrame(Encoding encoding, std::string_view type, std::string object) {
  if (encoding != Encoding::kProtobuf)
    return StrCat("{\"type\":\"", type, "\",\"object\":", object, "}\n");
  const absl::StatusOr<std::string> envelope = EncodeProtobuf(BuiltInSchema(), object);
  std::string frame;
  if (!envelope.ok()) return frame;
  AppendEventHead(type, envelope->size(), frame);
  frame += *envelope;
  return frame;
}

void AppendProtobufEventStart(std::string_view type, std::string_view head, size_t message_bytes,
                              std::string& out) {
  const size_t field_bytes = 1 + base::VarintSize(message_bytes) + message_bytes;
  AppendEventHead(type, head.size() + field_bytes + kProtobufEnvelopeEnd.size(), out);
  out += head;
  base::AppendVarint(out, 2 << 3 | 2);
  base::AppendVarint(out, message_bytes);
}

}  // namespace pintle::server::kube
