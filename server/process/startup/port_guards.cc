#include "server/process/startup/port_guards.h"

#include <algorithm>
#include <filesystem>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/advice.h"
#include "base/crypto/pem_certificates.h"
#include "base/error_list.h"
#include "base/text_file.h"
#include "server/process/config/api_urls.h"
#include "server/process/keyring/member_certificates.h"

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

// A pipe is left to the TLS policy, since it can be read only once.
std::vector<crypto::PemBlock> CertificatesInFile(const std::string& path) {
  if (std::error_code ignored; !std::filesystem::is_regular_file(path, ignored)) return {};
  return crypto::ReadPemBlocks(base::ReadTextFile(path).value_or(""));
}

bool AlsoIssuesToClients(const std::string& ca_file, const Config& config) {
  const std::vector<crypto::PemBlock> peer_cas = CertificatesInFile(ca_file);
  const std::string directory = keyring::CertificateFolder(config.data_dir);
  for (const std::string& path : {config.client_tls.trusted_ca_file, config.api.tls.trusted_ca_file,
                                  directory + "/etcd-ca.crt", directory + "/kubernetes-ca.crt"}) {
    for (const crypto::PemBlock& ca : CertificatesInFile(path)) {
      // A client can send its intermediate CA along.
      const auto is_at_or_above = [&](const crypto::PemBlock& peer_ca) {
        return ca.der == peer_ca.der || crypto::IsSignedBy(ca.der, peer_ca.der);
      };
      if (std::ranges::any_of(peer_cas, is_at_or_above)) return true;
    }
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
