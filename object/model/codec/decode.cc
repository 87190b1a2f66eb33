#include "object/model/codec/decode.h"

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <limits>
#include <utility>

#include "base/status_macros.h"
#include "object/model/codec/base64.h"
#include "object/model/document/json.h"
#include "object/model/document/json_write.h"
#include "object/quantity.h"
#include "object/times.h"

namespace pintle::model {
namespace {

std::string_view PackageAlias(const Definition& definition) {
  // "io.k8s.api.core.v1.Pod": Go names the package by its last element.
  const std::string_view name(definition.name);
  const size_t type = name.rfind('.');
  const size_t package = name.rfind('.', type - 1);
  return name.substr(package + 1, type - package - 1);
}

std::string GoElement(const Field& field) {
  switch (field.kind) {
    case FieldKind::kInteger:
      return field.bits == 32 ? "int32" : "int64";
    case FieldKind::kNumber:
      return "float64";
    case FieldKind::kBoolean:
      return "bool";
    case FieldKind::kObject:
      return std::string(PackageAlias(*field.definition)) + "." + field.definition->short_name;
    case FieldKind::kBytes:
      return "[]uint8";
    case FieldKind::kQuantity:
      return "resource.Quantity";
    case FieldKind::kStrings:
      return "[]string";
    default:
      return "string";
  }
}

std::string GoType(const Field& field) {
  if (field.shape == FieldShape::kList) return "[]" + GoElement(field);
  if (field.shape == FieldShape::kSingle) return GoElement(field);
  return field.kind == FieldKind::kQuantity ? "v1.ResourceList" : "map[string]" + GoElement(field);
}

std::string GoValue(const Json& value, bool with_digits) {
  switch (value.type()) {
    case Json::value_t::string:
      return "string";
    case Json::value_t::boolean:
      return "bool";
    case Json::value_t::array:
      return "array";
    case Json::value_t::object:
      return "object";
    default:
      return with_digits ? "number " + Dump(value) : "number";
  }
}

// One decoding: where it is, and what it has found.
class Decoder {
 public:
  explicit Decoder(StrictProblems* problems) : problems_(problems) {}

  absl::Status Object(const Definition& definition, Json& object);
  // Whether decoding would succeed and change nothing.
  bool Leaves(const Definition& definition, FrozenValue object);

 private:
  bool LeavesMember(const Definition& owner, const Field& field, FrozenValue value);
  bool LeavesElement(const Definition& owner, const Field& field, FrozenValue value);
  absl::Status Member(const Definition& owner, const Field& field, Json& value);
  absl::Status Element(const Definition& owner, const Field& field, Json& value);
  absl::Status Integer(const Definition& owner, const Field& field, const Json& value);
  absl::Status Scalar(const Definition& owner, const Field& field, Json& value);
  absl::Status Mismatch(const Definition& owner, const Field& field, const Json& value,
                        const std::string& wanted, bool with_digits = false) const;
  void Unknown(const std::string& name);

  // One step of the path to the current value. It becomes text only for a message.
  struct Step {
    enum class Kind { kField, kKey, kIndex };
    Step(const Step*& current, Kind step_kind, std::string_view step_name, size_t step_index = 0)
        : last(current),
          parent(std::exchange(current, this)),
          kind(step_kind),
          name(step_name),
          index(step_index) {}
    ~Step() { last = parent; }
    Step(const Step&) = delete;
    Step& operator=(const Step&) = delete;

    const Step*& last;
    const Step* const parent;
    const Kind kind;
    const std::string_view name;
    const size_t index;
  };
  // "spec.containers[0].ports", or as Go tells it, with fields only: "spec.containers.ports".
  static std::string PathOf(const Step* step, bool only_fields);

