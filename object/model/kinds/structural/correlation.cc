#include "object/model/kinds/structural/correlation.h"

namespace pintle::model {

Correlation Correlation::Member(std::string_view name) const {
  if (old_ == nullptr) return {};
  const StructuralSchema* schema = schema_->FindMember(name);
  const auto value = value_->find(name), old = old_->find(name);
  if (schema == nullptr || value == value_->end() || old == old_->end()) return {};
  return {*schema, *value, &*old};
}

Correlation Correlation::Item(size_t index) const {
  if (old_ == nullptr || !old_->is_array() || schema_->items == nullptr ||
      schema_->list_type != StructuralSchema::ListType::kMap)
    return {};
  if (!old_items_) {
    old_items_.emplace();
    for (const Json& item : *old_) old_items_->emplace(KeysOfItem(*schema_, item), &item);
  }
  const Json& item = (*value_)[index];
  const auto old = old_items_->find(KeysOfItem(*schema_, item));
  return {*schema_->items, item, old == old_items_->end() ? nullptr : old->second};
}

bool Correlation::IsUnchanged() const {
  if (!unchanged_) unchanged_ = old_ != nullptr && Compare();
  return *unchanged_;
}

bool Correlation::Compare() const {
  const bool has_keys =
      value_->is_array() && schema_->list_type == StructuralSchema::ListType::kMap;
  if (!has_keys && !value_->is_object()) return *value_ == *old_;
  if (!schema_->has_untyped_fields && IsSameFrozen(*value_, *old_)) return true;
  if (value_->type() != old_->type() || value_->size() != old_->size()) return false;
  size_t index = 0;
  for (auto it = value_->begin(); it != value_->end(); ++it) {
    if ((has_keys ? Item(index++) : Member(it.key())).IsUnchanged()) continue;
    // Items with the same key, stored under an earlier schema, cannot be told apart.
    const bool has_duplicates = old_items_ && old_items_->size() < old_->size();
    return has_duplicates && !schema_->has_untyped_fields && *value_ == *old_;
  }
  return true;
}

Json KeysOfItem(const StructuralSchema& list, const Json& item) {
  Json keys = Json::object();
  for (const std::string& name : list.rules().list_map_keys) {
    if (const auto key = item.find(name); key != item.end()) keys[name] = *key;
  }
  return keys;
}

}  // namespace pintle::model
