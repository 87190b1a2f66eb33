// Whole frames for the messages of proto/pintle/peer.proto. Pure.
//
// Decoders return false if the frame is malformed, exceeds a limit, or holds another message.
#pragma once

#include <string>

#include "server/replica/peers/peer_frame.h"

namespace pintlepb {
class PeerMessage;
}

namespace pintle::server::replica {

std::string EncodeFrame(const pintlepb::PeerMessage& message);
bool DecodeFrame(const Frame& frame, pintlepb::PeerMessage& message);

std::string EncodeHello(const Hello& hello);
bool DecodeHello(const Frame& frame, Hello& hello);
std::string EncodeHelloOk(const HelloOk& accepted);
bool DecodeHelloOk(const Frame& frame, HelloOk& accepted);
std::string EncodeHelloRefused(const HelloRefused& refused);
// A reason of a later version becomes kOther.
bool DecodeHelloRefused(const Frame& frame, HelloRefused& refused);

std::string EncodeMemberListRequest();
std::string EncodeMemberListResponse(const MemberListResponse& response);
bool DecodeMemberListResponse(const Frame& frame, MemberListResponse& response);

}  // namespace pintle::server::replica
