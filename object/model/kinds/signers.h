// Rules that certificate requests, trust bundles and their volumes share. Pure; any thread.
#pragma once

#include <cstdint>
#include <string>

#include "object/model/kinds/resource.h"

namespace pintle::model {

void ValidateSignerName(const std::string& name, const std::string& field, FieldErrors& errors);
// `signer` may be empty.
Complaints CheckTrustBundleName(const std::string& name, const std::string& signer);
// What a pod's volume passes on to the signer.
void ValidateUserAnnotations(const Json& annotations, const std::string& field,
                             FieldErrors& errors);
int64_t MaxPodCertificateSeconds(const std::string& signer);

}  // namespace pintle::model
