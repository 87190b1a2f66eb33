// Impersonation: who may, asks as somebody else (kubectl --as, --as-group), by the headers
// Impersonate-User, -Group, -Uid and -Extra-<key>.
#pragma once

#include "server/kube/handlers/filters/filter.h"

namespace pintle::server::kube {

// Replaces the pass's user. Responds 403 when a permission is missing, and 400 when the headers
// make no sense.
void Impersonate(const PassPtr& pass);

}  // namespace pintle::server::kube
