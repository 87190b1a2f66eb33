// Correlation: a value of an updated object, with the old value that it replaces. Fields belong
// together by name, and the items of a list of type map by their keys; other items have no old
// value. Owner and thread: one validation's.
#pragma once

#include <map>
#include <optional>
#include <string_view>

#include "object/model/kinds/structural/schema.h"

namespace pintle::model {

class Correlation {
 public:
  Correlation() = default;  // there is no old value
  Correlation(const StructuralSchema& schema, const Json& value, const Json* old)
      : schema_(&schema), value_(&value), old_(old) {}

  const Json* old() const { return old_; }
  Correlation Member(std::string_view name) const;
  Correlation Item(size_t index) const;

  // Ratcheting excuses such a value. As upstream, one with fields that have no schema never is.
  bool IsUnchanged() const;

 private:
  bool Compare() const;

  const StructuralSchema* schema_ = nullptr;
  const Json* value_ = nullptr;
  const Json* old_ = nullptr;
  mutable std::optional<std::map<Json, const Json*>> old_items_;
  mutable std::optional<bool> unchanged_;
};

// The key fields of an item in a list of type map.
Json KeysOfItem(const StructuralSchema& list, const Json& item);

}  // namespace pintle::model
