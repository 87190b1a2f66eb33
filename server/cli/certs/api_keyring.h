// The keyring with which a command issues credentials for the Kubernetes API, and that API's URL.
#pragma once

#include <string>

#include "server/cli/command/context.h"

namespace pintle::server::cli {

struct ApiKeyring {
  keyring::Keyring keyring;
  std::string url;
};
// From --keyring, or else the member's.
absl::StatusOr<ApiKeyring> FindApiKeyring(Context& context);

}  // namespace pintle::server::cli
