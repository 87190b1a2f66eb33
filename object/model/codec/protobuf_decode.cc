// From protobuf to JSON.
#include <bit>
#include <bitset>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/time/time.h"
#include "base/byte_codec.h"
#include "base/status_macros.h"
#include "object/model/codec/decode.h"
#include "object/model/codec/protobuf_objects.h"
#include "object/model/document/json.h"
#include "object/model/document/json_compact.h"
#include "object/model/document/json_write.h"
#include "object/times.h"

namespace pintle::model {
namespace {

using base::ByteReader;
using base::NextField;
using base::WireField;

constexpr uint32_t kBytesType = 2;

absl::Status Broken(std::string_view what) {
  return absl::InvalidArgumentError("proto: " + std::string(what));
}

// Reads one message into an object; the fields of messages that JSON does not show (Go embeds
// them) come into the same one.
class MessageReader {
 public:
  MessageReader(const Schema& schema, const OnUnknownNumber& on_unknown)
      : schema_(schema), on_unknown_(on_unknown) {}

  absl::Status Read(const Definition& definition, std::string_view message,
                    const FieldNumber& place, int depth, Json& object) {
    if (depth > kMaxJsonDepth) return Broken("exceeded max depth");
    ByteReader reader(message);
    for (WireField wire; NextField(reader, wire);) {
      if (wire.number == 0 || place.depth() == place.path.size()) continue;
      const FieldNumber here = place.Then(wire.number);
      const Field* field = definition.FindNumber(here);
      if (field == nullptr && on_unknown_ != nullptr) on_unknown_({&definition, here});
      if (field == nullptr) continue;
      if (field->number != here) {
        if (wire.wire_type != kBytesType) return Broken("wrong wireType");
        PINTLE_RETURN_IF_ERROR(Read(definition, wire.bytes, here, depth + 1, object));
        continue;
      }
      PINTLE_RETURN_IF_ERROR(Take(*field, wire, depth, object));
    }
    return reader.ok() ? absl::OkStatus() : Broken("unexpected EOF");
  }

  // Of a definition that is `either`; the flag of one that may be both says nothing beside a
  // schema.
  static Json OnlyField(Json fields) {
    for (const char* name : {"object", "array", "boolean"}) {
      if (const auto found = fields.find(name); found != fields.end()) return std::move(*found);
    }
    return nullptr;
  }

  struct Envelope {
    const Definition* definition;
    std::string_view message;
    Json type;  // its kind and apiVersion
  };

  absl::StatusOr<Json> ReadEnvelope(const Definition* expected, std::string_view bytes, int depth) {
    PINTLE_ASSIGN_OR_RETURN(Envelope envelope, OpenEnvelope(expected, bytes));
    PINTLE_RETURN_IF_ERROR(Read(*envelope.definition, envelope.message, {}, depth, envelope.type));
    return std::move(envelope.type);
  }

  absl::StatusOr<Envelope> OpenEnvelope(const Definition* expected,
                                        std::string_view envelope) const {
    if (!envelope.starts_with(kProtobufMagic)) {
      return absl::InvalidArgumentError(
          "provided data does not appear to be a protobuf message, expected prefix [107 56 115 0]");
    }
    std::string_view raw;
    std::string api_version;
    std::string kind;
    ByteReader reader(envelope.substr(kProtobufMagic.size()));
    for (WireField wire; NextField(reader, wire);) {
      if (wire.number == 2) raw = wire.bytes;
      if (wire.number != 1) continue;
      ByteReader type(wire.bytes);
      for (WireField word; NextField(type, word);) {
        if (word.number == 1) api_version = word.bytes;
        if (word.number == 2) kind = word.bytes;
      }
    }
    if (!reader.ok()) return Broken("unexpected EOF");
    const Definition* named = schema_.FindByKind(api_version, kind);
    if (named != nullptr) expected = named;
    if (expected == nullptr) {
      return absl::InvalidArgumentError("no kind \"" + kind + "\" is registered for version \"" +
                                        api_version + "\"");
    }
    Json object = Json::object();
    if (!kind.empty()) object["kind"] = kind;
    if (!api_version.empty()) object["apiVersion"] = api_version;
    return Envelope{expected, raw, std::move(object)};
  }

