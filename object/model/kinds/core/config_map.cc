#include "object/model/document/path.h"
#include "object/model/kinds/field_error.h"
#include "object/model/kinds/kinds.h"
#include "object/model/kinds/row_parts.h"
#include "object/model/kinds/typed_equal.h"
#include "object/model/kinds/validation.h"
#include "object/names.h"

namespace pintle::model {
namespace {

constexpr size_t kMaxConfigMapBytes = 1024 * 1024;

// Keys are well formed and unique over both maps; the sum of all values is bounded.
void ValidateData(const Json& object, FieldErrors& errors) {
  size_t bytes = 0;
  const Json& binary = At(object, {"binaryData"});
  for (const char* name : {"data", "binaryData"}) {
    const Json& data = At(object, {name});
    if (!data.is_object()) continue;
    for (const auto& [key, value] : data.items()) {
      const std::string field = Keyed(name, key);
      AddComplaints(errors, field, key, CheckConfigKey(key));
      if (&data != &binary && At(binary, {key}).is_string()) {
        AddInvalid(errors, field, key, "duplicate of key present in binaryData");
      }
      const size_t size = value.get_ref<const std::string&>().size();
      bytes += &data == &binary ? DecodedSize(value) : size;
    }
  }
  if (bytes > kMaxConfigMapBytes) AddTooLong(errors, "[]", static_cast<int>(kMaxConfigMapBytes));
}

void ValidateConfigMap(const Json& object, const Json* old, FieldErrors& errors) {
  ValidateData(object, errors);
  if (old == nullptr || At(*old, {"immutable"}) != true) return;
  constexpr const char* kFixed = "field is immutable when `immutable` is set";
  if (At(object, {"immutable"}) != true) AddForbidden(errors, "immutable", kFixed);
  for (const char* name : {"data", "binaryData"}) {
    if (!StringMapsEqual(At(object, {name}), At(*old, {name}))) AddForbidden(errors, name, kFixed);
  }
}

std::vector<Json> ConfigMapCells(const Json& object) {
  return {StringAt(object, {"metadata", "name"}),
          At(object, {"data"}).size() + At(object, {"binaryData"}).size(), ObjectAge(object)};
}

}  // namespace

Resource ConfigMapRow() {
  Resource row = PlainRow("", "io.k8s.api.core.v1", "ConfigMap", "configmaps");
  row.short_names = {"cm"};
  row.validate = ValidateConfigMap;
  row.columns = {NameColumn(), {"Data", "string", "", "Number of keys.", 0}, AgeColumn()};
  row.row = ConfigMapCells;
  row.row_reads = {"metadata.name", "metadata.creationTimestamp", "data.*", "binaryData.*"};
  return row;
}

}  // namespace pintle::model
