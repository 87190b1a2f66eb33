// PeerProcesses: decides which process is a peer when several use its member ID, as after its
// machine was cloned (docs/formats/peers.md#one-process-per-member).
//
// Only a check proves anything: a new connection to the peer's listed URLs. An open connection may
// have outlived its process, and a source address may be that of a NAT or a proxy.
//
// Pure; the transport owns one, and so does the simulator's. Not thread-safe. Times are monotonic.
// Memory: 64 rejected processes.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "server/replica/peers/peer_frame.h"
#include "server/replica/peers/peer_transport.h"

namespace pintle::server::replica {

class PeerProcesses {
 public:
  // A running peer sends a report every second.
  static constexpr absl::Duration kMaxSilence = absl::Seconds(3);
  // A rejected process retries at least twice a second.
  static constexpr absl::Duration kForgetAfter = absl::Seconds(10);

  // The peer's process with which there is a connection, in either direction.
  struct Incumbent {
    ProcessId process;
    std::string source{};   // of its connection to us; empty: it has none
    uint64_t received = 0;  // grows with whatever arrives from it
  };
  struct Responder {
    ProcessId process;
    std::string url;
  };

  // nullopt: accept the hello, and close the connections with any other process of that peer.
  // Otherwise reject it, and start a check unless one is running.
  std::optional<HelloRefused> Review(const Hello& hello, const std::string& source,
                                     const std::optional<Incumbent>& incumbent, absl::Time now);
  void CheckStarted(raft::MemberId peer);
  // nullopt: the peer responds at none of its listed URLs.
  void CheckEnded(raft::MemberId peer, const std::optional<Responder>& responder);
  // Call it when the peer's listed URLs change.
  void Forget(raft::MemberId peer);

  // It has run at the same time as another process that responded at the listed URL.
  bool IsClone(raft::MemberId peer, ProcessId process) const;
  // For PeerTransport::Stats::clones.
  std::map<uint64_t, std::vector<std::string>> CloneSources(absl::Time now) const;

 private:
  struct Claim {
    raft::MemberId peer;
    ProcessId process;
    absl::Time first_hello;
    absl::Time last_hello;
    absl::Time incumbent_heard;
    uint64_t incumbent_received = 0;
    std::vector<std::string> sources{};
    bool precedes_check = false;  // an earlier check may have reached its predecessor
    bool is_checked = false;
    std::optional<Responder> responder{};
    bool is_clone = false;
    int takeovers = 0;  // of a connection with the same process ID, from another source
  };

  Claim& RecordClaim(const Hello& hello, absl::Time now);
  static std::optional<HelloRefused> Decide(Claim& claim,
                                            const std::optional<Incumbent>& incumbent);

  std::vector<Claim> claims_;
};

// Whether the member's handler is told of the rejection. A peer whose member list has another URL
// for `self` than `known` may be behind, or a copy itself, and cannot stop it as a clone.
bool IsBinding(const HelloRefused& refused, raft::MemberId self, const PeerSet& known);

}  // namespace pintle::server::replica
