// Pruning and defaulting of custom resources. Pure; any thread. Depth is bounded by that of a
// request body (document/json_limits.h).
#pragma once

#include <string>
#include <vector>

#include "object/model/kinds/structural/schema.h"

namespace pintle::model {

struct PruneReport {
  std::vector<std::string> unknown;  // the paths of the first fields that were removed
  bool has_unknown_content = false;  // one of them is outside the metadata of embedded resources
  std::string error;                 // the first embedded resource that cannot be decoded
};

// Server-side apply keeps those that validation will reject.
enum class Nulls { kPrune, kKeep };

// Removes unknown fields, and nulls that are neither allowed nor defaulted. Also gives numbers and
// the metadata of embedded resources their canonical form. The object's own apiVersion, kind and
// metadata stay as they are.
PruneReport PruneCustomObject(const StructuralSchema& schema, Json& object,
                              Nulls nulls = Nulls::kPrune);
// The same for a part of an object.
PruneReport PruneCustomValue(const StructuralSchema& schema, Json& value);

// Defaults repeat for every list item. Defaulting stops once it has added this much, and validation
// rejects an object of this size.
inline constexpr size_t kMaxCustomObjectBytes = size_t{16} << 20;

void DefaultCustomValue(const StructuralSchema& schema, Json& value);

}  // namespace pintle::model
