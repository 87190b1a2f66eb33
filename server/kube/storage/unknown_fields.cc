#include "server/kube/storage/unknown_fields.h"

#include <algorithm>
#include <string_view>

#include "object/model/codec/decode.h"
#include "object/text.h"

namespace pintle::server::kube {
namespace {

bool WasRemoved(const Definition& owner, std::string_view name) {
  return std::ranges::count(owner.removed_fields, name, &Field::name) > 0;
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
  return std::ranges::count(field.owner->removed_fields, field.number, &Field::number) > 0;
}

std::string FindUnknownField(const Definition& definition, const Json& object) {
  std::string path;
  return FindInObject(definition, object, path) ? path.substr(1) : path;
}

}  // namespace pintle::server::kube
