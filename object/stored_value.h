// What a stored object's value shows without being decoded, whether it is JSON or Kubernetes'
// protobuf. It is inline, so that the store can use it without the object model. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "base/byte_codec.h"

namespace pintle::inline object {

// Whether the object is being deleted or evicted. nullopt: the value is encrypted.
inline std::optional<bool> IsTerminatingValue(std::string_view value) {
  constexpr std::string_view kMagic("k8s\0", 4);  // of Kubernetes' protobuf envelope
  constexpr uint32_t kRaw = 2, kMetadata = 1, kDeletionTimestamp = 9;
  if (value.starts_with("k8s:enc:")) return std::nullopt;
  // An eviction adds this condition to the pod before it deletes it.
  if (value.find("DisruptionTarget") != value.npos) return true;
  if (!value.starts_with(kMagic)) return value.find(R"("deletionTimestamp":")") != value.npos;
  const auto bytes_of_field = [](std::string_view message, uint32_t number) {
    base::ByteReader reader(message);
    for (base::WireField field; base::NextField(reader, field);) {
      if (field.number == number) return field.bytes;
    }
    return std::string_view();
  };
  const std::string_view raw = bytes_of_field(value.substr(kMagic.size()), kRaw);
  return !bytes_of_field(bytes_of_field(raw, kMetadata), kDeletionTimestamp).empty();
}

}  // namespace pintle::inline object
