#include "server/process/keyring/member_certificates.h"

#include <algorithm>
#include <filesystem>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/small_file.h"
#include "base/status_macros.h"
#include "net/tls/private_file.h"

namespace pintle::server::keyring {
namespace {

constexpr absl::Duration kPairLives = absl::Hours(24 * 365);
constexpr absl::Duration kMadeBefore = absl::Minutes(5);

struct Pair {
  std::string name;
  std::string common_name;
  std::vector<std::string> hosts;
};

absl::Status KeepPair(const std::string& folder, const Pair& pair, const Keyring& keyring,
                      net::CertifiedKey Secrets::*which, absl::Time now) {
  const net::CertifiedKey& authority = keyring.current.*which;
  // It begins with the CA that signs, so it differs after each step of a rotation.
  const std::string bundle = keyring.Bundle(which);
  const std::string certificate = absl::StrCat(folder, "/", pair.name, ".crt");
  const std::string key = absl::StrCat(folder, "/", pair.name, ".key");
  const std::string names = absl::StrCat(folder, "/", pair.name, ".hosts");
  std::string hosts;
  for (const std::string& host : pair.hosts) absl::StrAppend(&hosts, host, "\n");
  const std::string there = base::ReadOrEmpty(certificate);
  const std::string above = absl::StrCat(folder, "/", pair.name, "-ca.crt");
  // The clock may be wrong in either direction, and the certificate must also be valid at the right
  // time. So it begins with its CA, and never ends before the one that it replaces.
  const absl::Time begins = net::BeginningOf(authority.certificate);
  now = std::max(now, begins);
  const absl::Time ends = std::max(now + kPairLives, net::EndOf(there));
  if (base::ReadOrEmpty(above) == bundle && !base::ReadOrEmpty(key).empty() &&
      base::ReadOrEmpty(names) == hosts && net::BeginningOf(there) <= now &&
      net::EndOf(there) - now > kPairLives / 3) {
    return absl::OkStatus();
  }
  PINTLE_ASSIGN_OR_RETURN(const net::CertifiedKey made,
                          net::MakeCertificate({.common_name = pair.common_name,
                                                .hosts = pair.hosts,
                                                .not_before = begins,
                                                .not_after = ends},
                                               &authority));
  // Until both are there the listeners keep what they have.
  PINTLE_RETURN_IF_ERROR(net::WritePrivately(key, made.key));
  PINTLE_RETURN_IF_ERROR(net::WritePrivately(certificate, made.certificate));
  PINTLE_RETURN_IF_ERROR(net::WritePrivately(names, hosts));
  return net::WritePrivately(above, bundle);  // last: it says that the rest is there
}

std::vector<std::string> HostsWithLoopback(std::vector<std::string> hosts) {
  for (const char* own : {"localhost", "127.0.0.1", "::1"}) hosts.emplace_back(own);
  return hosts;
}

}  // namespace

absl::StatusOr<net::CertifiedKey> MakeMemberCertificate(const Keyring& keyring,
                                                        absl::Duration lifetime, absl::Time now) {
  return net::MakeCertificate({.common_name = kMemberCommonName,
                               .hosts = HostsWithLoopback(keyring.HostsOf(keyring.member)),
                               .not_before = now - kMadeBefore,
                               .not_after = now + lifetime},
                              &keyring.current.etcd_authority);
}

std::string CertificateFolder(const std::string& data_dir) {
  return data_dir + "/fixtures/keyring";
}

bool IsMemberCertificate(const std::string& path) {
  return path.substr(0, path.rfind('/')).ends_with(CertificateFolder(""));
}

absl::Status KeepMemberCertificates(const Keyring& keyring,
                                    const std::vector<std::string>& own_hosts,
                                    const std::string& folder, const std::string& service_address,
                                    absl::Time now) {
  std::error_code error;
  std::filesystem::create_directories(folder, error);
  if (error) return absl::FailedPreconditionError(absl::StrCat(folder, ": ", error.message()));
  std::vector<std::string> hosts = HostsWithLoopback(own_hosts);
  PINTLE_RETURN_IF_ERROR(
      KeepPair(folder, {"etcd", kMemberCommonName, hosts}, keyring, &Secrets::etcd_authority, now));
  for (const char* name : {"kubernetes", "kubernetes.default", "kubernetes.default.svc",
                           "kubernetes.default.svc.cluster.local"}) {
    hosts.emplace_back(name);
  }
  if (!service_address.empty()) hosts.push_back(service_address);
  PINTLE_RETURN_IF_ERROR(KeepPair(folder, {"kubernetes", "kube-apiserver", hosts}, keyring,
                                  &Secrets::kubernetes_authority, now));
  // The default policy binds this user to system:kubelet-api-admin.
  PINTLE_RETURN_IF_ERROR(KeepPair(folder,
                                  {"kubelet-client", "system:kube-apiserver-kubelet-client", {}},
                                  keyring, &Secrets::kubernetes_authority, now));
  return KeepPair(folder, {"front-proxy", kProxyCommonName, {}}, keyring,
                  &Secrets::kubernetes_authority, now);
}

}  // namespace pintle::server::keyring
