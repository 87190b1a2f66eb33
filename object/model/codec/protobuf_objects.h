// Objects in Kubernetes' protobuf form, from and to JSON, by the schema.
//
// What controllers speak today. An object travels in an envelope that names its kind: "k8s\0", then
// Unknown{1 TypeMeta{1 apiVersion, 2 kind}, 2 the object's own message}. Which field has which
// number stands in the definitions ("pb="). Decoding gives what the same client would have sent as
// JSON; DecodeObject (decode.h) has the last word there as here. Fields without a number are
// passed over. Encoding is the transcoder's (transcoder.h), for whoever has a document, too. Pure
// functions; any thread. Limits: kMaxJsonDepth.
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "object/model/document/json.h"
#include "object/model/schema/schema.h"

namespace pintle::model {

inline constexpr std::string_view kProtobufMagic("k8s\0", 4);

struct UnknownNumber {
  const Definition* owner = nullptr;
  FieldNumber number;
};
// Hears of each field that the schema lacks.
using OnUnknownNumber = std::function<void(const UnknownNumber&)>;

// `expected`: the kind where the envelope names none that the schema knows; may be null. The error
// is a sentence for the client.
absl::StatusOr<Json> DecodeProtobuf(const Schema& schema, const Definition* expected,
                                    std::string_view envelope,
                                    const OnUnknownNumber& on_unknown = nullptr);

// The same as compact text, many times faster. Its members are in the order of the message.
absl::StatusOr<std::string> DecodeProtobufToText(const Schema& schema, std::string_view envelope);

// Of an object with apiVersion and kind, or the text of one; the text is the same afterwards.
// NOT_FOUND: it has no such form (FindProtobufKind).
absl::StatusOr<std::string> EncodeProtobuf(const Schema& schema, const Json& object);
absl::StatusOr<std::string> EncodeProtobuf(const Schema& schema, std::string& json);

// What the transcoder takes for objects of that kind. Null: they have no such form, as Table and
// custom kinds.
const Definition* FindProtobufKind(const Schema& schema, std::string_view api_version,
                                   std::string_view kind);

std::string ProtobufEnvelope(std::string_view api_version, std::string_view kind,
                             std::string_view message);
// In parts, for what is put together piece by piece: head, the message as field 2, end.
std::string ProtobufEnvelopeHead(std::string_view api_version, std::string_view kind);
// contentEncoding and contentType: upstream has them, empty.
inline constexpr std::string_view kProtobufEnvelopeEnd("\x1a\0\x22\0", 4);

}  // namespace pintle::model
