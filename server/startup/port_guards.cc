#include "server/startup/port_guards.h"

#include <algorithm>
#include <filesystem>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "base/advice.h"
#include "base/error_list.h"
#include "base/small_file.h"
#include "server/config/api_urls.h"
#include "server/keyring/member_certificates.h"

namespace pintle::server {
namespace {

absl::Status OpenedPort(const std::string& error, const std::string& advice) {
  return base::WithAdvice(absl::FailedPreconditionError(error), advice);
}

absl::Status CheckPlainUrls(const char* flag, const std::vector<Url>& urls) {
  absl::Status errors;
  for (const Url& url : urls) {
    if (url.tls() || IsLoopback(url)) continue;
    base::AddErrors(errors, OpenedPort(absl::StrCat("--", flag, "=", url.text,
                                                    " would let other machines in without the "
                                                    "certificate that --keyring requires"),
                                       "use https, or a loopback address"));
  }
  return errors;
}

// The base64 text of each. A pipe is left to the TLS policy, since it can be read only once.
std::set<std::string> CertificatesInFile(const std::string& path) {
  std::set<std::string> certificates;
  if (std::error_code ignored; !std::filesystem::is_regular_file(path, ignored)) return {};
  std::string text = base::ReadOrEmpty(path);
  std::erase_if(text, absl::ascii_isspace);
  const std::vector<std::string> parts = absl::StrSplit(text, "-----BEGINCERTIFICATE-----");
  for (size_t i = 1; i < parts.size(); ++i)
    certificates.insert(parts[i].substr(0, parts[i].find('-')));
  return certificates;
}

bool AlsoIssuesToClients(const std::string& ca_file, const Config& config) {
  const std::set<std::string> peer_cas = CertificatesInFile(ca_file);
  const std::string directory = keyring::CertificateFolder(config.data_dir);
  for (const std::string& path : {config.client_tls.trusted_ca_file, config.api.tls.trusted_ca_file,
                                  directory + "/etcd-ca.crt", directory + "/kubernetes-ca.crt"}) {
    if (std::ranges::any_of(CertificatesInFile(path),
                            [&](const std::string& ca) { return peer_cas.contains(ca); }))
      return true;
  }
  return false;
}

absl::Status CheckOwnPeerCertificate(const Config& config) {
  const net::TlsOptions& peers = config.peer_tls;
  // The keyring's CA would keep the port closed, but also to the members that have such a file.
  if (peers.trusted_ca_file.empty()) {
    return OpenedPort(
        "--peer-cert-file without --peer-trusted-ca-file would open the peer port, which --keyring "
        "keeps closed",
        "set --peer-trusted-ca-file to the CA of the members' certificates, or remove "
        "--peer-cert-file and --peer-key-file to use the keyring's");
  }
  if (!peers.allowed_common_names.empty() || !peers.allowed_hostnames.empty() ||
      !AlsoIssuesToClients(peers.trusted_ca_file, config))
    return absl::OkStatus();
  return OpenedPort(
      "--peer-cert-file would let clients act as members, because --peer-trusted-ca-file has a CA "
      "that also issues their certificates",
      "name the members with --peer-cert-allowed-cn or --peer-cert-allowed-hostname");
}

}  // namespace

absl::Status CheckKeyringPorts(const Config& config) {
  if (config.keyring.empty()) return absl::OkStatus();
  absl::Status errors = CheckPlainUrls("listen-client-urls", config.listen_client_urls);
  base::AddErrors(errors,
                  CheckPlainUrls("listen-client-http-urls", config.listen_client_http_urls));
  base::AddErrors(errors, CheckPlainUrls("listen-peer-urls", config.listen_peer_urls));
  base::AddErrors(errors, CheckOwnPeerCertificate(config));
  return errors;
}

}  // namespace pintle::server
