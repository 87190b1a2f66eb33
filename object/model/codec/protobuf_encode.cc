// From JSON to protobuf: the envelope. What is in it is the transcoder's.
#include <algorithm>

#include "base/byte_codec.h"
#include "object/model/codec/protobuf_objects.h"
#include "object/model/codec/transcoder.h"
#include "object/model/document/json.h"
#include "object/model/document/json_scan.h"
#include "object/model/document/json_write.h"

namespace pintle::model {

const Definition* FindProtobufKind(const Schema& schema, std::string_view api_version,
                                   std::string_view kind) {
  // These are every kind's. Any will do: all have their metadata in the same field, and all lists
  // their items.
  const bool partial = kind == "PartialObjectMetadata" || kind == "PartialObjectMetadataList";
  const Definition* const found =
      partial ? schema.FindByKind("v1", kind.ends_with("List") ? "NamespaceList" : "Namespace")
              : schema.FindByKind(api_version, kind);
  return found == nullptr || found->message == nullptr ? nullptr : found;
}

std::string ProtobufEnvelopeHead(std::string_view api_version, std::string_view kind) {
  std::string type;
  base::AppendMessageField(type, 1, api_version);
  base::AppendMessageField(type, 2, kind);
  std::string out(kProtobufMagic);
  base::AppendMessageField(out, 1, type);
  return out;
}

std::string ProtobufEnvelope(std::string_view api_version, std::string_view kind,
                             std::string_view message) {
  std::string out = ProtobufEnvelopeHead(api_version, kind);
  out.reserve(out.size() + 1 + base::VarintSize(message.size()) + message.size() +
              kProtobufEnvelopeEnd.size());
  base::AppendMessageField(out, 2, message);
  out += kProtobufEnvelopeEnd;
  return out;
}

absl::StatusOr<std::string> EncodeProtobuf(const Schema& schema, std::string& json) {
  const auto text_of = [&](std::string_view name) {
    const std::string_view quoted = FindJsonMember(PaddedJson(json), name);
    return std::string(
        quoted.substr(std::min<size_t>(1, quoted.size()), std::max<size_t>(2, quoted.size()) - 2));
  };
  const std::string kind = text_of("kind");
  const std::string api_version = text_of("apiVersion");
  const Definition* const definition = FindProtobufKind(schema, api_version, kind);
  if (definition == nullptr) return absl::NotFoundError(kind + " cannot be encoded as protobuf");
  Transcoder transcoder;
  const std::optional<std::string_view> message = transcoder.Message(*definition, json);
  if (!message)
    return absl::InvalidArgumentError(kind + " cannot be read, or is nested too deeply");
  return ProtobufEnvelope(api_version, kind, *message);
}

absl::StatusOr<std::string> EncodeProtobuf(const Schema& schema, const Json& object) {
  std::string text = Dump(object);
  return EncodeProtobuf(schema, text);
}

}  // namespace pintle::model
