// Members and their addresses, as operators type them. Pure.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "server/process/keyring/keyring.h"

namespace pintle::server::keyring {

// Each text is "NAME=HOST[,HOST]". INVALID_ARGUMENT also for a host with a port.
absl::StatusOr<Members> ParseMembers(const std::vector<std::string>& texts);

// The text is NAME=HOST[,HOST], and not only a name or only hosts.
bool HasNameAndHosts(const std::string& text);

// Like ParseMembers for one member, whose name may be left out and is then its first host.
absl::StatusOr<std::pair<std::string, std::vector<std::string>>> ParseMember(
    const std::string& text);

// Where a member at `host` serves the API by default.
std::string DefaultApiUrl(const std::string& host);

// `hosts`, followed by the further addresses that all of at least two `members` have, such as a
// load balancer's.
std::vector<std::string> WithSharedHosts(std::vector<std::string> hosts, const Members& members);

}  // namespace pintle::server::keyring
