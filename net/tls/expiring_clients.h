// The certificates that this process's clients have used within the last day, and that expire soon.
// `pintle status` reports them. Only the 32 that expire first are kept. Any thread.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "absl/time/time.h"
#include "net/io/peer_identity.h"

namespace pintle::net {

inline constexpr absl::Duration kClientExpiryWarning = absl::Hours(30 * 24);
// The organization of a certificate that is issued for one run of a command, and is not reported.
inline constexpr char kOneRunOrganization[] = "pintle:one-run";

// At its handshake, and again while the connection lasts. A handshake with a renewed certificate
// replaces the entry of its name and host.
void NoteClientCertificate(const PeerIdentity& client, bool is_handshake, absl::Time now);
// The Unix time of each expiry, by common name and host. Names are as the clients sent them.
std::map<std::pair<std::string, std::string>, int64_t> ExpiringClients(absl::Time now);

}  // namespace pintle::net
