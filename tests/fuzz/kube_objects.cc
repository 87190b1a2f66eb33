// Objects of Kubernetes between JSON and protobuf, both ways, against Protobuf's own library, which
// gets its descriptors from the same definitions.
//
// The first byte says what the rest is: dice by which an object is made, as JSON and as a message,
// each of which has to become the other; or JSON's text; or protobuf's bytes. The second and third
// choose the definition.
#include <google/protobuf/descriptor.h>
#include <google/protobuf/descriptor.pb.h>
#include <google/protobuf/dynamic_message.h>
#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <nlohmann/json.hpp>
#include <string>
#include <string_view>
#include <vector>

#include "absl/strings/escaping.h"
#include "base/check.h"
#include "object/model/codec/protobuf_objects.h"
#include "object/model/codec/transcoder.h"
#include "object/times.h"
#include "server/kube/meta/model.h"

namespace pintle::server::kube {
namespace {

using google::protobuf::DescriptorProto;
using google::protobuf::FieldDescriptor;
using google::protobuf::FieldDescriptorProto;
using google::protobuf::Message;
using google::protobuf::Reflection;

// ---- descriptors ----

constexpr char kPackage[] = "kube";

// Texts are bytes here: whether they are UTF-8 is not the question.
void AddField(DescriptorProto& message, uint32_t number, FieldDescriptorProto::Type type,
              bool repeated = false, const std::string& type_name = "") {
  FieldDescriptorProto& field = *message.add_field();
  field.set_name("f" + std::to_string(number));
  field.set_number(static_cast<int>(number));
  field.set_type(type);
  field.set_label(repeated ? FieldDescriptorProto::LABEL_REPEATED
                           : FieldDescriptorProto::LABEL_OPTIONAL);
  if (!type_name.empty()) field.set_type_name("." + std::string(kPackage) + "." + type_name);
}

class Descriptors {
 public:
  Descriptors() {
    google::protobuf::FileDescriptorProto file;
    file.set_name("kube.proto");
    file.set_package(kPackage);
    AddSpecial(file, "Quantity", {FieldDescriptorProto::TYPE_BYTES});
    AddSpecial(file, "Raw", {FieldDescriptorProto::TYPE_BYTES});
    AddSpecial(file, "Time", {FieldDescriptorProto::TYPE_INT64, FieldDescriptorProto::TYPE_INT32});
    AddSpecial(file, "IntOrString",
               {FieldDescriptorProto::TYPE_INT64, FieldDescriptorProto::TYPE_INT32,
                FieldDescriptorProto::TYPE_BYTES});
    DescriptorProto& strings = *file.add_message_type();
    strings.set_name("Strings");
    AddField(strings, 1, FieldDescriptorProto::TYPE_BYTES, true);
    for (const Definition* definition : BuiltInSchema().definitions()) {
      Define(*definition, *file.add_message_type());
    }
    file_ = pool_.BuildFile(file);
    PINTLE_CHECK(file_ != nullptr, "Protobuf does not take our definitions");
  }

  std::unique_ptr<Message> New(const Definition& definition) {
    return std::unique_ptr<Message>(
        factory_.GetPrototype(file_->FindMessageTypeByName(NameOf(definition)))->New());
  }

 private:
  static std::string NameOf(const Definition& definition) {
    std::string name = definition.name;
    for (char& c : name) c = c == '.' || c == '-' ? '_' : c;
    return name;
  }

  static void AddSpecial(google::protobuf::FileDescriptorProto& file, const std::string& name,
                         const std::vector<FieldDescriptorProto::Type>& types) {
    DescriptorProto& message = *file.add_message_type();
    message.set_name(name);
    for (size_t i = 0; i < types.size(); ++i) {
      AddField(message, static_cast<uint32_t>(i + 1), types[i]);
    }
  }

  static void AddValue(DescriptorProto& message, uint32_t number, const Field& field,
                       bool repeated) {
    switch (field.kind) {
      case FieldKind::kString:
        return AddField(message, number, FieldDescriptorProto::TYPE_BYTES, repeated);
      case FieldKind::kBytes:
        return AddField(message, number, FieldDescriptorProto::TYPE_BYTES, repeated);
      case FieldKind::kInteger:
        return AddField(
            message, number,
            field.bits == 32 ? FieldDescriptorProto::TYPE_INT32 : FieldDescriptorProto::TYPE_INT64,
            repeated);
      case FieldKind::kNumber:
        return AddField(message, number, FieldDescriptorProto::TYPE_DOUBLE, repeated);
      case FieldKind::kBoolean:
        return AddField(message, number, FieldDescriptorProto::TYPE_BOOL, repeated);
      default:
        return AddField(message, number, FieldDescriptorProto::TYPE_MESSAGE, repeated,
                        MessageOf(field));
    }
  }

