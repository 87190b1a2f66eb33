// Peer protocol 2, which release 1.2.0 speaks, as a translation from and to the messages of
// protocol 3 (docs/formats/peers.md#protocol-2). Pure, and without state.
//
// The caller checks a decoded message's limits, as it does for protocol 3.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "raft/message.h"

namespace pintlepb {
class PeerMessage;
}

namespace pintle::server::replica::previous_release {

inline constexpr uint32_t kPeerProtocol = 2;
// Its facts show a hanging archive only by an error that begins with this text.
inline constexpr std::string_view kStuckArchiveError = "still waiting";

// Appends the frame's body to `body`, and returns its kind.
uint8_t EncodePeerFrame(const pintlepb::PeerMessage& message, std::string& body);
// False: the kind is unknown, or the body is malformed. Release 1.1.0 also names version 2, but
// lacks process IDs and obeys any decision on its timeline; its handshake is decoded as version 1.
bool DecodePeerFrame(uint8_t kind, std::string_view body, pintlepb::PeerMessage& message);
// DecodePeerFrame limits the records of such a frame, so it may have any size.
bool IsRecordResponse(uint8_t kind, std::string_view body);

// Protocol 2 has one byte more in an AppendEntriesResponse. `out` ends with the encoded `message`.
void AddRepeatedFlag(const raft::Message& message, std::string& out);
// The result points into `bytes` or into `copy`.
std::string_view WithoutRepeatedFlag(std::string_view bytes, std::string& copy);

}  // namespace pintle::server::replica::previous_release
