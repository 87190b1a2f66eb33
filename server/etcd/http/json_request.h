// Reads a request of the JSON gateway. It takes what one of etcd 3.4 to 3.7 takes with a clear
// meaning, and rejects what etcd would replace with a value of its own choice.
//
//   field names   as in the proto file, or in lowerCamelCase; unknown fields are ignored
//   null          the field is absent; not allowed in a list
//   integers      a JSON number, bare or quoted, whose exact value is an integer in range
//   enums         the exact name, or the bare number, of a known value
//   bytes         base64 of either alphabet, with or without padding and line breaks; or a list
//                 of numbers
//   repetitions   a field may be repeated only with the same text, and a oneof has one member
//
// Pure. Limits: kMaxDepth (gateway_json.h); the size is the HTTP body's.
#pragma once

#include <string>
#include <string_view>

#include "absl/status/statusor.h"

namespace google::protobuf {
class Descriptor;
}

namespace pintle::server::etcd {

// `json` is one value, as NextJson returns it. Errors: INVALID_ARGUMENT, which names the field.
absl::StatusOr<std::string> JsonToBytes(const google::protobuf::Descriptor& type,
                                        std::string_view json);

}  // namespace pintle::server::etcd
