// Parses a generated message from a view, which protobuf 3.21 cannot do by itself. Any thread.
#pragma once

#include <google/protobuf/message_lite.h>

#include <climits>
#include <string_view>

namespace pintle::proto {

// False: `bytes` are not such a message. Unknown fields are no error.
inline bool Parse(std::string_view bytes, google::protobuf::MessageLite& message) {
  return bytes.size() <= INT_MAX &&
         message.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()));
}

}  // namespace pintle::proto
