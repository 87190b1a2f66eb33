// The frames that members exchange, and the values of their handshake. Pure; the layout is in
// docs/formats/peers.md. peer_codec.h and raft_codec.h encode the frames' bodies.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "base/strong_int.h"
#include "raft/types.h"
#include "server/replica/peers/peer_transport.h"

namespace pintle::server::replica {

// The numbers are on the wire. All lower ones have been used by earlier protocols.
enum class FrameKind : uint8_t {
  kFixedHello = 1,  // only received (fixed_hello.h)
  kRaftMessage = 4,
  kMemberListRequest = 9,  // in place of a hello
  kPeerMessage = 11,
};

// Length and checksum, before the byte of the kind.
inline constexpr size_t kFrameHeadBytes = 8;

// A frame is begun, its body appended to the same string, and finished: nothing is copied twice.
// BeginFrame returns what FinishFrame needs.
size_t BeginFrame(std::string& out, FrameKind kind);
void FinishFrame(std::string& out, size_t begun_at);
std::string MakeFrame(FrameKind kind, std::string_view body);

// What stands at the front of `bytes`.
struct Frame {
  FrameKind kind{};
  std::string_view body;
  size_t size = 0;  // of the whole frame
};
enum class FrameCheck { kWhole, kIncomplete, kTooLarge, kDamaged };
// kIncomplete: frame.size is what the whole frame will need, 0 when not known yet. `limit` bounds
// the length field (kind and body).
FrameCheck TakeFrame(std::string_view bytes, size_t limit, Frame& frame);

// Random, and new with every start.
using ProcessId = base::StrongInt<struct ProcessIdTag, uint64_t>;

struct Hello {
  uint32_t lowest_version = kLowestPeerProtocol;
  uint32_t highest_version = kHighestPeerProtocol;
  uint64_t cluster_id = 0;
  raft::MemberId from;
  raft::MemberId to;
  PeerSelf self;
  std::shared_ptr<const pintlepb::TimelineStatus> timeline_status{};
  ProcessId process{};
  bool is_check = false;  // it only asks which process responds, and opens no session
};
// Also the limit of a response to it. Either may hold a full epoch chain.
inline constexpr size_t kLargestHelloBytes = 16384;

struct HelloOk {
  uint32_t version = 0;
  raft::MemberId member;
  storage::DataDirId data_dir{};
  ProcessId process{};
};

}  // namespace pintle::server::replica
