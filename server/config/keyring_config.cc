#include "server/config/keyring_config.h"

#include <algorithm>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "base/address.h"
#include "base/status_macros.h"
#include "server/config/flag_setters.h"
#include "server/keyring/keyring.h"
#include "server/keyring/member_certificates.h"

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
  return config.name == keyring.member &&
         std::ranges::any_of(config.listen_peer_urls, is_as_listed);
}

// An operator's own certificate replaces only the pair: without a CA, a port lets everybody in.
// Returns whether such a certificate stands beside the keyring's CA.
bool UsePair(net::TlsOptions& tls, const std::string& stem) {
  const bool lacks_ca = tls.trusted_ca_file.empty();
  if (lacks_ca) tls.trusted_ca_file = stem + "-ca.crt";
  if (!tls.cert_file.empty()) return lacks_ca;
  tls.cert_file = stem + ".crt";
  tls.key_file = stem + ".key";
  return false;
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

absl::Status ApplyKeyring(Config& config, const keyring::Keyring* contents) {
  if (config.keyring.empty()) return absl::OkStatus();
  PINTLE_ASSIGN_OR_RETURN(const keyring::Keyring keyring,
                          contents != nullptr ? *contents : keyring::ReadKeyring(config.keyring));
  const Config defaults;
  if (config.name == defaults.name) config.name = keyring.member;
  const std::string& host = keyring.hosts().front();
  if (config.listen_client_urls.empty() && config.advertise_client_urls.empty()) {
    config.advertise_client_urls = {UrlOf(host, kClientPort)};
  } else if (config.advertise_client_urls.empty()) {
    config.warnings.emplace_back(
        "with listen-client-urls, the keyring's address may not be advertised, and other machines' "
        "commands may not find this member: set advertise-client-urls");
  }
  const bool own_peers = !config.initial_cluster.empty() ||
                         !config.initial_advertise_peer_urls.empty() ||
                         (!config.listen_peer_urls.empty() && !KeepsMemberList(config, keyring));
  if (!own_peers) {
    config.initial_advertise_peer_urls = {PeerUrlOf(host)};
    for (const auto& [name, hosts] : keyring.members) {
      config.initial_cluster.push_back({name, {PeerUrlOf(hosts.front())}});
    }
  }
  ListenEverywhere(config.listen_client_urls, kClientPort);
  ListenEverywhere(config.listen_peer_urls, kPeerPort);
  ListenEverywhere(config.api_listen_urls, kApiPort);
  if (config.initial_cluster_token == defaults.initial_cluster_token) {
    config.initial_cluster_token = keyring.cluster_token;
  }
  return absl::OkStatus();
}

std::string SmallMemberConfig(const keyring::Keyring& keyring, const std::string& stem) {
  std::string text;
  const auto add = [&text](const char* key, const std::string& value) {
    absl::StrAppend(&text, key, ": '", absl::StrReplaceAll(value, {{"'", "''"}}), "'\n");
  };
  const auto add_tls = [&](const char* key) {
    absl::StrAppend(&text, key, ":\n");  // with a CA, certificates are required
    add("  cert-file", stem + ".crt");
    add("  key-file", stem + ".key");
    add("  trusted-ca-file", stem + "-ca.crt");
  };
  std::vector<std::string> members;
  for (const auto& [name, hosts] : keyring.members)
    members.push_back(absl::StrCat(name, "=", PeerUrlOf(hosts.front())));
  add("name", keyring.member);
  add("data-dir", "/var/lib/pintle");
  text += "avoid-leadership: true\n";
  add("listen-client-urls", UrlOf("0.0.0.0", kClientPort));
  add("advertise-client-urls", UrlOf(keyring.hosts().front(), kClientPort));
  add("listen-peer-urls", UrlOf("0.0.0.0", kPeerPort));
  add("initial-advertise-peer-urls", PeerUrlOf(keyring.hosts().front()));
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
  config.client_keeps_keyring_ca = UsePair(config.client_tls, folder + "/etcd");
  UsePeerPair(config, folder + "/etcd");
  config.api_keeps_keyring_ca = UsePair(config.api.tls, folder + "/kubernetes");
  ApiConfig& api = config.api;
  if (api.kubelet_client_certificate.empty()) {
    api.kubelet_client_certificate = folder + "/kubelet-client.crt";
    api.kubelet_client_key = folder + "/kubelet-client.key";
  }
  if (!api.proxy_client_cert_file.empty()) return;
  api.proxy_client_cert_file = folder + "/front-proxy.crt";
  api.proxy_client_key_file = folder + "/front-proxy.key";
  api.requestheader_client_ca_file = folder + "/front-proxy-ca.crt";
  api.requestheader_allowed_names = {keyring::kProxyCommonName};
}

}  // namespace pintle::server
