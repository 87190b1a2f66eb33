// What admission and conversion webhooks have in common: where they are, and what they speak.
// Pure; any thread.
#pragma once

#include <string>

#include "object/model/kinds/resource.h"

namespace pintle::model {

void ValidateHookClient(const Json& client, const std::string& field, FieldErrors& errors);
bool HasInvalidCaBundle(const Json& client);
void ValidateReviewVersions(const Json& versions, const std::string& field, FieldErrors& errors);

// The first of `versions` that is "v1" or "v1beta1".
std::string PreferredReviewVersion(const Json& versions);

}  // namespace pintle::model