 private:
  friend class MessageTextWriter;

  absl::Status Take(const Field& field, const WireField& wire, int depth, Json& object) {
    if (field.shape == FieldShape::kMap) return TakeEntry(field, wire, depth, object[field.name]);
    const bool packed = field.shape == FieldShape::kList && wire.wire_type == kBytesType &&
                        (field.kind == FieldKind::kInteger || field.kind == FieldKind::kBoolean);
    if (packed) return TakePacked(field, wire.bytes, object[field.name]);
    Json value;
    PINTLE_RETURN_IF_ERROR(Value(field, wire, depth, value));
    if (field.shape == FieldShape::kList) {
      object[field.name].push_back(std::move(value));
    } else if (!value.is_null() && !CountsAsAbsent(field, value)) {
      object[field.name] = std::move(value);
    }
    return absl::OkStatus();
  }

  absl::Status TakeEntry(const Field& field, const WireField& wire, int depth, Json& map) {
    if (wire.wire_type != kBytesType) return Broken("wrong wireType");
    if (map.is_null()) map = Json::object();
    std::string key;
    Json value;
    ByteReader reader(wire.bytes);
    for (WireField part; NextField(reader, part);) {
      if (part.number == 1) key = part.bytes;
      if (part.number == 2) PINTLE_RETURN_IF_ERROR(Value(field, part, depth, value));
    }
    if (!reader.ok()) return Broken("unexpected EOF");
    if (value.is_null())
      PINTLE_RETURN_IF_ERROR(Value(field, {.wire_type = kBytesType}, depth, value));
    map[key] = std::move(value);
    return absl::OkStatus();
  }

  absl::Status TakePacked(const Field& field, std::string_view bytes, Json& list) {
    ByteReader reader(bytes);
    while (!reader.empty()) {
      WireField each;
      if (!reader.TakeVarint(each.integer)) return Broken("unexpected EOF");
      Json value;
      PINTLE_RETURN_IF_ERROR(Value(field, each, 0, value));
      list.push_back(std::move(value));
    }
    return absl::OkStatus();
  }

  // Null: as if it were not there.
  absl::Status Value(const Field& field, const WireField& wire, int depth, Json& value) {
    const bool is_number = field.kind == FieldKind::kInteger || field.kind == FieldKind::kBoolean ||
                           field.kind == FieldKind::kNumber;
    if (is_number == (wire.wire_type == kBytesType)) {
      return Broken("wrong wireType = " + std::to_string(wire.wire_type) + " for field " +
                    field.name);
    }
    switch (field.kind) {
      case FieldKind::kString:
        value = std::string(wire.bytes);
        return absl::OkStatus();
      case FieldKind::kInteger:
        if (field.bits == 32) {
          value = static_cast<int32_t>(wire.integer);
        } else {
          value = static_cast<int64_t>(wire.integer);
        }
        return absl::OkStatus();
      case FieldKind::kBoolean:
        value = wire.integer != 0;
        return absl::OkStatus();
      case FieldKind::kNumber:
        value = std::bit_cast<double>(wire.integer);
        return absl::OkStatus();
      case FieldKind::kObject:
        value = Json::object();
        PINTLE_RETURN_IF_ERROR(Read(*field.definition, wire.bytes, {}, depth + 1, value));
        if (field.definition->either) value = OnlyField(std::move(value));
        return absl::OkStatus();
      case FieldKind::kBytes:
        value = absl::Base64Escape({wire.bytes.data(), wire.bytes.size()});
        return absl::OkStatus();
      case FieldKind::kRaw:
        return Raw(wire.bytes, depth, value);
      case FieldKind::kStrings:
        return Strings(wire.bytes, value);
      case FieldKind::kQuantity:
      case FieldKind::kIntOrString:
      case FieldKind::kTime:
      case FieldKind::kMicroTime:
        return Special(field.kind, wire.bytes, value);
    }
    return absl::OkStatus();
  }

