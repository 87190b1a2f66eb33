// When a CRD is written: its rules must compile and be cheap enough in the worst case, and its
// defaults must pass its own schema. Pure; any thread.
#pragma once

#include <string>

#include "server/kube/resources/structural/schema.h"

namespace pintle::server::kube {

// `path`: of the schema in the CRD.
void ValidateRulesAndDefaults(const StructuralSchema& schema, const std::string& path,
                              cel::CompileBudget& budget, FieldErrors& errors);

}  // namespace pintle::server::kube
