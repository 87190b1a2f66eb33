// Volumes on storage that somebody else runs: what pods and persistent volumes check alike.
// Source: kube-apiserver, pkg/apis/core/validation. Pure; any thread.
#pragma once

#include <string>

#include "object/model/kinds/resource.h"

namespace pintle::model {

// Not in the schema, since upstream's errors have another path than the field.
void ValidateGceDisk(const Json& source, const std::string& field, FieldErrors& errors);
void ValidateIscsi(const Json& source, const std::string& field, FieldErrors& errors);
void ValidateFibreChannel(const Json& source, const std::string& field, FieldErrors& errors);
void ValidateFlocker(const Json& source, const std::string& field, FieldErrors& errors);
void ValidateFlexVolume(const Json& source, const std::string& field, FieldErrors& errors);
void ValidateAzureDisk(const Json& source, const std::string& field, FieldErrors& errors);

}  // namespace pintle::model