  static std::string MessageOf(const Field& field) {
    if (field.kind == FieldKind::kObject) return NameOf(*field.definition);
    if (field.kind == FieldKind::kQuantity) return "Quantity";
    if (field.kind == FieldKind::kIntOrString) return "IntOrString";
    if (field.kind == FieldKind::kStrings) return "Strings";
    return field.kind == FieldKind::kRaw ? "Raw" : "Time";
  }

  // The message in which the last number of `place` is a field; those on the way are made.
  static DescriptorProto& OwnerOf(const FieldNumber& place, DescriptorProto& message,
                                  std::string& path) {
    DescriptorProto* owner = &message;
    path = message.name();
    for (size_t i = 0; i + 1 < place.depth(); ++i) {
      const std::string name = "E" + std::to_string(place.path[i]);
      path += "." + name;
      DescriptorProto* inner = nullptr;
      for (DescriptorProto& each : *owner->mutable_nested_type()) {
        if (each.name() == name) inner = &each;
      }
      if (inner == nullptr) {
        AddField(*owner, place.path[i], FieldDescriptorProto::TYPE_MESSAGE, false, path);
        inner = owner->add_nested_type();
        inner->set_name(name);
      }
      owner = inner;
    }
    return *owner;
  }

  static void Define(const Definition& definition, DescriptorProto& message) {
    message.set_name(NameOf(definition));
    for (const Field* field : definition.by_number) {
      std::string path;
      DescriptorProto& owner = OwnerOf(field->number, message, path);
      const uint32_t number = field->number.path[field->number.depth() - 1];
      if (field->shape != FieldShape::kMap) {
        AddValue(owner, number, *field, field->shape == FieldShape::kList);
        continue;
      }
      DescriptorProto& entry = *owner.add_nested_type();
      entry.set_name("M" + std::to_string(number));
      AddField(entry, 1, FieldDescriptorProto::TYPE_BYTES);
      AddValue(entry, 2, *field, false);
      AddField(owner, number, FieldDescriptorProto::TYPE_MESSAGE, true, path + "." + entry.name());
    }
  }

  google::protobuf::DescriptorPool pool_;
  google::protobuf::DynamicMessageFactory factory_{&pool_};
  const google::protobuf::FileDescriptor* file_ = nullptr;
};

// ---- an object, twice ----

class Dice {
 public:
  explicit Dice(std::string_view bytes) : bytes_(bytes) {}
  // Zeros when the bytes are used up, so that everything ends.
  uint32_t Roll(uint32_t sides) {
    if (bytes_.empty()) return 0;
    const auto byte = static_cast<uint8_t>(bytes_[0]);
    bytes_.remove_prefix(1);
    return byte % sides;
  }
  bool done() const { return bytes_.empty(); }

 private:
  std::string_view bytes_;
};

// Where a value goes in the message: set, or added to a list.
struct Slot {
  Message& message;
  const FieldDescriptor& field;

  const Reflection& reflection() const { return *message.GetReflection(); }
  Message& Sub() const {
    return field.is_repeated() ? *reflection().AddMessage(&message, &field)
                               : *reflection().MutableMessage(&message, &field);
  }
  void Text(const std::string& text) const {
    field.is_repeated() ? reflection().AddString(&message, &field, text)
                        : reflection().SetString(&message, &field, text);
  }
  void Integer(int64_t value) const {
    const bool wide = field.type() == FieldDescriptor::TYPE_INT64;
    const auto narrow = static_cast<int32_t>(value);
    if (field.is_repeated()) {
      wide ? reflection().AddInt64(&message, &field, value)
           : reflection().AddInt32(&message, &field, narrow);
    } else {
      wide ? reflection().SetInt64(&message, &field, value)
           : reflection().SetInt32(&message, &field, narrow);
    }
  }
};

Slot Part(Message& message, int number) {
  return {message, *message.GetDescriptor()->FindFieldByNumber(number)};
}

class Maker {
 public:
  explicit Maker(Dice& dice) : dice_(dice) {}

