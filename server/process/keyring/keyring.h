// Keyring: the secrets of a cluster: the authorities that vouch for its members and for users of
// the Kubernetes API, and the key under which the cluster's own secrets lie in the store. A shared
// keyring holds nothing else. One from `pintle certs NAME=HOST…` also lists the initial members.
//
// Certificates are not in it: each member makes its own, and new ones in time
// (member_certificates.h). Whoever has a keyring is the cluster; it is as secret as an authority's
// key. A plain value. Format: docs/formats/keyring.md.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "net/tls/certificates.h"

namespace pintle::server::keyring {

// What a rotation replaces (rotation.h).
struct Secrets {
  // Two CAs: certificates of etcd's clients open no API, and those of the API's users no store.
  net::CertifiedKey etcd_authority;
  net::CertifiedKey kubernetes_authority;
  std::string sealing_key;  // crypto/sealed.h
};

using Members = std::map<std::string, std::vector<std::string>>;

struct Keyring {
  std::string member;  // whose file it is, unless the settings name another; empty if shared
  // All of them, with the names and addresses under which each is reached; the first is told to
  // the others.
  Members members;
  std::string cluster_token;
  Secrets current;  // what the member signs with
  // Also trusted, during a rotation; at most one is set.
  std::optional<Secrets> next;
  std::optional<Secrets> previous;
  // For a member whose archive-key-file names the keyring. The first encrypts, and all decrypt.
  // Empty in a keyring from release 1.3.0 or earlier, whose archive must stay as it is.
  std::vector<std::string> archive_keys;  // in base64

  bool is_shared() const { return members.empty(); }
  bool is_rotating() const { return next || previous; }
  // Empty if it does not list that member.
  std::vector<std::string> HostsOf(const std::string& name) const;
  // `current` comes first.
  std::vector<const Secrets*> trusted() const;
  // The certificates of one of the two CAs, from all trusted secrets, as PEM.
  std::string Bundle(net::CertifiedKey Secrets::*authority) const;
  // Signs clients' certificates, so that they outlive a rotation in progress.
  const Secrets& newest() const { return next ? *next : current; }
};

// `suffix` ends the CAs' names.
absl::StatusOr<Secrets> MakeSecrets(const std::string& suffix, absl::Time now);

// As a line of a key file.
std::string MakeArchiveKey();

// A shared one.
absl::StatusOr<Keyring> MakeKeyring(absl::Time now);

// INVALID_ARGUMENT: there are none, or a name or a host is invalid.
absl::Status CheckMembers(const Members& members);

// For each member one, alike but for `member`. INVALID_ARGUMENT: a name or host that is none.
absl::StatusOr<std::vector<Keyring>> MakeKeyrings(
    const std::map<std::string, std::vector<std::string>>& members, absl::Time now);

// For members that join the cluster of `keyring`, or come back at another address.
absl::StatusOr<std::vector<Keyring>> MoreKeyrings(
    const Keyring& keyring, const std::map<std::string, std::vector<std::string>>& members);

// New keyrings for all members after `removed` have left and `added` have joined. INVALID_ARGUMENT:
// a removed name is not in `keyring`, or no member would remain.
absl::StatusOr<std::vector<Keyring>> KeyringsAfterRemoval(Keyring keyring,
                                                          const std::vector<std::string>& removed,
                                                          const Members& added);

std::string ToText(const Keyring& keyring);
// Errors are one line for the operator, with `path`.
absl::StatusOr<Keyring> ParseKeyring(const std::string& text, const std::string& path);
absl::StatusOr<Keyring> ReadKeyring(const std::string& path);

// How the members know each other under TLS; no client's certificate has this name.
inline constexpr char kMemberCommonName[] = "pintle-member";
// Nor this one: an aggregated API server believes its holder about who the user is.
inline constexpr char kProxyCommonName[] = "front-proxy-client";
// A client's certificate, for etcd's port or for the API.
absl::StatusOr<net::CertifiedKey> MakeClientCertificate(const net::CertifiedKey& authority,
                                                        const std::string& user,
                                                        const std::vector<std::string>& groups,
                                                        absl::Duration lifetime, absl::Time now);

}  // namespace pintle::server::keyring
