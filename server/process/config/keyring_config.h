// What a keyring says in place of flags: whoever starts with one needs no URL, no list of members
// and no certificate. What is given by flags wins.
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "server/process/config/config.h"

namespace pintle::server {

// Before defaults are filled in.
void ApplyKeyring(Config& config, const keyring::Keyring& keyring);
// Beside the keyring (server/process/startup/grown_marker.h).
std::string GrownMarkerPath(const Config& config);
// Gives the member this name and these hosts, of which it advertises the first, as far as the
// settings have left that to the keyring.
void SetIdentity(Config& config, const std::string& name, const std::vector<std::string>& hosts);
// What the keyring's certificates are valid for. An error: tls-san is invalid.
absl::StatusOr<std::vector<std::string>> CertificateHostsOf(const Config& config);
// The peer URL that a keyring implies for a member's host.
std::string PeerUrlOf(const std::string& host);
// Names the files that the member will make of it. Once the data-dir is known.
void UseKeyringCertificates(Config& config);
// A configuration file that joins the keyring's member to its cluster without the keyring: it has
// no API and avoids leadership. `stem`: of its .crt, .key and -ca.crt files, on its machine.
std::string SmallMemberConfig(const keyring::Keyring& keyring, const std::string& stem);

}  // namespace pintle::server
