#include "server/process/keyring/member_addresses.h"

#include <arpa/inet.h>

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "base/address.h"
#include "base/status_macros.h"

namespace pintle::server::keyring {
namespace {

// What looks like an IP address must be one.
bool IsMistypedAddress(const std::string& host) {
  in6_addr parsed{};
  if (host.find(':') != std::string::npos)
    return inet_pton(AF_INET6, host.substr(0, host.find('%')).c_str(), &parsed) != 1;
  return host.find_first_not_of("0123456789.") == std::string::npos &&
         inet_pton(AF_INET, host.c_str(), &parsed) != 1;
}

}  // namespace

absl::StatusOr<Members> ParseMembers(const std::vector<std::string>& texts) {
  Members members;
  for (const std::string& text : texts) {
    const std::pair<std::string, std::string> parts = absl::StrSplit(text, absl::MaxSplits('=', 1));
    if (parts.first.empty() || parts.second.empty())
      return absl::InvalidArgumentError(
          absl::StrCat("'", text, "' is not of the form member=host"));
    const std::vector<std::string> hosts = absl::StrSplit(parts.second, ',');
    if (const auto bad = std::ranges::find_if(hosts, IsMistypedAddress); bad != hosts.end()) {
      return absl::InvalidArgumentError(absl::StrCat(
          "member ", parts.first, ": '", *bad,
          "' is not a valid hostname or IP address; give it without a scheme or port"));
    }
    if (!members.emplace(parts.first, hosts).second)
      return absl::InvalidArgumentError(absl::StrCat("member ", parts.first, " is listed twice"));
  }
  return members;
}

bool HasNameAndHosts(const std::string& text) { return text.find('=') != std::string::npos; }

absl::StatusOr<std::pair<std::string, std::vector<std::string>>> ParseMember(
    const std::string& text) {
  const std::string name = HasNameAndHosts(text) ? "" : text.substr(0, text.find(',')) + "=";
  PINTLE_ASSIGN_OR_RETURN(const Members one, ParseMembers({name + text}));
  PINTLE_RETURN_IF_ERROR(CheckMembers(one));
  return *one.begin();
}

std::string DefaultApiUrl(const std::string& host) {
  return "https://" + base::JoinHostPort(host, 6443);
}

std::vector<std::string> WithSharedHosts(std::vector<std::string> hosts, const Members& members) {
  if (members.size() < 2) return hosts;
  for (const std::string& host : members.begin()->second) {
    const bool shared = std::ranges::all_of(members, [&host](const auto& member) {
      return std::ranges::count(member.second, host) > 0 && member.second.front() != host;
    });
    if (shared && std::ranges::count(hosts, host) == 0) hosts.push_back(host);
  }
  return hosts;
}

}  // namespace pintle::server::keyring
