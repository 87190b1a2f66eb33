// Parses etcd's RangeRequest, PutRequest, DeleteRangeRequest and TxnRequest messages without
// copying keys or values: the result points into `bytes`, and `request` starts as a default value.
//
// The log holds these messages as clients sent them, and older members read them with Protobuf. So
// this accepts exactly what Protobuf accepts, with the same meaning (tests/fuzz/request_parser.cc).
// An unknown enum number becomes 0xff, and an operation without a request a null nested
// transaction; validate.h rejects both. False: the message is malformed.
#pragma once

#include <string_view>

#include "kv/command.h"

namespace pintle::kv {

[[nodiscard]] bool ParseRequest(std::string_view bytes, RangeRequest& request);
[[nodiscard]] bool ParseRequest(std::string_view bytes, PutRequest& request);
[[nodiscard]] bool ParseRequest(std::string_view bytes, DeleteRangeRequest& request);
[[nodiscard]] bool ParseRequest(std::string_view bytes, TxnRequest& request);

}  // namespace pintle::kv
