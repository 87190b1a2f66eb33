#include "server/replica/peers/founder_port.h"

#include <memory>
#include <optional>
#include <utility>

#include "base/status_macros.h"
#include "server/replica/peers/asio_peer_transport.h"

namespace pintle::server::replica {

FounderPort::FounderPort(PeerOptions options, std::string proposal)
    : proposal_(std::move(proposal)),
      transport_(std::make_unique<AsioPeerTransport>(loop_, std::move(options))) {}

FounderPort::~FounderPort() {
  transport_->Stop();
  loop_.Stop();
  loop_.DropWork();
}

absl::Status FounderPort::Listen() {
  transport_->SetPeers({});
  PINTLE_RETURN_IF_ERROR(transport_->Start({}, *this));
  loop_.Start();
  return absl::OkStatus();
}

std::optional<PeerPage> FounderPort::OnPage(std::string_view path) {
  // A command's survey must not be logged as an etcd member's request.
  if (path != kProposalPath && path.starts_with("/page/")) return PeerPage();
  if (path != kProposalPath || proposal_.empty()) return std::nullopt;
  return PeerPage{.headers = "", .body = proposal_};
}

pintlepb::TimelineStatus FounderPort::OwnTimelineStatus() { return {}; }

std::optional<HelloRefused> FounderPort::OnTimelineStatus(
    const pintlepb::TimelineStatus& /*timeline_status*/) {
  return HelloRefused{.text =
                          "the member has no data, and is waiting for the other initial members"};
}

}  // namespace pintle::server::replica
