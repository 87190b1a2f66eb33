// FounderPort: the peer port of an initial member that has not started yet. It tells the other
// initial members whether this one has data (membership/founding.h), and rejects all else.
//
// It has a thread of its own; its methods may be called from any other.
#pragma once

#include <atomic>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "net/io/event_loop.h"
#include "server/replica/peers/peer_transport.h"

namespace pintle::server::replica {

class FounderPort final : private PeerHandler {
 public:
  static constexpr char kProposalPath[] = "/page/restore";

  // `proposal`: what the member is about to restore, for the others to compare. May be empty.
  explicit FounderPort(PeerOptions options, std::string proposal = "");
  ~FounderPort() override;
  FounderPort(const FounderPort&) = delete;
  FounderPort& operator=(const FounderPort&) = delete;

  absl::Status Listen();
  // Until then, it says nothing about its data.
  void SayNoData() { has_no_data_ = true; }

 private:
  MemberListResponse OnMemberListRequest() override { return {.has_no_data = has_no_data_}; }
  std::optional<HelloRefused> OnTimelineStatus(
      const pintlepb::TimelineStatus& timeline_status) override;
  std::optional<PeerPage> OnPage(std::string_view path) override;
  // It accepts no handshake and dials no peer, so none of these is called.
  void OnMessage(raft::Message /*message*/) override {}
  void OnUnreachable(raft::MemberId /*peer*/) override {}
  void OnConnected(raft::MemberId /*peer*/) override {}
  void OnGone(raft::MemberId /*peer*/) override {}
  void OnRequest(const pintlepb::PeerRequest& /*request*/, Respond /*respond*/) override {}
  void OnRefused(const HelloRefused& /*refused*/) override {}
  pintlepb::TimelineStatus OwnTimelineStatus() override;

  const std::string proposal_;
  net::EventLoop loop_;
  const std::unique_ptr<PeerTransport> transport_;
  std::atomic<bool> has_no_data_ = false;
};

}  // namespace pintle::server::replica
