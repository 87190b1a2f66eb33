#include "server/etcd/http/json_request.h"

#include <google/protobuf/descriptor.h>
#include <google/protobuf/message.h>

#include <algorithm>
#include <cstdint>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "base/bounded_json.h"
#include "base/check.h"
#include "base/edit_distance.h"
#include "base/status_macros.h"
#include "proto/etcd/rpc.pb.h"
#include "server/etcd/http/gateway_json.h"

namespace pintle::server::etcd {
namespace {

using google::protobuf::Descriptor;
using google::protobuf::FieldDescriptor;
using google::protobuf::Message;

// `token` is a valid JSON string.
std::string Unquoted(std::string_view token) {
  if (token.find('\\') == std::string_view::npos)
    return std::string(token.substr(1, token.size() - 2));
  return base::ParseJson(token).get<std::string>();
}

// The decimal digits, with their sign, of a JSON number that is an integer of at most 20 digits.
// Going through a double would round a lease ID such as 9007199254740993.0 to its neighbour.
std::optional<std::string> IntegerText(std::string text) {
  constexpr int64_t kMaxDigits = 20;
  absl::StripAsciiWhitespace(&text);
  if (text.empty() || text.find_first_not_of("0123456789+-.eE") != std::string::npos ||
      !nlohmann::json::accept(text))
    return std::nullopt;
  int32_t exponent = 0;
  if (const size_t at = text.find_first_of("eE"); at != std::string::npos) {
    if (!absl::SimpleAtoi(text.substr(at + 1), &exponent)) return std::nullopt;
    text.erase(at);
  }
  int64_t zeros = exponent;
  if (const size_t at = text.find('.'); at != std::string::npos)
    zeros -= static_cast<int64_t>(text.erase(at, 1).size() - at);
  const bool is_negative = text.starts_with('-');
  text.erase(0, text.find_first_not_of("-0"));
  if (text.empty()) return "0";
  for (; text.ends_with('0'); ++zeros) text.pop_back();
  if (zeros < 0 || zeros + std::ssize(text) > kMaxDigits) return std::nullopt;
  return (is_negative ? "-" : "") + text.append(static_cast<size_t>(zeros), '0');
}

template <typename Integer>
std::optional<Integer> IntegerOf(std::string_view token) {
  const auto text = IntegerText(token.starts_with('"') ? Unquoted(token) : std::string(token));
  Integer number = 0;
  return text && absl::SimpleAtoi(*text, &number) ? std::optional(number) : std::nullopt;
}

// Abseil alone would also skip spaces, and take dots for padding.
std::optional<std::string> FromBase64(std::string text) {
  std::erase_if(text, [](char c) { return c == '\r' || c == '\n'; });
  const auto is_allowed = [](char c) {
    return absl::ascii_isalnum(static_cast<unsigned char>(c)) || c == '+' || c == '/' || c == '-' ||
           c == '_' || c == '=';
  };
  std::string bytes;
  if (!std::ranges::all_of(text, is_allowed) ||
      !(absl::Base64Unescape(text, &bytes) || absl::WebSafeBase64Unescape(text, &bytes)))
    return std::nullopt;
  return bytes;
}

absl::Status ErrInField(const FieldDescriptor& field, const std::string& problem) {
  return absl::InvalidArgumentError(
      absl::StrCat("proto: field ", field.containing_type()->name(), ".", field.name(), problem));
}

absl::Status ErrFieldValue(const FieldDescriptor& field, std::string_view token,
                           const std::string& expected) {
  constexpr size_t kMaxShownBytes = 40;
  return ErrInField(
      field, absl::StrCat(" has the invalid value ", std::string(token.substr(0, kMaxShownBytes)),
                          token.size() > kMaxShownBytes ? "..." : "", ": expected ", expected));
}

absl::Status SetEnumField(Message& message, const FieldDescriptor& field, std::string_view token) {
  const google::protobuf::EnumDescriptor& type = *field.enum_type();
  const google::protobuf::EnumValueDescriptor* value = nullptr;
  if (token.starts_with('"')) {
    value = type.FindValueByName(Unquoted(token));
  } else if (const std::optional<int32_t> number = IntegerOf<int32_t>(token)) {
    value = type.FindValueByNumber(*number);
  }
  if (value == nullptr) {
    std::string names;
    for (int i = 0; i < type.value_count(); ++i)
      absl::StrAppend(&names, i == 0 ? "one of " : ", ", type.value(i)->name());
    return ErrFieldValue(field, token, names);
  }
  if (field.is_repeated()) {
    message.GetReflection()->AddEnum(&message, &field, value);
  } else {
    message.GetReflection()->SetEnum(&message, &field, value);
  }
  return absl::OkStatus();
}

template <typename Integer>
absl::Status SetIntegerField(Message& message, const FieldDescriptor& field, std::string_view token,
                             void (google::protobuf::Reflection::*set)(Message*,
                                                                       const FieldDescriptor*,
                                                                       Integer) const) {
  const std::optional<Integer> number = IntegerOf<Integer>(token);
  if (!number)
    return ErrFieldValue(field, token, absl::StrCat("an integer of type ", field.type_name()));
  (message.GetReflection()->*set)(&message, &field, *number);
  return absl::OkStatus();
}

absl::Status SetScalarField(Message& message, const FieldDescriptor& field,
                            std::string_view token) {
  using google::protobuf::Reflection;
  if (field.enum_type() != nullptr) return SetEnumField(message, field, token);
  PINTLE_CHECK(!field.is_repeated(), "etcd's API has no lists of numbers or booleans");
  switch (field.cpp_type()) {
    case FieldDescriptor::CPPTYPE_INT64:
      return SetIntegerField(message, field, token, &Reflection::SetInt64);
    case FieldDescriptor::CPPTYPE_UINT64:
      return SetIntegerField(message, field, token, &Reflection::SetUInt64);
    case FieldDescriptor::CPPTYPE_UINT32:
      return SetIntegerField(message, field, token, &Reflection::SetUInt32);
    case FieldDescriptor::CPPTYPE_BOOL:
      if (token != "true" && token != "false") return ErrFieldValue(field, token, "true or false");
      message.GetReflection()->SetBool(&message, &field, token == "true");
      return absl::OkStatus();
    default:
      return ErrInField(field, " has a type that the gateway does not support");
  }
}

const FieldDescriptor* FieldNamed(const Descriptor& type, const std::string& name) {
  for (int i = 0; i < type.field_count(); ++i) {
    if (type.field(i)->name() == name || type.field(i)->json_name() == name) return type.field(i);
  }
  return nullptr;
}

// An unknown field may be of a later release. But a transaction or a comparison that lacks a field
// is still valid, and then writes under another condition, so a misspelt name is an error there.
absl::Status CheckUnknownField(const Descriptor& type, const std::string& name) {
  const bool is_compare = &type == etcdserverpb::Compare::descriptor();
  if (!is_compare && &type != etcdserverpb::TxnRequest::descriptor()) return absl::OkStatus();
  const auto letters = [](std::string text) {
    std::erase_if(text, [](char c) { return c == '_' || c == '-'; });
    return absl::AsciiStrToLower(text);
  };
  const std::string given = letters(name);
  bool is_near = is_compare && given == letters(std::string(type.oneof_decl(0)->name()));
  for (int i = 0; i < type.field_count(); ++i)
    is_near =
        is_near || base::EditDistance(given, letters(std::string(type.field(i)->name())), 2) < 2;
  if (!is_near) return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat("proto: ", type.name(), " has no field ", QuoteJson(name.substr(0, 40))));
}

// etcd ignores the operand of another target, and compares with zero.
absl::Status CheckOperand(const etcdserverpb::Compare& compare) {
  using etcdserverpb::Compare;
  const std::pair<Compare::CompareTarget, bool> operands[] = {
      {Compare::VERSION, compare.version() != 0},
      {Compare::CREATE, compare.create_revision() != 0},
      {Compare::MOD, compare.mod_revision() != 0},
      {Compare::VALUE, !compare.value().empty()},
      {Compare::LEASE, compare.lease() != 0}};
  for (const auto& [target, is_given] : operands) {
    if (!is_given || target == compare.target()) continue;
    return absl::InvalidArgumentError(absl::StrCat(
        "proto: a comparison with the target ", Compare::CompareTarget_Name(compare.target()),
        " has an operand for the target ", Compare::CompareTarget_Name(target)));
  }
  return absl::OkStatus();
}

// Walks a text that is known to be valid JSON, of limited depth.
class JsonRequestReader {
 public:
  explicit JsonRequestReader(std::string_view text) : rest_(text) {}

