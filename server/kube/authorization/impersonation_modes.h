// Whether a user may act as another: by the verb impersonate, or by constrained impersonation,
// which takes impersonate:<mode> on the identity and impersonate-on:<mode>:<verb> on what is then
// done. Pure but for the authorizer; any thread.
#pragma once

#include "server/kube/authorization/authorizer.h"

namespace pintle::server::kube {

// `request`: what is to be done, with the user who asks. `wanted`: as the headers name it. Returns
// that user with the groups that belong to it, or a 403.
Result<User> AuthorizeImpersonation(Authorizer& authorizer, const Attributes& request,
                                    const User& wanted);

// The same where everything is allowed.
User ImpersonatedUser(const User& requester, const User& wanted);

}  // namespace pintle::server::kube
