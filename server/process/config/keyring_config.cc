#include "server/process/config/keyring_config.h"

#include <algorithm>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/address.h"
#include "base/status_macros.h"
#include "object/yaml_text.h"
#include "server/process/config/default_host.h"
#include "server/process/config/flag_setters.h"
#include "server/process/keyring/keyring.h"
#include "server/process/keyring/member_certificates.h"

namespace pintle::server {
namespace {

constexpr uint16_t kPeerPort = 2380;
constexpr uint16_t kClientPort = 2379;
constexpr uint16_t kApiPort = 6443;

std::string UrlOf(const std::string& host, uint16_t port) {
  return "https://" + base::JoinHostPort(host, port);
}

void ListenEverywhere(std::vector<Url>& urls, uint16_t port) {
  if (urls.empty()) urls.push_back(*ParseUrl(UrlOf("0.0.0.0", port)));
}

// With listen-peer-urls, but no other peer setting. Without the list, CheckKeyringFitsData rejects
// a member that has no data.
bool KeepsMemberList(const Config& config, const keyring::Keyring& keyring) {
  if (keyring.members.size() == 1) return false;
  const auto is_as_listed = [](const Url& url) {
    return url.scheme == "https" && url.port == kPeerPort;
  };
  return (keyring.is_shared() || keyring.members.contains(config.name)) &&
         std::ranges::any_of(config.listen_peer_urls, is_as_listed);
}

// An operator's own certificate replaces only the pair: without a CA, a port lets everybody in.
void UsePair(net::TlsOptions& tls, const std::string& stem) {
  if (tls.trusted_ca_file.empty()) tls.trusted_ca_file = stem + "-ca.crt";
  if (!tls.cert_file.empty()) return;
  tls.cert_file = stem + ".crt";
  tls.key_file = stem + ".key";
}

void UsePeerPair(Config& config, const std::string& stem) {
  net::TlsOptions& tls = config.peer_tls;
  if (!tls.cert_file.empty()) return;  // it needs a CA of its own: see CheckKeyringPorts
  UsePair(tls, stem);
  if (!tls.allowed_hostnames.empty() || !tls.allowed_common_names.empty()) return;
  // The same CA issues the clients' certificates. A member's name is better proof than its address.
  tls.allowed_common_names = {keyring::kMemberCommonName};
  config.peer_skip_client_san_verification = true;
}

}  // namespace

std::string PeerUrlOf(const std::string& host) { return UrlOf(host, kPeerPort); }

std::string GrownMarkerPath(const Config& config) { return config.keyring + ".grown"; }

void SetIdentity(Config& config, const std::string& name, const std::vector<std::string>& hosts) {
  config.own_hosts = hosts;
  if (config.implied.name) config.name = name;
  if (config.implied.client_urls) config.advertise_client_urls = {UrlOf(hosts[0], kClientPort)};
  if (!config.implied.peers) return;
  const InitialMember self{config.name, {PeerUrlOf(hosts[0])}};
  config.initial_advertise_peer_urls = self.peer_urls;
  std::vector<InitialMember>& listed = config.initial_cluster;
  if (!config.is_listed) listed.pop_back();  // an earlier identity
  config.is_listed = std::ranges::any_of(listed, [&](const InitialMember& each) {
    return each.name == self.name && each.peer_urls == self.peer_urls;
  });
  if (config.is_listed) return;
  std::erase_if(listed, [&](const InitialMember& each) {
    return each.name == self.name || each.peer_urls == self.peer_urls;
  });
  listed.push_back(self);
}

absl::StatusOr<std::vector<std::string>> CertificateHostsOf(const Config& config) {
  if (!config.tls_san.empty()) {
    PINTLE_RETURN_IF_ERROR(keyring::CheckMembers({{"tls-san", config.tls_san}}));
  }
  std::vector<std::string> hosts = config.own_hosts;
  const auto add = [&hosts](const std::string& host) {
    if (host != "0.0.0.0" && std::ranges::count(hosts, host) == 0) hosts.push_back(host);
  };
  for (const auto* urls : {&config.initial_advertise_peer_urls, &config.advertise_client_urls}) {
    for (const std::string& text : *urls) {
      const absl::StatusOr<Url> url = ParseUrl(text);
      if (url.ok() && url->scheme == "https") add(url->host);
    }
  }
  std::ranges::for_each(config.tls_san, add);
  return hosts;
}

void ApplyKeyring(Config& config, const keyring::Keyring& keyring) {
  const Config defaults;
  config.implied.name = config.name == defaults.name;
  if (config.implied.name && !keyring.is_shared()) config.name = keyring.member;
  config.implied.client_urls =
      config.listen_client_urls.empty() && config.advertise_client_urls.empty();
  if (!config.implied.client_urls && config.advertise_client_urls.empty()) {
    config.warnings.emplace_back(
        "with listen-client-urls, the keyring's address may not be advertised, and other machines' "
        "commands may not find this member: set advertise-client-urls");
  }
  config.implied.peers = config.initial_cluster.empty() &&
                         config.initial_advertise_peer_urls.empty() &&
                         (config.listen_peer_urls.empty() || KeepsMemberList(config, keyring));
  if (config.implied.peers) {
    for (const auto& [name, hosts] : keyring.members)
      config.initial_cluster.push_back({name, {PeerUrlOf(hosts.front())}});
  }
  std::vector<std::string> hosts =
      keyring.HostsOf(keyring.members.contains(config.name) ? config.name : keyring.member);
  if (hosts.empty()) {  // until the join record gives one
    const std::string host = DefaultHost();
    hosts = {host.empty() ? "127.0.0.1" : host};
  }
  SetIdentity(config, config.name, hosts);
  if (keyring.is_shared() && !config.implied.peers && !config.implied.client_urls)
    config.own_hosts.clear();
  ListenEverywhere(config.listen_client_urls, kClientPort);
  ListenEverywhere(config.listen_peer_urls, kPeerPort);
  ListenEverywhere(config.api_listen_urls, kApiPort);
  if (config.initial_cluster_token == defaults.initial_cluster_token) {
    config.initial_cluster_token = keyring.cluster_token;
  }
}

std::string SmallMemberConfig(const keyring::Keyring& keyring, const std::string& stem) {
  std::string text;
  const auto add = [&text](const char* key, const std::string& value) {
    absl::StrAppend(&text, key, ": ", YamlText(value), "\n");
  };
  const auto add_tls = [&](const char* key) {
    absl::StrAppend(&text, key, ":\n");  // with a CA, certificates are required
    add("  cert-file", stem + ".crt");
    add("  key-file", stem + ".key");
    add("  trusted-ca-file", stem + "-ca.crt");
  };
  const std::string host = keyring.HostsOf(keyring.member).front();
  std::vector<std::string> members;
  for (const auto& [name, hosts] : keyring.members)
    members.push_back(absl::StrCat(name, "=", PeerUrlOf(hosts.front())));
  add("name", keyring.member);
  add("data-dir", "/var/lib/pintle");
  text += "avoid-leadership: true\n";
  add("listen-client-urls", UrlOf("0.0.0.0", kClientPort));
  add("advertise-client-urls", UrlOf(host, kClientPort));
  add("listen-peer-urls", UrlOf("0.0.0.0", kPeerPort));
  add("initial-advertise-peer-urls", PeerUrlOf(host));
  add("initial-cluster", absl::StrJoin(members, ","));
  add("initial-cluster-token", keyring.cluster_token);
  add_tls("client-transport-security");
  add_tls("peer-transport-security");
  text += "  client-cert-auth: true\n";
  // As in UseKeyringCertificates.
  absl::StrAppend(&text, "  allowed-cn: [", keyring::kMemberCommonName,
                  "]\n  skip-client-san-verification: true\n");
  return text;
}

void UseKeyringCertificates(Config& config) {
  if (config.keyring.empty()) return;
  const std::string folder = keyring::CertificateFolder(config.data_dir);
  UsePair(config.client_tls, folder + "/etcd");
  UsePeerPair(config, folder + "/etcd");
  UsePair(config.api.tls, folder + "/kubernetes");
  ApiConfig& api = config.api;
  if (api.kubelet_client_certificate.empty()) {
    api.kubelet_client_certificate = folder + "/kubelet-client.crt";
    api.kubelet_client_key = folder + "/kubelet-client.key";
  }
  // The operator's CA would not trust the keyring's certificate.
  if (!api.proxy_client_cert_file.empty() || !api.requestheader_client_ca_file.empty()) return;
  api.proxy_client_cert_file = folder + "/front-proxy.crt";
  api.proxy_client_key_file = folder + "/front-proxy.key";
  api.requestheader_client_ca_file = folder + "/front-proxy-ca.crt";
  api.requestheader_allowed_names.emplace_back(keyring::kProxyCommonName);
}

}  // namespace pintle::server
