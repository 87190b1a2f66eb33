// JsonTranscoder: converts one protobuf message to JSON as its bytes arrive, cut anywhere. It holds
// a few bytes of it, whatever the size of the message or of a value.
//
// The text equals BytesToJson's for what a watch's events consist of: messages, bytes, enums, bools
// and 64-bit integers, encoded in the order of their field numbers.
#pragma once

#include <google/protobuf/descriptor.h>

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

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

}  // namespace pintle::server::etcd