  Json Object(const Definition& definition, Message& message, int depth) {
    constexpr int kMostDepth = 12;
    Json object = Json::object();
    const auto& fields = definition.by_number;
    const bool goes_on = depth < kMostDepth && !fields.empty();
    for (uint32_t left = goes_on ? dice_.Roll(6) : 0; left > 0 && !dice_.done(); --left) {
      const Field& field = *fields[dice_.Roll(static_cast<uint32_t>(fields.size()))];
      if (object.contains(field.name)) continue;
      object[field.name] = Member(field, message, depth);
    }
    return object;
  }

 private:
  Json Member(const Field& field, Message& message, int depth) {
    Message* owner = &message;
    const size_t depth_of_field = field.number.depth();
    for (size_t i = 0; i + 1 < depth_of_field; ++i) {
      owner = &Part(*owner, static_cast<int>(field.number.path[i])).Sub();
    }
    const Slot slot = Part(*owner, static_cast<int>(field.number.path[depth_of_field - 1]));
    if (field.shape == FieldShape::kSingle) return Value(field, slot, depth);
    const bool list = field.shape == FieldShape::kList;
    Json many = list ? Json::array() : Json::object();
    const uint32_t count = 1 + dice_.Roll(3);
    for (uint32_t i = 0; i < count; ++i) {
      if (list) {
        many.push_back(Value(field, slot, depth));
        continue;
      }
      const std::string key = "k" + std::to_string(i) + Text();  // in the order that JSON has
      Message& entry = slot.Sub();
      Part(entry, 1).Text(key);
      many[key] = Value(field, Part(entry, 2), depth);
    }
    return many;
  }

  // Never zero, which the way to JSON leaves out.
  int64_t Number() {
    static constexpr std::array<int64_t, 6> kNumbers = {1, -1, 127, 128, 2147483647, -2147483648};
    return kNumbers.at(dice_.Roll(kNumbers.size()));
  }
  std::string Text() {
    static const std::array<std::string, 8> kPieces = {
        "a", "plain text of twenty", "\"", "\\", "\n\t\x01", "ü€", "\xF0\x9F\x98\x80", "/"};
    std::string text = "t";
    for (uint32_t left = dice_.Roll(12); left > 0; --left) {
      text += kPieces.at(dice_.Roll(kPieces.size()));
    }
    return text;
  }

  Json Value(const Field& field, const Slot& slot, int depth) {
    switch (field.kind) {
      case FieldKind::kString: {
        const std::string text = Text();
        slot.Text(text);
        return text;
      }
      case FieldKind::kBytes: {
        const std::string bytes = Text();
        slot.Text(bytes);
        return absl::Base64Escape(bytes);
      }
      case FieldKind::kInteger: {
        const int64_t number = Number() * (field.bits == 64 ? 1000003 : 1);
        slot.Integer(number);
        return number;
      }
      case FieldKind::kNumber: {
        const double number = static_cast<double>(Number()) / 8;
        slot.field.is_repeated() ? slot.reflection().AddDouble(&slot.message, &slot.field, number)
                                 : slot.reflection().SetDouble(&slot.message, &slot.field, number);
        return number;
      }
      case FieldKind::kBoolean:
        slot.field.is_repeated() ? slot.reflection().AddBool(&slot.message, &slot.field, true)
                                 : slot.reflection().SetBool(&slot.message, &slot.field, true);
        return true;
      case FieldKind::kObject:
        if (field.definition->either) return Either(*field.definition, slot.Sub(), depth + 1);
        return Object(*field.definition, slot.Sub(), depth + 1);
      default:
        return Special(field.kind, slot.Sub());
    }
  }

  // One of the fields, which stands for the whole.
  Json Either(const Definition& definition, Message& message, int depth) {
    const auto& fields = definition.by_number;
    return Member(*fields[dice_.Roll(static_cast<uint32_t>(fields.size()))], message, depth);
  }

