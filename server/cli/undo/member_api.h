// The Kubernetes API of this machine's member, as an administrator.
#pragma once

#include <string>

#include "server/cli/host/installation.h"
#include "server/cli/undo/http_api.h"

namespace pintle::server::cli {

// It needs no credentials, or the keyring can issue them.
bool HasUsableApi(const Installation& member);
absl::StatusOr<HttpApi> ApiOfMember(const Installation& member, const std::string& user);

}  // namespace pintle::server::cli
