#include "tests/fuzz/kube_api/values.h"

#include <algorithm>
#include <iterator>
#include <limits>

#include "object/model/document/json_limits.h"
#include "object/text.h"

namespace pintle::server::kube::fuzz {
namespace {

constexpr int kMaxDepth = 12;
constexpr size_t kMaxRepeatedBytes = 20'000;

constexpr const char* kWords[] = {"x",
                                  "",
                                  "a",
                                  "default",
                                  "*",
                                  "All",
                                  "0",
                                  "-1",
                                  "1",
                                  "25%",
                                  "100m",
                                  "1e999",
                                  "9223372036854775807Ei",
                                  "None",
                                  "NodePort",
                                  "LoadBalancer",
                                  "ExternalName",
                                  "10.96.0.9",
                                  "::1",
                                  "10.0.0.0/8",
                                  "In",
                                  "Exists",
                                  "Always",
                                  "Never",
                                  "Indexed",
                                  "Running",
                                  "Foreground",
                                  "Orphan",
                                  "Strict",
                                  "Apply",
                                  "Update",
                                  "FieldsV1",
                                  "f:spec",
                                  "k:{\"name\":\"c\"}",
                                  "v1",
                                  "apps/v1",
                                  "Pod",
                                  "2024-01-01T00:00:00Z",
                                  "0001-01-01T00:00:00.000000Z",
                                  "* * * * *",
                                  "MQ==",
                                  "example.com/x",
                                  "a=b,c in (d),!e",
                                  "metadata.name=x",
                                  "object",
                                  "array",
                                  "string",
                                  "integer",
                                  "map",
                                  "set",
                                  "name",
                                  ".spec.replicas",
                                  "^(a+)+$",
                                  "\xff",
                                  "$patch",
                                  "delete",
                                  "replace",
                                  "$retainKeys",
                                  "$setElementOrder/containers",
                                  "$deleteFromPrimitiveList/finalizers",
                                  "self == oldSelf",
                                  "self.all(a, self.exists(b, a == b))",
                                  "object.spec.replicas / 0 > 1",
                                  "Object{spec: Object.spec{}}",
                                  "[JSONPatch{op: 'copy', from: '/spec', path: '/spec/x'}]",
                                  "quantity(self).isInteger()",
                                  "pods",
                                  "cpu",
                                  "Resource",
                                  "autoscaling.alpha.kubernetes.io/metrics",
                                  "[{\"type\":7}]",
                                  "pod-security.kubernetes.io/enforce",
                                  "restricted"};
constexpr int64_t kNumbers[] = {1,
                                0,
                                -1,
                                2,
                                80,
                                30001,
                                65536,
                                std::numeric_limits<int32_t>::max(),
                                std::numeric_limits<int32_t>::min(),
                                std::numeric_limits<int64_t>::max(),
                                std::numeric_limits<int64_t>::min()};

Json ElementOf(Choices& choices, const Field& field, int depth) {
  if (choices.OneIn(40)) return AnyValue(choices, depth);
  switch (field.kind) {
    case FieldKind::kInteger:
    case FieldKind::kNumber:
      return choices.Of(kNumbers);
    case FieldKind::kBoolean:
      return choices.OneIn(2);
    case FieldKind::kIntOrString:
      return choices.OneIn(2) ? Json(choices.Of(kNumbers)) : Json(choices.Text());
    case FieldKind::kStrings:
      return Json::array({choices.Text()});
    case FieldKind::kRaw:
      return AnyValue(choices, depth);
    case FieldKind::kObject: {
      Json object = Json::object();
      for (size_t i = depth < kMaxDepth ? choices.Below(4) : 0; i > 0; --i)
        Edit(choices, field.definition, object, depth + 1);
      return object;
    }
    default:
      return choices.Text();
  }
}

// Many elements from few bytes, for whatever is worse than linear.
void Repeat(Choices& choices, Json& list) {
  const Json element = list.back();
  const size_t count =
      std::min<size_t>(choices.Below(256) * 2, kMaxRepeatedBytes / MeasureJson(element).bytes);
  const bool distinct = choices.OneIn(2);
  for (size_t i = 0; i < count; ++i) {
    list.push_back(element);
    if (distinct && element.is_string()) list.back() = StrCat("n", i);
    if (distinct && element.contains("name")) list.back()["name"] = StrCat("n", i);
  }
}

void EditField(Choices& choices, const Field& field, Json& value, int depth) {
  Json* element = &value;
  if (field.shape == FieldShape::kList) {
    if (!value.is_array()) value = Json::array();
    if (!value.empty() && choices.OneIn(30)) return Repeat(choices, value);
    element = &value[choices.Below(value.size() + 1)];
  } else if (field.shape == FieldShape::kMap) {
    if (!value.is_object()) value = Json::object();
    element = &value[value.empty() || choices.OneIn(2) ? choices.Text() : value.begin().key()];
  }
  if (element->is_object() && field.kind == FieldKind::kObject)
    return Edit(choices, field.definition, *element, depth + 1);
  *element = ElementOf(choices, field, depth);
}

}  // namespace

size_t Choices::Below(size_t limit) {
  if (input_.empty() || limit <= 1) return 0;
  const size_t byte = input_.front();
  input_ = input_.subspan(1);
  return byte % limit;
}

std::string Choices::Text() {
  if (!OneIn(6)) return Of(kWords);
  std::string text;
  for (size_t i = Below(24); i > 0; --i) text += static_cast<char>(Below(256));
  if (OneIn(20)) text.resize(Below(256) * 16, 'a');
  return text;
}

Json AnyValue(Choices& choices, int depth) {
  switch (choices.Below(depth < kMaxDepth ? 8 : 5)) {
    case 0:
      return choices.Text();
    case 1:
      return choices.Of(kNumbers);
    case 2:
      return choices.OneIn(2);
    case 3:
      return nullptr;
    case 4:
      return 1e300;
    case 5:
      return Json::array({AnyValue(choices, depth + 1)});
    case 6:
      return Json::object();
    default: {
      Json object;
      const std::string key = choices.Text();
      object[key] = AnyValue(choices, depth + 1);
      return object;
    }
  }
}

void Edit(Choices& choices, const Definition* definition, Json& object, int depth) {
  if (object.is_array() && !object.empty())
    return Edit(choices, definition, object[choices.Below(object.size())], depth + 1);
  if (!object.is_object()) {
    object = AnyValue(choices, depth);
    return;
  }
  const bool has_fields = definition != nullptr && !definition->fields.empty();
  std::string name;
  if (!object.empty() && !choices.OneIn(3)) {
    name = std::next(object.begin(), static_cast<ptrdiff_t>(choices.Below(object.size()))).key();
  } else {
    name = has_fields && !choices.OneIn(12) ? choices.Of(definition->fields).name : choices.Text();
  }
  const Field* field = has_fields ? definition->FindField(name) : nullptr;
  if (choices.OneIn(16)) {
    object.erase(name);
  } else if (field != nullptr) {
    EditField(choices, *field, object[name], depth);
  } else {
    Edit(choices, nullptr, object[name], depth + 1);
  }
}

std::string AnyPointer(Choices& choices, const Json& object) {
  std::string pointer;
  for (const Json* at = &object; at->is_structured() && !at->empty() && !choices.OneIn(5);) {
    const size_t index = choices.Below(at->size());
    const auto member = std::next(at->begin(), static_cast<ptrdiff_t>(index));
    StrAppend(&pointer, "/", at->is_object() ? member.key() : StrCat(index));
    at = &*member;
  }
  return choices.OneIn(4) ? StrCat(pointer, "/", choices.OneIn(2) ? "-" : choices.Text()) : pointer;
}

}  // namespace pintle::server::kube::fuzz
