#include "server/cli/certs/api_keyring.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "server/cli/client/survey.h"
#include "server/process/config/keyring_config.h"
#include "server/process/keyring/member_addresses.h"
#include "server/replica/peers/peer_address.h"

namespace pintle::server::cli {

absl::StatusOr<ApiKeyring> FindApiKeyring(Context& context, bool has_url) {
  ApiKeyring found;
  const std::string& path = context.member.keyring;
  if (path.empty()) {
    PINTLE_ASSIGN_OR_RETURN(found.member, context.FindMemberInsteadOf("--keyring"));
    if (!found.member->keyring)
      return context.UsageError("--keyring is required: the member has none");
    if (!found.member->config.api_enabled) {
      return absl::FailedPreconditionError(
          "this member serves no Kubernetes API: api-enabled is false. For another member's, "
          "give --keyring and --server");
    }
    found.keyring = *found.member->keyring;
  } else {
    PINTLE_ASSIGN_OR_RETURN(found.keyring, keyring::ReadKeyring(path));
  }
  if (has_url) return found;
  if (!found.member) {  // the file need not describe the machine that uses it
    const absl::StatusOr<Installation> local = FindInstallation({.any_of_cluster = true});
    if (local.ok() && IsSameFile(local->config.keyring, path)) found.member = *local;
  }
  std::vector<std::string> hosts = found.keyring.HostsOf(found.keyring.member);
  if (found.member) {
    PINTLE_ASSIGN_OR_RETURN(hosts, CertificateHostsOf(found.member->config));
  }
  if (hosts.empty()) return context.UsageError("--server is required: the keyring lists no member");
  found.url = keyring::DefaultApiUrl(hosts.front());
  if (!path.empty()) return found;
  const auto& own = found.member->config.api_listen_urls;
  if (const auto secure = std::ranges::find_if(own, &Url::tls); secure != own.end())
    found.url = absl::StrCat(found.url.substr(0, found.url.rfind(':') + 1), secure->port);
  return found;
}

std::map<std::string, std::string> ApiUrlsOf(const ApiKeyring& found, std::string& own) {
  std::map<std::string, std::string> urls;
  for (const auto& [name, hosts] : found.keyring.members)
    urls[name] = keyring::DefaultApiUrl(hosts.front());
  own = found.member ? found.member->config.name : found.keyring.member;
  if (found.member && found.member->config.implied.peers) {
    const absl::StatusOr<Connector> connector = Connector::ForMember(*found.member, {});
    const auto survey =
        connector.ok() ? SurveyOwnCluster(*found.member, *connector) : connector.status();
    if (survey.ok()) urls.clear();
    const replica::MemberList list = survey.value_or(Survey()).list;
    for (const replica::ClusterMember& member : list.members) {
      for (const replica::PeerAddress& address : replica::PeerAddressesOf(member.peer_urls)) {
        if (!member.name.empty()) urls.emplace(member.name, keyring::DefaultApiUrl(address.host));
      }
    }
  }
  if (!found.url.empty()) urls[own] = found.url;
  return urls;
}

}  // namespace pintle::server::cli
