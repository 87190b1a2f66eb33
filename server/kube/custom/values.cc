#include "server/kube/custom/values.h"

#include <utility>

#include "server/kube/openapi/json_limits.h"

namespace pintle::server::kube {
namespace {

constexpr size_t kMostUnknown = 100;  // are told

class Pruner {
 public:
  explicit Pruner(std::vector<std::string>* unknown) : unknown_(unknown) {}

  void Prune(const StructuralSchema& schema, Json& value, const std::string& at, bool is_object) {
    if (value.is_array()) {
      if (schema.items == nullptr) return;
      for (size_t i = 0; i < value.size(); ++i)
        Prune(*schema.items, value[i], at + "[" + std::to_string(i) + "]",
              schema.items->embedded_resource);
    } else if (value.is_object()) {
      PruneFields(schema, value, at, is_object);
    }
  }

 private:
  void PruneFields(const StructuralSchema& schema, Json& value, const std::string& at,
                   bool is_object) {
    for (auto it = value.begin(); it != value.end();) {
      const std::string path = at.empty() ? it.key() : at + "." + it.key();
      const bool everyones =
          is_object && (it.key() == "metadata" || it.key() == "kind" || it.key() == "apiVersion");
      const StructuralSchema* property = schema.FindProperty(it.key());
      if (property == nullptr) property = schema.additional.get();
      if (everyones) {
        ++it;
      } else if (property != nullptr) {
        Prune(*property, *it, path, property->embedded_resource);
        ++it;
      } else if (schema.keeps_unknown_fields || schema.any_additional) {
        ++it;
      } else {
        if (unknown_ != nullptr && unknown_->size() < kMostUnknown) unknown_->push_back(path);
        it = value.erase(it);
      }
    }
  }

  std::vector<std::string>* unknown_;
};

void FillDefaults(const StructuralSchema& schema, Json& value, size_t& added_bytes) {
  if (added_bytes > kMaxCustomObjectBytes) return;
  if (value.is_array()) {
    if (schema.items == nullptr) return;
    for (Json& item : value) FillDefaults(*schema.items, item, added_bytes);
    return;
  }
  if (!value.is_object()) return;
  for (const auto& property : schema.properties) {
    const StructuralSchema& field = *property.second;
    const auto found = value.find(property.first);
    const bool is_missing = found == value.end() || (found->is_null() && !field.nullable);
    if (!is_missing) continue;
    if (field.default_value != nullptr) {
      added_bytes += property.first.size() + MeasureJson(*field.default_value).bytes;
      value[property.first] = *field.default_value;
    } else if (found != value.end()) {
      value.erase(found);
    }
  }
  for (auto it = value.begin(); it != value.end() && added_bytes <= kMaxCustomObjectBytes; ++it) {
    const StructuralSchema* field = schema.FindProperty(it.key());
    if (field == nullptr) field = schema.additional.get();
    if (field == nullptr) continue;
    if (it->is_null() && !field->nullable && field->default_value != nullptr) {
      added_bytes += MeasureJson(*field->default_value).bytes;
      *it = *field->default_value;
    }
    FillDefaults(*field, *it, added_bytes);
  }
}

}  // namespace

void PruneCustomObject(const StructuralSchema& schema, Json& object,
                       std::vector<std::string>* unknown) {
  Pruner(unknown).Prune(schema, object, "", true);
}

void DefaultCustomValue(const StructuralSchema& schema, Json& value) {
  size_t added_bytes = 0;
  FillDefaults(schema, value, added_bytes);
}

}  // namespace pintle::server::kube
