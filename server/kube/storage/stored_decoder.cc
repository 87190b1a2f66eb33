#include "server/kube/storage/stored_decoder.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "base/byte_codec.h"
#include "base/status_macros.h"
#include "object/model/codec/decode.h"
#include "object/model/codec/protobuf_objects.h"
#include "object/model/document/path.h"
#include "object/model/kinds/resource.h"
#include "object/text.h"
#include "server/kube/storage/stored_versions.h"
#include "server/kube/storage/unknown_fields.h"

namespace pintle::server::kube {
namespace {

std::string_view BytesOfField(std::string_view message, uint32_t number) {
  base::ByteReader reader(message);
  for (base::WireField field; base::NextField(reader, field);) {
    if (field.number == number) return field.bytes;
  }
  return {};
}

std::string_view TypeOfEnvelope(std::string_view envelope) {
  return BytesOfField(envelope.substr(kProtobufMagic.size()), 1);
}
std::string_view MessageOfEnvelope(std::string_view envelope) {
  return BytesOfField(envelope.substr(kProtobufMagic.size()), 2);
}

std::string_view GroupOf(std::string_view api_version) {
  const size_t slash = api_version.find('/');
  return slash == std::string_view::npos ? "" : api_version.substr(0, slash);
}

std::string_view TextOf(const Json& object, std::string_view name) {
  const Json& value = At(object, {name});
  return value.is_string() ? value.get_ref<const std::string&>() : std::string_view();
}

// The resource in the version that Pintle stores. Null: the kind is not built in.
const Resource* StoredRowOf(std::string_view api_version, std::string_view kind) {
  static const auto& rows = *[] {
    auto* by_kind = new absl::flat_hash_map<std::string_view, const Resource*>;
    for (const Resource& row : AllResources()) {
      if (row.stored_api_version.empty()) by_kind->emplace(row.kind, &row);
    }
    return by_kind;
  }();
  const auto found = rows.find(kind);
  if (found == rows.end()) return nullptr;
  return found->second->group == GroupOf(api_version) ? found->second : nullptr;
}

std::string_view VersionOf(std::string_view api_version) {
  return api_version.substr(api_version.find('/') + 1);
}

absl::Status UnknownVersion(std::string_view api_version, std::string_view kind) {
  return absl::UnimplementedError(
      StrCat("no kind ", Quoted(kind), " is registered for version ", Quoted(api_version)));
}

absl::Status ToStoredVersion(const Resource& row, Json& object) {
  const std::string api_version(TextOf(object, "apiVersion"));
  if (const Resource* served = FindResourceByKind(row.group, VersionOf(api_version), row.kind)) {
    if (served->to_stored != nullptr) served->to_stored(object);
  } else if (const StoredVersion* old = FindStoredVersion(api_version, row.kind)) {
    if (old->upgrade != nullptr) old->upgrade(object);
  } else {
    return UnknownVersion(api_version, row.kind);
  }
  object["apiVersion"] = row.group_version();
  return absl::OkStatus();
}

void SetReadDefaults(const Resource& row, Json& object) {
  row.set_defaults(object);
  if (row.default_on_read != nullptr) row.default_on_read(object);
}

absl::StatusOr<DecodedValue> DecodeEnvelope(std::string_view envelope) {
  const std::string_view type = TypeOfEnvelope(envelope);
  const std::string_view api_version = BytesOfField(type, 1), kind = BytesOfField(type, 2);
  const Resource* row = StoredRowOf(api_version, kind);
  const StoredVersion* old = row == nullptr ? nullptr : FindStoredVersion(api_version, kind);
  if (old == nullptr && BuiltInSchema().FindByKind(api_version, kind) == nullptr)
    return UnknownVersion(api_version, kind);
  const Schema& schema =
      old != nullptr && old->has_own_message ? StoredVersionSchema() : BuiltInSchema();
  DecodedValue value;
  const auto note = [&value](const UnknownNumber& field) {
    if (!value.lost_field.empty() || IsRemovedField(field)) return;
    value.lost_field = StrCat("number ", field.number.path[field.number.depth() - 1], " of ",
                              field.owner->short_name);
  };
  PINTLE_ASSIGN_OR_RETURN(
      value.object, DecodeProtobuf(schema, old == nullptr ? nullptr : schema.Find(row->definition),
                                   envelope, note));
  if (row == nullptr) return value;
  PINTLE_RETURN_IF_ERROR(ToStoredVersion(*row, value.object));
  SetReadDefaults(*row, value.object);
  return value;
}

absl::StatusOr<Json> ParseStoredJson(std::string_view stored, Parsing parsing) {
  if (parsing == Parsing::kLazy) {
    if (std::optional<Json> frozen = ParseFrozen(stored, kMaxJsonDepth)) return *std::move(frozen);
  }
  return ParseJsonBody(stored, nullptr);
}

// Anything can be put through the etcd port. An object with a field of the wrong type is served as
// it is, since defaults assume the right ones.
void NormalizeForeignJson(const Resource& row, Json& object) {
  const Definition& definition = *BuiltInSchema().Find(row.definition);
  Json decoded = object;
  if (!DecodeObject(definition, decoded, nullptr).ok()) return;
  if (FindUnknownField(definition, object).empty()) object = std::move(decoded);
  SetReadDefaults(row, object);
}

// The fields of `message` whose numbers are among `numbers`, or with `wanted` false, the others.
std::string FieldsOf(std::string_view message, std::initializer_list<uint32_t> numbers,
                     bool wanted) {
  std::string kept;
  base::ByteReader reader(message);
  size_t start = 0;
  for (base::WireField field; base::NextField(reader, field);) {
    const size_t end = message.size() - reader.rest().size();
    if ((std::ranges::count(numbers, field.number) > 0) == wanted)
      kept += message.substr(start, end - start);
    start = end;
  }
  return kept;
}

}  // namespace

absl::StatusOr<DecodedValue> DecodeValue(std::string_view stored, Parsing parsing) {
  if (stored.starts_with(kProtobufMagic)) return DecodeEnvelope(stored);
  PINTLE_ASSIGN_OR_RETURN(Json object, ParseStoredJson(stored, parsing));
  if (!object.is_object()) return absl::InvalidArgumentError("not an object");
  const std::string_view api_version = TextOf(object, "apiVersion");
  const Resource* row =
      api_version.empty() ? nullptr : StoredRowOf(api_version, TextOf(object, "kind"));
  if (row != nullptr && (!IsOwnValue(stored) || VersionOf(api_version) != row->version)) {
    PINTLE_RETURN_IF_ERROR(ToStoredVersion(*row, object));
    NormalizeForeignJson(*row, object);
  }
  return DecodedValue{std::move(object)};
}

Json ParseStored(std::string_view stored, Parsing parsing) {
  absl::StatusOr<DecodedValue> value = DecodeValue(stored, parsing);
  return value.ok() ? std::move(value->object) : Json();
}

std::optional<std::string> WithDeletionFields(std::string_view envelope, const Json& object) {
  const std::initializer_list<uint32_t> deletion_fields = {7, 9, 10, 14};  // of ObjectMeta
  const absl::StatusOr<std::string> encoded = EncodeProtobuf(BuiltInSchema(), object);
  if (!encoded.ok()) return std::nullopt;
  const std::string_view old = MessageOfEnvelope(envelope);
  std::string message;
  base::AppendBytesField(
      message, 1,
      FieldsOf(BytesOfField(old, 1), deletion_fields, false) +
          FieldsOf(BytesOfField(MessageOfEnvelope(*encoded), 1), deletion_fields, true));
  message += FieldsOf(old, {1}, false);
  const std::string_view type = TypeOfEnvelope(envelope);
  return ProtobufEnvelope(BytesOfField(type, 1), BytesOfField(type, 2), message);
}

}  // namespace pintle::server::kube
