#include "server/process/config/apiserver_store.h"

#include <ifaddrs.h>
#include <netdb.h>

#include <algorithm>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "server/process/config/api_urls.h"
#include "server/process/config/flag_setters.h"

namespace pintle::server {
namespace {

void AddAddress(const sockaddr* address, std::set<std::string>& addresses) {
  char text[NI_MAXHOST];
  if (address == nullptr || (address->sa_family != AF_INET && address->sa_family != AF_INET6))
    return;
  const socklen_t size = address->sa_family == AF_INET ? sizeof(sockaddr_in) : sizeof(sockaddr_in6);
  if (getnameinfo(address, size, text, sizeof text, nullptr, 0, NI_NUMERICHOST) == 0)
    addresses.insert(text);
}

std::set<std::string> AddressesOfHost(const std::string& host) {
  std::set<std::string> addresses;
  addrinfo* found = nullptr;
  if (getaddrinfo(host.c_str(), nullptr, nullptr, &found) != 0) return addresses;
  for (const addrinfo* each = found; each != nullptr; each = each->ai_next)
    AddAddress(each->ai_addr, addresses);
  freeaddrinfo(found);
  return addresses;
}

std::set<std::string> AddressesOfMachine() {
  std::set<std::string> addresses;
  ifaddrs* found = nullptr;
  if (getifaddrs(&found) != 0) return addresses;
  for (const ifaddrs* each = found; each != nullptr; each = each->ifa_next)
    AddAddress(each->ifa_addr, addresses);
  freeifaddrs(found);
  return addresses;
}

// Another member's client URL is not configured here, so its host is taken with our port.
bool IsNamedInConfig(const Url& server, const Config& config) {
  std::vector<std::string> hosts = config.advertise_client_urls;
  for (const InitialMember& member : config.initial_cluster) {
    if (config.initial_cluster_given)
      hosts.insert(hosts.end(), member.peer_urls.begin(), member.peer_urls.end());
  }
  const bool is_known_host = std::ranges::any_of(hosts, [&](const std::string& text) {
    const absl::StatusOr<Url> url = ParseUrl(text);
    return url.ok() && url->host == server.host;
  });
  return std::ranges::count(config.advertise_client_urls, server.text) > 0 ||
         std::ranges::any_of(config.listen_client_urls, [&](const Url& own) {
           return own.port == server.port && (own.host == server.host || is_known_host);
         });
}

bool ReachesListener(const Url& server, const Config& config) {
  return std::ranges::any_of(config.listen_client_urls, [&](const Url& own) {
    if (own.port != server.port || own.local()) return false;
    const bool is_everywhere = own.host == "0.0.0.0" || own.host == "::";
    const std::set<std::string> listened =
        is_everywhere ? AddressesOfMachine() : AddressesOfHost(own.host);
    return (is_everywhere && IsLoopback(server)) ||
           std::ranges::any_of(AddressesOfHost(server.host),
                               [&](const std::string& each) { return listened.contains(each); });
  });
}

// A client takes all servers of one list for one cluster, so one match is enough.
bool IsOwnStore(const std::vector<std::string>& servers, const Config& config) {
  for (const auto matches : {IsNamedInConfig, ReachesListener}) {
    for (std::string text : servers) {
      if (text.ends_with('/')) text.pop_back();
      const absl::StatusOr<Url> url =
          ParseUrl(text.find("://") == std::string::npos ? "https://" + text : text);
      if (url.ok() && matches(*url, config)) return true;
    }
  }
  return false;
}

}  // namespace

absl::Status CheckSameStore(const ApiServerFlags& flags, const Config& config) {
  const char* flag = "--etcd-servers";
  for (const std::vector<std::string>& servers : flags.Stores()) {
    if (!servers.empty() && !IsOwnStore(servers, config))
      return absl::FailedPreconditionError(absl::StrCat(
          flag, " names another store than this member's cluster: ", absl::StrJoin(servers, ",")));
    flag = "--etcd-servers-overrides";
  }
  return absl::OkStatus();
}

void WarnOfEventStore(const ApiServerFlags& flags, Config& config) {
  const std::vector<std::string> servers = flags.EventStore();
  if (servers.empty() || IsOwnStore(servers, config)) return;
  config.warnings.push_back(
      absl::StrCat("--etcd-servers-overrides has no effect in Pintle: Events are kept in this "
                   "cluster, and those in ",
                   absl::StrJoin(servers, ","), " are not served"));
}

}  // namespace pintle::server
