// The values of custom resources against their schema: cut, filled in and checked, in this order
// and in upstream's words. Pure functions; any thread. Depth is bounded by that of the schema, and
// where anything may stand, by that of the body (openapi/decode.h).
#pragma once

#include <string>
#include <vector>

#include "server/kube/resources/apiserver/structural_schema.h"

namespace pintle::server::kube {

// Cuts fields that the schema does not know. `unknown` (may be null) gets their paths. What every
// object has (apiVersion, kind, metadata) stays: `object` is one.
void PruneCustomObject(const StructuralSchema& schema, Json& object,
                       std::vector<std::string>* unknown);

// Defaults repeat for every list item. Defaulting stops once it has added this much, and validation
// rejects an object of this size.
inline constexpr size_t kMaxCustomObjectBytes = size_t{16} << 20;

// Fills in defaults, and drops nulls where none may stand.
void DefaultCustomValue(const StructuralSchema& schema, Json& value);

void ValidateCustomObject(const StructuralSchema& schema, const Json& object, FieldErrors& errors);

// The rules in x-kubernetes-validations, for objects that are good otherwise. `old` is null on
// create: rules about changes do not apply then.
void ValidateCustomRules(const StructuralSchema& schema, const Json& object, const Json* old,
                         FieldErrors& errors);

}  // namespace pintle::server::kube