  Json Special(FieldKind kind, Message& message) {
    if (kind == FieldKind::kStrings) {
      Json texts = Json::array();
      for (uint32_t left = dice_.Roll(3); left > 0; --left) {
        texts.push_back(Text());
        const Slot all = Part(message, 1);
        all.Text(texts.back().get<std::string>());
      }
      return texts;
    }
    if (kind == FieldKind::kQuantity) {
      const std::string text = std::to_string(1 + dice_.Roll(250)) + "m";
      Part(message, 1).Text(text);
      return text;
    }
    if (kind == FieldKind::kRaw) {
      const Json raw = {{Text(), {1, Text(), {{"deep", nullptr}}}}};
      Part(message, 1).Text(raw.dump());
      return raw;
    }
    if (kind == FieldKind::kIntOrString) {
      const bool is_text = dice_.Roll(2) == 1;
      const std::string text = is_text ? Text() : "";
      const int64_t number = is_text ? 0 : Number();
      Part(message, 1).Integer(is_text ? 1 : 0);
      Part(message, 2).Integer(number);
      Part(message, 3).Text(text);
      return is_text ? Json(text) : Json(number);
    }
    const int64_t seconds = int64_t{86399} * 1009 * (1 + dice_.Roll(250)) + dice_.Roll(250);
    const int64_t micros = kind == FieldKind::kTime ? 0 : dice_.Roll(250) * 4001;
    Part(message, 1).Integer(seconds);
    Part(message, 2).Integer(micros * 1000);
    const absl::Time time = absl::FromUnixSeconds(seconds) + absl::Microseconds(micros);
    return kind == FieldKind::kTime ? Rfc3339Seconds(time) : Rfc3339Micros(time);
  }

  Dice& dice_;
};

std::string Bytes(const Message& message) {
  std::string bytes;
  google::protobuf::io::StringOutputStream stream(&bytes);
  google::protobuf::io::CodedOutputStream coded(&stream);
  coded.SetSerializationDeterministic(true);
  message.SerializeToCodedStream(&coded);
  coded.Trim();
  return bytes;
}

void Compare(Descriptors& descriptors, const Definition& definition, std::string_view input) {
  Dice dice(input);
  const std::unique_ptr<Message> theirs = descriptors.New(definition);
  const Json object = Maker(dice).Object(definition, *theirs, 0);

  std::string text = object.dump();
  Transcoder transcoder;
  const auto encoded = transcoder.Message(definition, text);
  PINTLE_CHECK(encoded.has_value(), "an object is not taken");
  const std::unique_ptr<Message> ours = descriptors.New(definition);
  PINTLE_CHECK(ours->ParseFromArray(encoded->data(), static_cast<int>(encoded->size())),
               "Protobuf cannot read what we wrote");
  PINTLE_CHECK(Bytes(*ours) == Bytes(*theirs), "Protobuf reads something else than was meant");

  const auto decoded =
      DecodeProtobuf(BuiltInSchema(), &definition, ProtobufEnvelope("", "", Bytes(*theirs)));
  PINTLE_CHECK(decoded.ok(), "what Protobuf wrote is not taken");
  PINTLE_CHECK(*decoded == object, "we read something else than Protobuf wrote");
}

// Whatever we make of a text, Protobuf can read it.
void TakeText(Descriptors& descriptors, const Definition& definition, std::string_view input) {
  std::string text(input);
  Transcoder transcoder;
  const auto encoded = transcoder.Message(definition, text);
  PINTLE_CHECK(text == input, "the text is another one afterwards");
  if (!encoded.has_value()) return;
  const std::unique_ptr<Message> message = descriptors.New(definition);
  PINTLE_CHECK(message->ParseFromArray(encoded->data(), static_cast<int>(encoded->size())),
               "Protobuf cannot read what we made of a text");
}

void TakeBytes(const Definition& definition, std::string_view input) {
  const auto decoded =
      DecodeProtobuf(BuiltInSchema(), &definition, ProtobufEnvelope("", "", input));
  if (!decoded.ok()) return;
  std::string text = decoded->dump(-1, ' ', false, Json::error_handler_t::replace);
  Transcoder transcoder;
  PINTLE_CHECK(transcoder.Message(definition, text).has_value(),
               "what was decoded cannot be encoded");
}

}  // namespace
}  // namespace pintle::server::kube

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace pintle::server::kube;  // NOLINT: the name is libFuzzer's
  static auto& descriptors = *new Descriptors;
  constexpr size_t kHead = 3;
  if (size < kHead) return 0;
  const auto& definitions = BuiltInSchema().definitions();
  const Definition& definition =
      *definitions[(data[1] * size_t{256} + data[2]) % definitions.size()];
  const std::string_view input(reinterpret_cast<const char*>(data) + kHead, size - kHead);
  if (data[0] % 4 == 3) {
    TakeText(descriptors, definition, input);
  } else if (data[0] % 4 == 2) {
    TakeBytes(definition, input);
  } else {
    Compare(descriptors, definition, input);
  }
  return 0;
}
