// Whole frames for the messages of proto/pintle/peer.proto, in the connection's protocol version.
// A frame's kind tells its version, so decoding needs none. Pure.
//
// Decoders return false if the frame is malformed, exceeds a limit, or holds another message.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "server/replica/peers/peer_frame.h"

namespace pintlepb {
class PeerMessage;
}

namespace pintle::server::replica {

std::string EncodeFrame(const pintlepb::PeerMessage& message, uint32_t version);
bool DecodeFrame(const Frame& frame, pintlepb::PeerMessage& message);

// In the lowest version that it offers.
std::string EncodeHello(const Hello& hello);
bool DecodeHello(const Frame& frame, Hello& hello);
std::string EncodeHelloOk(const HelloOk& accepted);
bool DecodeHelloOk(const Frame& frame, HelloOk& accepted);
std::string EncodeHelloRefused(const HelloRefused& refused, uint32_t version);
// A reason of a later version becomes kOther.
bool DecodeHelloRefused(const Frame& frame, HelloRefused& refused);

std::string EncodeMemberListRequest();
// In the highest version that both sides support. `request`: the body of that frame.
std::string EncodeMemberListResponse(const MemberListResponse& response, std::string_view request);
bool DecodeMemberListResponse(const Frame& frame, MemberListResponse& response);

}  // namespace pintle::server::replica