  StrictProblems* problems_;
  bool is_strict_ = true;  // unknown fields are reported
  const Step* step_ = nullptr;
};

std::string Decoder::PathOf(const Step* step, bool only_fields) {
  if (step == nullptr) return "";
  std::string path = PathOf(step->parent, only_fields);
  if (only_fields && step->kind != Step::Kind::kField) return path;
  if (step->kind == Step::Kind::kIndex) return path + "[" + std::to_string(step->index) + "]";
  if (!path.empty() && !step->name.starts_with('[')) path += '.';
  return path.append(step->name);
}

void Decoder::Unknown(const std::string& name) {
  if (!is_strict_ || problems_ == nullptr || problems_->messages.size() >= kMaxStrictProblems)
    return;
  const Step step(step_, Step::Kind::kField, name);
  if (problems_->path.empty()) problems_->path = PathOf(step_, false);
  problems_->messages.push_back("unknown field \"" + PathOf(step_, false) + "\"");
}

absl::Status Decoder::Mismatch(const Definition& owner, const Field&, const Json& value,
                               const std::string& wanted, bool with_digits) const {
  if (problems_ != nullptr) problems_->path = PathOf(step_, false);
  return absl::InvalidArgumentError("json: cannot unmarshal " + GoValue(value, with_digits) +
                                    " into Go struct field " + owner.short_name + "." +
                                    PathOf(step_, true) + " of type " + wanted);
}

// Where a schema or a list of them belongs, upstream ignores a scalar or an empty list.
bool IsNeither(const Field& field, const Json& value) {
  return field.definition != nullptr && field.definition->either &&
         field.shape == FieldShape::kSingle && field.definition->FindField("array") != nullptr &&
         (value.is_primitive() || (value.is_array() && value.empty()));
}

absl::Status Decoder::Object(const Definition& definition, Json& object) {
  auto& members = object.get_ref<Json::object_t&>();
  if (const auto frozen = members.frozen(); frozen && Leaves(definition, *frozen))
    return absl::OkStatus();
  for (auto it = members.begin(); it != members.end();) {
    auto& [name, value] = *it;
    const Field* field = definition.FindField(name);
    if (field == nullptr) Unknown(name);
    if (field == nullptr || value.is_null() || IsNeither(*field, value)) {
      it = members.erase(it);
      continue;
    }
    const Step step(step_, Step::Kind::kField, name);
    PINTLE_RETURN_IF_ERROR(Member(definition, *field, value));
    it = CountsAsAbsent(*field, value) ? members.erase(it) : std::next(it);
  }
  return absl::OkStatus();
}

absl::Status Decoder::Member(const Definition& owner, const Field& field, Json& value) {
  switch (field.shape) {
    case FieldShape::kSingle:
      return Element(owner, field, value);
    case FieldShape::kList: {
      if (!value.is_array()) return Mismatch(owner, field, value, GoType(field));
      for (size_t i = 0; i < value.size(); ++i) {
        const Step step(step_, Step::Kind::kIndex, {}, i);
        PINTLE_RETURN_IF_ERROR(Element(owner, field, value[i]));
      }
      return absl::OkStatus();
    }
    case FieldShape::kMap: {
      if (!value.is_object()) return Mismatch(owner, field, value, GoType(field));
      if (const auto frozen = FrozenOf(value); frozen && LeavesMember(owner, field, *frozen))
        return absl::OkStatus();
      for (auto it = value.begin(); it != value.end(); ++it) {
        const Step step(step_, Step::Kind::kKey, it.key());
        PINTLE_RETURN_IF_ERROR(Element(owner, field, *it));
      }
      return absl::OkStatus();
    }
  }
  return absl::OkStatus();
}

// A null inside a list or map is the zero value of its type, as in Go.
Json ZeroOf(const Field& field) {
  switch (field.kind) {
    case FieldKind::kInteger:
    case FieldKind::kNumber:
    case FieldKind::kIntOrString:
      return 0;
    case FieldKind::kBoolean:
      return false;
    case FieldKind::kObject:
      return Json::object();
    case FieldKind::kQuantity:
      return "0";
    case FieldKind::kStrings:
      return Json::array();
    default:
      return "";
  }
}

absl::Status Decoder::Element(const Definition& owner, const Field& field, Json& value) {
  if (field.kind == FieldKind::kRaw) return absl::OkStatus();
  if (value.is_null()) {
    value = ZeroOf(field);
    return absl::OkStatus();
  }
  if (field.kind == FieldKind::kObject && field.definition->either) {
    const Field* which = field.definition->FindField(value.is_object()  ? "object"
                                                     : value.is_array() ? "array"
                                                                        : "boolean");
    if (which == nullptr) return Mismatch(owner, field, value, GoElement(field));
    // Upstream's types parse these values on their own, and never strictly.
    const bool was_strict = std::exchange(is_strict_, false);
    const absl::Status status = Member(owner, *which, value);
    is_strict_ = was_strict;
    return status;
  }
  if (field.kind == FieldKind::kObject) {
    if (!value.is_object()) return Mismatch(owner, field, value, GoElement(field));
    return Object(*field.definition, value);
  }
  return Scalar(owner, field, value);
}

absl::Status Decoder::Integer(const Definition& owner, const Field& field, const Json& value) {
  if (!value.is_number()) return Mismatch(owner, field, value, GoElement(field));
  bool fits = value.is_number_integer();
  if (value.is_number_unsigned()) {
    fits = value.get<uint64_t>() <= static_cast<uint64_t>(std::numeric_limits<int64_t>::max());
  }
  if (fits && field.bits == 32) {
    const int64_t number = value.get<int64_t>();
    fits = number >= std::numeric_limits<int32_t>::min() &&
           number <= std::numeric_limits<int32_t>::max();
  }
  return fits ? absl::OkStatus() : Mismatch(owner, field, value, GoElement(field), true);
}

absl::Status WrongValue(const Json& value, std::string_view wanted) {
  return absl::InvalidArgumentError("json: cannot unmarshal " + GoValue(value, false) +
                                    " into Go value of type " + std::string(wanted));
}

absl::Status DecodeQuantity(Json& value) {
  if (!value.is_string() && !value.is_number()) {
    return absl::InvalidArgumentError(
        "quantities must match the regular expression "
        "'^([+-]?[0-9.]+)([eEinumkKMGTP]*[-+]?[0-9]*)$'");
  }
  const std::string text = value.is_string() ? value.get_ref<const std::string&>() : Dump(value);
  PINTLE_ASSIGN_OR_RETURN(const Quantity quantity, Quantity::Parse(text));
  value = quantity.Canonical();
  return absl::OkStatus();
}

absl::Status DecodeIntOrString(const Json& value) {
  if (value.is_string()) return absl::OkStatus();
  if (!value.is_number_integer()) return WrongValue(value, "int32");
  const double number = value.get<double>();
  if (number < std::numeric_limits<int32_t>::min() ||
      number > std::numeric_limits<int32_t>::max()) {
    return absl::InvalidArgumentError("json: cannot unmarshal number " + Dump(value) +
                                      " into Go value of type int32");
  }
  return absl::OkStatus();
}

bool IsListOfStrings(const Json& value) {
  return value.is_array() &&
         std::all_of(value.begin(), value.end(), [](const Json& each) { return each.is_string(); });
}

absl::Status Decoder::Scalar(const Definition& owner, const Field& field, Json& value) {
  switch (field.kind) {
    case FieldKind::kInteger:
      return Integer(owner, field, value);
    case FieldKind::kNumber:
      return value.is_number() ? absl::OkStatus() : Mismatch(owner, field, value, "float64");
    case FieldKind::kBoolean:
      return value.is_boolean() ? absl::OkStatus() : Mismatch(owner, field, value, "bool");
    case FieldKind::kIntOrString:
      return DecodeIntOrString(value);
    case FieldKind::kQuantity:
      return DecodeQuantity(value);
    case FieldKind::kTime:
      if (!value.is_string()) return WrongValue(value, "string");
      return CanonicalTime(value.get_ref<std::string&>());
    case FieldKind::kMicroTime:
      if (!value.is_string()) return WrongValue(value, "string");
      return CanonicalMicroTime(value.get_ref<std::string&>());
    case FieldKind::kBytes:
      if (!value.is_string()) return Mismatch(owner, field, value, "[]uint8");
      return CanonicalBase64(value.get_ref<std::string&>());
    case FieldKind::kStrings:
      return IsListOfStrings(value) ? absl::OkStatus() : Mismatch(owner, field, value, "[]string");
    default:
      return value.is_string() ? absl::OkStatus() : Mismatch(owner, field, value, "string");
  }
}

bool Decoder::Leaves(const Definition& definition, FrozenValue object) {
  if (definition.either || !object.is_object()) return false;
  return object.Holds(&definition, [&] {
    std::string buffer;
    for (const FrozenValue member : object) {
      const Field* const field = definition.FindField(member.name(buffer));
      if (field == nullptr || member.is_null() || !LeavesMember(definition, *field, member))
        return false;
      // No zero or empty value is longer than this.
      if (member.text().size() <= std::string_view("false").size() &&
          CountsAsAbsent(*field, JsonOf(member)))
        return false;
    }
    return true;
  });
}

bool Decoder::LeavesMember(const Definition& owner, const Field& field, FrozenValue value) {
  if (field.shape == FieldShape::kSingle) return LeavesElement(owner, field, value);
  if (field.shape == FieldShape::kList ? !value.is_array() : !value.is_object()) return false;
  for (const FrozenValue element : value) {
    if (!LeavesElement(owner, field, element)) return false;
  }
  return true;
}

bool Decoder::LeavesElement(const Definition& owner, const Field& field, FrozenValue value) {
  if (field.kind == FieldKind::kRaw) return true;
  if (field.kind == FieldKind::kString) return value.is_string();
  if (field.kind == FieldKind::kObject) return Leaves(*field.definition, value);
  Json decoded = JsonOf(value);
  if (!Scalar(owner, field, decoded).ok()) return false;
  // Only strings are made canonical; a number can become one.
  std::string buffer;
  return !decoded.is_string() ||
         (value.is_string() && decoded.get_ref<const std::string&>() == value.string(buffer));
}

}  // namespace

bool IsDecodedText(const Definition& definition, const Json& object) {
  const std::optional<FrozenValue> frozen = FrozenOf(object);
  return frozen && Decoder(nullptr).Leaves(definition, *frozen);
}

bool CountsAsAbsent(const Field& field, const Json& value) {
  // These lists are kept if they are absent, and cleared if they are empty.
  if (field.shape != FieldShape::kSingle)
    return value.empty() && !field.required && field.name != "managedFields" &&
           !field.name.ends_with("ClaimStatuses");
  const bool can_be = !field.keeps_zero && field.number.depth() > 0 &&
                      field.kind != FieldKind::kObject && field.kind != FieldKind::kRaw;
  if (!can_be) return false;
  if (value.is_string()) return value.get_ref<const std::string&>().empty();
  return value == 0 || value == false;
}

absl::Status DecodeObject(const Definition& definition, Json& object, StrictProblems* problems) {
  if (!object.is_object()) {
    return WrongValue(object, std::string(PackageAlias(definition)) + "." + definition.short_name);
  }
  return Decoder(problems).Object(definition, object);
}

}  // namespace pintle::model
