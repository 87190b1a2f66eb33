#include "server/kube/storage/unknown_fields.h"

#include <algorithm>
#include <cstdint>
#include <string_view>

#include "object/text.h"
#include "server/kube/openapi/decode.h"

namespace pintle::server::kube {
namespace {

struct RemovedField {
  std::string_view type;
  uint32_t number;
  std::string_view name;
};
constexpr RemovedField kRemovedFields[] = {
    {"EphemeralVolumeSource", 2, "readOnly"},
    {"NetworkPolicy", 3, "status"},
    {"ObjectMeta", 15, "clusterName"},
    {"ObjectMeta", 16, "initializers"},
    {"ParentReference", 5, "uid"},
    {"PersistentVolumeClaimStatus", 6, "resizeStatus"},
    {"PodResourceClaim", 2, "source"},
    {"PodSpec", 42, "workloadRef"},
    {"ServiceSpec", 15, "ipFamily"},
    {"ServiceSpec", 16, "topologyKeys"},
    {"VolumeResourceRequirements", 3, "claims"},
};

bool WasRemoved(const Definition& owner, std::string_view name) {
  return std::ranges::any_of(kRemovedFields, [&](const RemovedField& each) {
    return each.type == owner.short_name && each.name == name;
  });
}

// These build `path` on the way back, so that an object without such a field costs no string.
bool FindInObject(const Definition& definition, const Json& object, std::string& path);

bool FindInValue(const Field& field, const Json& value, std::string& path) {
  if (field.shape == FieldShape::kSingle) return FindInObject(*field.definition, value, path);
  if (!value.is_structured()) return false;
  size_t index = 0;
  for (auto it = value.begin(); it != value.end(); ++it, ++index) {
    if (!FindInObject(*field.definition, *it, path)) continue;
    path.insert(0, StrCat("[", value.is_object() ? it.key() : StrCat(index), "]"));
    return true;
  }
  return false;
}

bool FindInObject(const Definition& definition, const Json& object, std::string& path) {
  if (!object.is_object() || IsDecodedText(definition, object)) return false;
  if (definition.either) {
    const Field* as_object = definition.FindField("object");
    return as_object != nullptr && FindInValue(*as_object, object, path);
  }
  for (const auto& [name, value] : object.get_ref<const Json::object_t&>()) {
    const Field* field = definition.FindField(name);
    const bool found = field == nullptr
                           ? !value.is_null() && !WasRemoved(definition, name)
                           : field->definition != nullptr && FindInValue(*field, value, path);
    if (!found) continue;
    path.insert(0, StrCat(".", name));
    return true;
  }
  return false;
}

}  // namespace

bool IsRemovedField(const UnknownNumber& field) {
  return std::ranges::any_of(kRemovedFields, [&](const RemovedField& each) {
    return each.type == field.owner->short_name && field.number == FieldNumber{{each.number}};
  });
}

std::string FindUnknownField(const Definition& definition, const Json& object) {
  std::string path;
  return FindInObject(definition, object, path) ? path.substr(1) : path;
}

}  // namespace pintle::server::kube
