// Reads a hello in the fixed layout of peer protocol 2 (docs/formats/peers.md#fixed-hello).
// Release 1.3.0 sends it while it has no member list at feature level 6, and always to members that
// a recovery has dropped. It offers protocol 3 there too, and understands a response in that. Pure.
#pragma once

#include <string_view>

namespace pintlepb {
class Hello;
}

namespace pintle::server::replica {

// False: the body is malformed. The caller checks the message's limits.
bool DecodeFixedHello(std::string_view body, pintlepb::Hello& hello);

}  // namespace pintle::server::replica
