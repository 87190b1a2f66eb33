// PeerTransport: messages between members. The replica's only door to the network.
//
// Delivery is best effort: a message may be lost or late (raft copes), never altered (every frame
// is checksummed) and never delivered twice by the transport itself. Per peer, messages arrive in
// the order of sending as long as one connection lasts.
//
// Threads: Send, Ask and SetPeers from any thread, never blocking; the handler runs on the thread
// of the loop that the transport was made for. Limits: queued bytes per peer
// (PeerOptions::max_queued_bytes: beyond them the newest message is dropped and OnUnreachable is
// called once), bytes of one frame.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/time/time.h"
#include "net/tls/tls_policy.h"
#include "raft/message.h"
#include "server/replica/membership/founding.h"
#include "server/replica/membership/restore_origin.h"
#include "server/replica/peers/peer_address.h"
#include "server/replica/peers/peer_http.h"
#include "server/storage/data_dir.h"

namespace pintlepb {
class PeerRequest;
class PeerResponse;
class TimelineStatus;
}  // namespace pintlepb

namespace pintle::server::replica {

// Of the protocol between members (docs/formats/peers.md). Both sides speak the highest version
// that both know; none in common: refused.
inline constexpr uint32_t kLowestPeerProtocol = 3;
inline constexpr uint32_t kHighestPeerProtocol = 3;

// What this member says about itself when it greets.
struct PeerSelf {
  storage::DataDirId data_dir;
  uint32_t feature_level = 0;          // the highest that it knows
  std::vector<std::string> peer_urls;  // so that who does not know it yet can answer
  RestoreOrigin restored;
};

struct Peer {
  raft::MemberId id;
  std::vector<std::string> urls;  // tried in turn
  storage::DataDirId data_dir{};  // zero: not known yet
};

// Whom this member talks to.
struct PeerSet {
  std::vector<Peer> peers;  // itself is passed over
  std::vector<raft::MemberId> removed;
  // By a recovery. They are only sent handshakes, so that two timelines always meet.
  std::vector<Peer> dropped{};
  uint32_t feature_level = 0;  // the cluster's: who does not know it is refused
  RestoreOrigin restored;      // this member itself: who comes from another file is refused
};

// Why a peer refused our greeting, when that ends this member. The numbers are on the wire.
enum class Refusal : uint8_t {
  kOther = 0,         // tried again, for ever
  kRemoved = 1,       // we are no member any more
  kOtherDataDir = 2,  // we came back without our data
  // The peer is on another timeline, and has sent its timeline status.
  kMustYield = 3,
  kPeerYields = 4,
  kClone = 5,  // another process responds at our listed peer URL (peer_processes.h)
};

struct HelloRefused {
  Refusal reason = Refusal::kOther;
  std::string text{};
  std::shared_ptr<const pintlepb::TimelineStatus> timeline_status{};  // not null if has_standing()
  std::string listed_url{};  // with kClone: where the other process responds
  // Not sent. The dialer's timeline decides, which it does only when it accepts a connection.
  bool dials_back = false;

  bool has_timeline_status() const {
    return reason == Refusal::kMustYield || reason == Refusal::kPeerYields;
  }
  std::string Explanation() const { return has_timeline_status() ? "the timelines differ" : text; }
};

// Receives what arrives from other members.
class PeerHandler {
 public:
  virtual ~PeerHandler() = default;

  virtual void OnMessage(raft::Message message) = 0;
  // The connection was lost or refused, or its queue is full.
  virtual void OnUnreachable(raft::MemberId peer) = 0;
  // From now on, what is sent to the peer arrives.
  virtual void OnConnected(raft::MemberId peer) = 0;
  // The peer's process has ended: its connection was closed, and a new one was refused.
  virtual void OnGone(raft::MemberId peer) = 0;
  // `respond` may be called later and from any thread, also after Stop; or never.
  using Respond = absl::AnyInvocable<void(const pintlepb::PeerResponse&)>;
  virtual void OnRequest(const pintlepb::PeerRequest& request, Respond respond) = 0;
  // For a member that wants to join or to found a cluster, and for commands.
  virtual MemberListResponse OnMemberListRequest() = 0;
  // The response to an HTTP request.
  virtual std::optional<PeerPage> OnPage(std::string_view path) = 0;
  // For a reason other than kOther.
  virtual void OnRefused(const HelloRefused& refused) = 0;
  // What goes with each handshake of this member, and the first check of each peer's.
  virtual pintlepb::TimelineStatus OwnTimelineStatus() = 0;
  virtual std::optional<HelloRefused> OnTimelineStatus(
      const pintlepb::TimelineStatus& timeline_status) = 0;
};

class PeerTransport {
 public:
  virtual ~PeerTransport() = default;

  // Begins to listen and to dial. Once.
  virtual absl::Status Start(PeerSelf self, PeerHandler& handler) = 0;
  // Before Start, and at any time after it, from any thread. Who is in the set no more is still
  // heard and sent to for PeerOptions::farewell: it learns so that it has been removed.
  virtual void SetPeers(PeerSet peers) = 0;
  // No callback runs after it returned.
  virtual void Stop() = 0;

  virtual void Send(std::vector<raft::Message> messages) = 0;

  // The response is null if the peer cannot be reached or does not respond within `timeout`, and
  // after Stop. `done` is called once, on the loop's thread; after Stop at once, on the caller's.
  using AskDone = absl::AnyInvocable<void(const pintlepb::PeerResponse* response)>;
  virtual void Ask(raft::MemberId peer, const pintlepb::PeerRequest& request,
                   absl::Duration timeout, AskDone done) = 0;

  struct Stats {
    std::map<uint64_t, uint64_t> sent_bytes;  // by peer id
    std::map<uint64_t, uint64_t> received_bytes;
    std::map<uint64_t, uint64_t> send_failures;
    // Frames of a peer that has greeted us, damaged or not to be understood.
    std::map<uint64_t, uint64_t> receive_failures;
    // Why this member cannot send to the peer; empty: it is connected.
    std::map<uint64_t, std::string> link_errors;
    // The source addresses of further processes that have lately used the peer's ID.
    std::map<uint64_t, std::vector<std::string>> clones;
  };
  virtual Stats stats() const = 0;
  // The feature levels from the handshakes of the peers that are connected in both directions.
  virtual std::map<uint64_t, uint32_t> ConnectedLevels() const = 0;
};

class TokenGate;

struct PeerOptions {
  uint64_t cluster_id = 0;
  raft::MemberId self;
  std::vector<PeerAddress> listen;
  std::shared_ptr<net::TlsPolicy> tls;         // may be null: then there is no peer URL with https
  std::shared_ptr<TokenGate> tokens{};         // may be null
  size_t max_queued_bytes = size_t{64} << 20;  // per peer
  size_t max_frame_bytes = size_t{96} << 20;
  absl::Duration dial_timeout = absl::Seconds(1);
  absl::Duration redial_min = absl::Milliseconds(20);  // doubles up to redial_max, with jitter
  absl::Duration redial_max = absl::Milliseconds(500);
  absl::Duration farewell = absl::Seconds(2);
  // What this binary speaks; other numbers are for tests.
  uint32_t lowest_version = kLowestPeerProtocol;
  uint32_t highest_version = kHighestPeerProtocol;
};

}  // namespace pintle::server::replica
