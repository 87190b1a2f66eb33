// The rules for a CRD's spec.versions. `old` is null on create. Pure; any thread.
#pragma once

#include "object/model/kinds/resource.h"

namespace pintle::model {

void ValidateCustomVersions(const Json& crd, const Json* old, FieldErrors& errors);
void WarnOfUnknownFormats(const Json& crd, const Json* old, Warnings& warnings);

}  // namespace pintle::model
