// JsonTranscoder: converts one protobuf message to JSON as its bytes arrive, cut anywhere. It holds
// a few bytes of it, whatever the size of the message or of a bytes field.
//
// The mapping is Protobuf's, as grpc-gateway uses it: field names as in the proto files, 64-bit
// numbers as strings, bytes in base64, enums by name, zero values left out; no white space. It
// knows the types that etcd's responses have, and expects the elements of a list to be adjacent.
// Protobuf's own converter takes several times as long, and needs the whole message.
#pragma once

#include <google/protobuf/descriptor.h>

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"

namespace pintle::server::etcd {

class JsonTranscoder {
 public:
  explicit JsonTranscoder(const google::protobuf::Descriptor& type) : open_{{.type = &type}} {}

  // Appends to `json`. False: the message is malformed, or has a field of another type.
  bool Add(std::string_view bytes, bool is_last, std::string& json);

 private:
  using Field = google::protobuf::FieldDescriptor;
  // A message or a bytes field that has begun.
  struct Value {
    const google::protobuf::Descriptor* type = nullptr;  // null: bytes
    uint64_t end = UINT64_MAX;                           // as offset_
    const Field* last_field = nullptr;
  };

  // Both return the number of bytes taken; 0: more are needed.
  size_t TakeBytes(std::string_view bytes, std::string& json) const;
  size_t TakeField(std::string_view bytes, std::string& json);
  void AppendName(const Field& field, std::string& json);
  void CloseValue(std::string& json);

  std::vector<Value> open_;  // outermost first
  uint64_t offset_ = 0;      // of rest_ in the message
  std::string rest_;
  bool failed_ = false;
};

// A whole message. Errors: INTERNAL, when the bytes are no message of that type.
absl::StatusOr<std::string> BytesToJson(const google::protobuf::Descriptor& type,
                                        std::string_view bytes);

}  // namespace pintle::server::etcd
