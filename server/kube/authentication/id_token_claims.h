// What the claims of an ID token with a good signature say, read as strictly as kube-apiserver
// reads them. Errors are 401. Pure; any thread.
#pragma once

#include <string>

#include "absl/time/time.h"
#include "object/model/kinds/status_error.h"
#include "server/kube/authentication/options.h"
#include "server/kube/meta/user.h"

namespace pintle::server::kube {

// Google's tokens may name it without a scheme.
std::string IssuerOf(const Json& claims);

// Whether the token is for one of the audiences, and valid at `now`.
Result<Done> CheckStandardClaims(const OidcOptions& options, const Json& claims, absl::Time now);

Result<UserPtr> UserOfClaims(const OidcOptions& options, const Json& claims);

}  // namespace pintle::server::kube