  absl::Status ReadObject(Message& message) {
    const Descriptor& type = *message.GetDescriptor();
    std::vector<Given> given;
    PINTLE_RETURN_IF_ERROR(ReadItems('}', [&] {
      const std::string name = Unquoted(TakeValue());
      Take(':');
      const FieldDescriptor* field = FieldNamed(type, name);
      if (field != nullptr) return ReadField(message, *field, given);
      TakeValue();
      return CheckUnknownField(type, name);
    }));
    if (&type != etcdserverpb::Compare::descriptor()) return absl::OkStatus();
    return CheckOperand(static_cast<const etcdserverpb::Compare&>(message));
  }

 private:
  struct Given {
    const FieldDescriptor* field;
    std::string_view text;

    bool is_zero() const { return text == "0" || text == "\"0\"" || text == "\"\""; }
  };

  char Peek() {
    rest_.remove_prefix(rest_.find_first_not_of(" \t\r\n"));
    return rest_.front();
  }
  bool Take(char c) {
    if (Peek() != c) return false;
    rest_.remove_prefix(1);
    return true;
  }
  std::string_view TakeValue() {
    std::string_view value;
    const absl::StatusOr<bool> found = NextJson(rest_, value);
    PINTLE_CHECK(found.ok() && *found, "the text has been validated");
    return value;
  }
  // From an opening bracket to its `end`.
  absl::Status ReadItems(char end, absl::FunctionRef<absl::Status()> read_item) {
    Take(Peek());
    for (; !Take(end); Take(',')) PINTLE_RETURN_IF_ERROR(read_item());
    return absl::OkStatus();
  }

