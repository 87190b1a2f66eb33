#include "server/kube/response/event_frame.h"

#include <utility>

#include "base/byte_codec.h"
#include "object/text.h"
#include "server/kube/openapi/protobuf_objects.h"

namespace pintle::server::kube {

std::string EventFrame(Encoding encoding, std::string_view type, std::string object) {
  if (encoding != Encoding::kProtobuf)
    return StrCat("{\"type\":\"", type, "\",\"object\":", object, "}\n");
  const absl::StatusOr<std::string> envelope = EncodeProtobuf(BuiltInSchema(), object);
  return envelope.ok() ? ProtobufEventFrame(type, *envelope) : std::string();
}

std::string ProtobufEventFrame(std::string_view type, std::string_view envelope) {
  // WatchEvent{1: type, 2: RawExtension{1: raw}}
  const size_t raw_bytes = 1 + base::VarintSize(envelope.size()) + envelope.size();
  const size_t bytes = 2 + type.size() + 1 + base::VarintSize(raw_bytes) + raw_bytes;
  std::string frame;
  frame.reserve(4 + bytes);
  for (const int shift : {24, 16, 8, 0}) frame += static_cast<char>(bytes >> shift);
  base::AppendMessageField(frame, 1, type);
  base::AppendVarint(frame, 2 << 3 | 2);
  base::AppendVarint(frame, raw_bytes);
  base::AppendMessageField(frame, 1, envelope);
  return frame;
}

}  // namespace pintle::server::kube
