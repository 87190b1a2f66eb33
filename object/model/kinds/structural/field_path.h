// The paths in a rule's fieldPath and in selectableFields: ".spec.size", ".labels['a.b']".
// Pure; any thread.
#pragma once

#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "object/model/kinds/structural/schema.h"

namespace pintle::model {

struct FieldPath {
  std::string text;  // as errors name a field: "labels[a.b]"
  const StructuralSchema* schema = nullptr;
};

absl::StatusOr<FieldPath> ResolveFieldPath(const StructuralSchema& from, std::string_view path);

}  // namespace pintle::model