  // Messages that are one value in JSON.
  static absl::Status Special(FieldKind kind, std::string_view bytes, Json& value) {
    uint64_t integers[4] = {};
    std::string texts[4];
    ByteReader reader(bytes);
    for (WireField part; NextField(reader, part);) {
      if (part.number > 3) continue;
      integers[part.number] = part.integer;
      texts[part.number] = part.bytes;
    }
    if (!reader.ok()) return Broken("unexpected EOF");
    if (kind == FieldKind::kQuantity) {
      value = texts[1].empty() ? "0" : texts[1];
    } else if (kind == FieldKind::kIntOrString) {
      constexpr uint64_t kText = 1;
      value = integers[1] == kText ? Json(texts[3]) : Json(static_cast<int32_t>(integers[2]));
    } else if (integers[1] != 0 || integers[2] != 0) {
      const absl::Time time = absl::FromUnixSeconds(static_cast<int64_t>(integers[1])) +
                              absl::Nanoseconds(static_cast<int64_t>(integers[2]));
      value = kind == FieldKind::kTime ? Rfc3339Seconds(time) : Rfc3339Micros(time);
    }
    return absl::OkStatus();
  }

  static absl::Status Strings(std::string_view message, Json& value) {
    value = Json::array();
    ByteReader reader(message);
    for (WireField part; NextField(reader, part);) {
      if (part.number == 1) value.push_back(std::string(part.bytes));
    }
    return reader.ok() ? absl::OkStatus() : Broken("unexpected EOF");
  }

  // RawExtension and FieldsV1 have one field: JSON's text, or an envelope.
  absl::Status Raw(std::string_view message, int depth, Json& value) {
    ByteReader reader(message);
    for (WireField part; NextField(reader, part);) {
      if (part.number != 1 || part.bytes.empty()) continue;
      if (part.bytes.starts_with(kProtobufMagic)) {
        PINTLE_ASSIGN_OR_RETURN(value, ReadEnvelope(nullptr, part.bytes, depth + 1));
      } else if (std::optional<Json> frozen = ParseFrozen(part.bytes, kMaxJsonDepth)) {
        value = *std::move(frozen);  // managedFields mostly come back as they were sent
      } else {
        PINTLE_ASSIGN_OR_RETURN(value, ParseJsonBody(part.bytes, nullptr));
      }
    }
    return reader.ok() ? absl::OkStatus() : Broken("unexpected EOF");
  }

  const Schema& schema_;
  const OnUnknownNumber& on_unknown_;
};

// Writes what MessageReader would read, and leaves it the values that are rare or need converting.
// Its functions return false for a message that is broken or that no usual encoder writes, such as
// one that returns to a field.
class MessageTextWriter {
 public:
  MessageTextWriter(MessageReader& reader, std::string& out) : reader_(reader), out_(out) {}

  // After an opening brace, or after other members.
  bool Members(const Definition& definition, std::string_view message, int depth) {
    Object object{definition};
    if (!Fields(object, message, {}, depth)) return false;
    EndField(object);
    out_ += '}';
    return true;
  }

 private:
  struct Object {
    const Definition& definition;
    const Field* open = nullptr;  // the list or map whose entries are being written
    std::bitset<128> seen{};
  };

  bool Fields(Object& object, std::string_view message, const FieldNumber& place, int depth) {
    if (depth > kMaxJsonDepth || place.depth() == place.path.size()) return false;
    ByteReader reader(message);
    for (WireField wire; NextField(reader, wire);) {
      if (wire.number == 0) return false;
      const FieldNumber here = place.Then(wire.number);
      const Field* field = object.definition.FindNumber(here);
      if (field == nullptr) continue;
      if (field->number == here
              ? !Member(object, *field, wire, depth)
              : wire.wire_type != kBytesType || !Fields(object, wire.bytes, here, depth + 1))
        return false;
    }
    return reader.ok();
  }

