// MemberCertificates: what a member shows and believes, made of its keyring into
// <data-dir>/fixtures/keyring, and made anew in time. Whoever listens or dials reads the files
// again when they change (net/tls/tls_policy.h).
//
//   etcd-ca.crt          kubernetes-ca.crt     the authorities
//   etcd.crt etcd.key                          for clients and the other members
//   kubernetes.crt kubernetes.key              for users of the API
//   front-proxy.crt front-proxy.key            for servers that it passes requests on to
#pragma once

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "server/process/keyring/keyring.h"

namespace pintle::server::keyring {

std::string CertificateFolder(const std::string& data_dir);
// Whether `path` is in such a directory, rather than one of the operator's own files.
bool IsMemberCertificate(const std::string& path);

// Writes what is missing, belongs to another keyring, or has less than a third of its time left.
// `service_address`: under which pods reach the API. Errors: one line for the operator.
absl::Status KeepMemberCertificates(const Keyring& keyring,
                                    const std::vector<std::string>& own_hosts,
                                    const std::string& folder, const std::string& service_address,
                                    absl::Time now);
// What etcd.crt and etcd.key hold, for a member that has no keyring to make them.
absl::StatusOr<net::CertifiedKey> MakeMemberCertificate(const Keyring& keyring,
                                                        absl::Duration lifetime, absl::Time now);

}  // namespace pintle::server::keyring
