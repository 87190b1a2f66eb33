// The keyring with which a command issues credentials for the Kubernetes API, and that API's URL.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "server/cli/command/context.h"

namespace pintle::server::cli {

struct ApiKeyring {
  keyring::Keyring keyring;
  std::string url;                     // empty if the operator has given one
  std::optional<Installation> member;  // on this machine
};
// From --keyring, or else the member's.
absl::StatusOr<ApiKeyring> FindApiKeyring(Context& context, bool has_url);

// Every member's URL, by name: as the cluster lists them or, if it cannot be asked, the keyring.
// `own` is set to the name that has `found.url`.
std::map<std::string, std::string> ApiUrlsOf(const ApiKeyring& found, std::string& own);

}  // namespace pintle::server::cli