  bool Member(Object& object, const Field& field, const WireField& wire, int depth) {
    const bool is_first = object.open != &field;
    if (is_first) {
      EndField(object);
      const size_t bit = (&field - object.definition.fields.data()) % object.seen.size();
      if (object.seen[bit]) return false;
      object.seen[bit] = true;
    }
    const size_t before = out_.size();
    if (out_.back() != '{') out_ += ',';
    if (is_first) {
      out_ += '"';
      out_ += field.name;
      out_ += field.shape == FieldShape::kSingle ? "\":"
              : field.shape == FieldShape::kList ? "\":["
                                                 : "\":{";
    }
    if (field.shape != FieldShape::kSingle) object.open = &field;
    if (field.shape == FieldShape::kMap) return Entry(field, wire, depth);
    const size_t begin = out_.size();
    if (!Value(field, wire, depth)) return false;
    if (field.shape == FieldShape::kSingle && IsAbsent(field, std::string_view(out_).substr(begin)))
      out_.resize(before);
    return true;
  }

  void EndField(Object& object) {
    if (const Field* field = std::exchange(object.open, nullptr))
      out_ += field->shape == FieldShape::kList ? ']' : '}';
  }

  static bool IsAbsent(const Field& field, std::string_view text) {
    static const Json empty = "", zero = 0;
    if (text == R"("")") return CountsAsAbsent(field, empty);
    if (text == "0" || text == "false" || text == "0.0" || text == "-0.0")
      return CountsAsAbsent(field, zero);
    return text == "null";
  }

  bool Entry(const Field& field, const WireField& wire, int depth) {
    ByteReader reader(wire.bytes);
    WireField key, value{.wire_type = kBytesType};
    for (WireField part; NextField(reader, part);) {
      if (part.number == 1) key = part;
      if (part.number == 2) value = part;
    }
    AppendJsonString(key.bytes, out_);
    out_ += ':';
    return wire.wire_type == kBytesType && reader.ok() && Value(field, value, depth);
  }

  bool Value(const Field& field, const WireField& wire, int depth) {
    const bool has_bytes = wire.wire_type == kBytesType;
    if (has_bytes && field.kind == FieldKind::kString) {
      AppendJsonString(wire.bytes, out_);
      return true;
    }
    if (has_bytes && field.kind == FieldKind::kObject && !field.definition->either) {
      out_ += '{';
      return Members(*field.definition, wire.bytes, depth + 1);
    }
    if (has_bytes && field.kind == FieldKind::kRaw) {
      ByteReader reader(wire.bytes);
      if (WireField text; NextField(reader, text) && text.number == 1 && reader.empty() &&
                          AppendCompactJson(text.bytes, out_))
        return true;
    }
    Json value;
    if (!reader_.Value(field, wire, depth, value).ok()) return false;
    AppendJson(value, out_);
    return true;
  }

  MessageReader& reader_;
  std::string& out_;
};

}  // namespace

absl::StatusOr<std::string> DecodeProtobufToText(const Schema& schema, std::string_view envelope) {
  const OnUnknownNumber ignore;
  MessageReader reader(schema, ignore);
  PINTLE_ASSIGN_OR_RETURN(const MessageReader::Envelope open,
                          reader.OpenEnvelope(nullptr, envelope));
  std::string text;
  text.reserve(2 * envelope.size());
  AppendJson(open.type, text);
  text.pop_back();
  if (MessageTextWriter(reader, text).Members(*open.definition, open.message, 0)) return text;
  PINTLE_ASSIGN_OR_RETURN(const Json object, reader.ReadEnvelope(nullptr, envelope, 0));
  return Dump(object);
}

absl::StatusOr<Json> DecodeProtobuf(const Schema& schema, const Definition* expected,
                                    std::string_view envelope, const OnUnknownNumber& on_unknown) {
  return MessageReader(schema, on_unknown).ReadEnvelope(expected, envelope, 0);
}

}  // namespace pintle::model