  absl::Status ReadField(Message& message, const FieldDescriptor& field,
                         std::vector<Given>& given) {
    if (const auto same = std::ranges::find(given, &field, &Given::field); same != given.end()) {
      if (TakeValue() == same->text) return absl::OkStatus();
      return ErrInField(field, " is given twice, with different values");
    }
    const bool is_null = Peek() == 'n';
    const std::string_view begin = rest_;
    if (is_null) {
      TakeValue();
    } else if (!field.is_repeated()) {
      PINTLE_RETURN_IF_ERROR(ReadValue(message, field));
    } else if (Peek() == '[') {
      PINTLE_RETURN_IF_ERROR(ReadItems(']', [&] { return ReadValue(message, field); }));
    } else {
      return ErrFieldValue(field, TakeValue(), "a list");
    }
    const Given own{&field, begin.substr(0, begin.size() - rest_.size())};
    // Generated clients send every operand of a comparison. If all are zero, any of them will do.
    for (const Given& other : given) {
      if (field.containing_oneof() != nullptr &&
          other.field->containing_oneof() == field.containing_oneof() && !is_null &&
          other.text != "null" && !(own.is_zero() && other.is_zero()))
        return ErrInField(field, absl::StrCat(" cannot be given with ", other.field->name()));
    }
    given.push_back(own);
    return absl::OkStatus();
  }

  // Sets the field, or adds one element to it.
  absl::Status ReadValue(Message& message, const FieldDescriptor& field) {
    const google::protobuf::Reflection& fields = *message.GetReflection();
    if (field.message_type() != nullptr) {
      if (Peek() != '{') return ErrFieldValue(field, TakeValue(), "an object");
      return ReadObject(field.is_repeated() ? *fields.AddMessage(&message, &field)
                                            : *fields.MutableMessage(&message, &field));
    }
    if (field.cpp_type() != FieldDescriptor::CPPTYPE_STRING)
      return SetScalarField(message, field, TakeValue());
    PINTLE_ASSIGN_OR_RETURN(std::string text, ReadText(field));
    if (field.is_repeated()) {
      fields.AddString(&message, &field, std::move(text));
    } else {
      fields.SetString(&message, &field, std::move(text));
    }
    return absl::OkStatus();
  }

  absl::StatusOr<std::string> ReadText(const FieldDescriptor& field) {
    const bool is_bytes = field.type() == FieldDescriptor::TYPE_BYTES;
    if (is_bytes && Peek() == '[') return ReadByteList(field);
    const std::string_view token = TakeValue();
    std::optional<std::string> text;
    if (token.starts_with('"')) text = is_bytes ? FromBase64(Unquoted(token)) : Unquoted(token);
    if (!text) return ErrFieldValue(field, token, is_bytes ? "a base64 string" : "a string");
    return *std::move(text);
  }

  absl::StatusOr<std::string> ReadByteList(const FieldDescriptor& field) {
    std::string bytes;
    PINTLE_RETURN_IF_ERROR(ReadItems(']', [&] {
      const std::string token(TakeValue());
      uint32_t byte = 0;
      if (!absl::SimpleAtoi(token, &byte) || byte > UINT8_MAX)
        return ErrFieldValue(field, token, "a number from 0 to 255");
      bytes.push_back(static_cast<char>(byte));
      return absl::OkStatus();
    }));
    return bytes;
  }

  std::string_view rest_;
};

}  // namespace

absl::StatusOr<std::string> JsonToBytes(const Descriptor& type, std::string_view json) {
  if (json == "null") return std::string();
  if (!json.starts_with('{')) {
    return absl::InvalidArgumentError("proto: syntax error (line 1:1): unexpected token " +
                                      std::string(json.substr(0, 16)));
  }
  PINTLE_RETURN_IF_ERROR(JsonExtent().Of(json).status());  // bounds the reader's recursion
  if (!nlohmann::json::accept(json))
    return absl::InvalidArgumentError("proto: syntax error: not JSON");
  const std::unique_ptr<Message> message(
      google::protobuf::MessageFactory::generated_factory()->GetPrototype(&type)->New());
  PINTLE_RETURN_IF_ERROR(JsonRequestReader(json).ReadObject(*message));
  return message->SerializeAsString();
}

}  // namespace pintle::server::etcd
