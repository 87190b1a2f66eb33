// AsioPeerTransport, the part that keeps the link to a peer and the session from it with one and
// the same process (peer_processes.h). All on the loop's thread.
#include <algorithm>
#include <utility>

#include "absl/strings/str_format.h"
#include "base/log.h"
#include "base/monotonic_clock.h"
#include "server/replica/peers/asio_peer_transport.h"
#include "server/replica/peers/peer_greeting.h"

namespace pintle::server::replica {

std::optional<PeerProcesses::Incumbent> AsioPeerTransport::IncumbentOf(raft::MemberId peer) const {
  const auto contact = contacts_.find(peer);
  if (contact == contacts_.end()) return std::nullopt;
  const uint64_t received = contact->second.counters->received_bytes;
  if (const PeerSession* session = SessionOf(peer))
    return PeerProcesses::Incumbent{session->process(), session->source(), received};
  const std::optional<ProcessId> linked = contact->second.link->process();
  if (!linked) return std::nullopt;
  return PeerProcesses::Incumbent{.process = *linked, .received = received};
}

std::optional<HelloRefused> AsioPeerTransport::ReviewHello(const Hello& hello,
                                                           const std::string& source) {
  std::optional<HelloRefused> refused = ObjectionTo(hello, *set());
  if (refused || hello.is_check) return refused;
  const absl::Time now = base::MonotonicNow();
  bool starts_check = false;
  std::vector<std::string> clones;
  {
    const std::lock_guard lock(mutex_);
    refused = processes_.Review(hello, source, IncumbentOf(hello.from), now);
    starts_check = refused && !checks_.contains(hello.from);
    if (starts_check) processes_.CheckStarted(hello.from);
    clones = processes_.CloneSources(now)[hello.from.value()];
  }
  if (starts_check) CheckUrl(hello.from, 0);
  for (const std::string& clone : clones) {
    const std::string warning = absl::StrFormat(
        "more than one process runs as member %x, and one connects from %s: stop all but the one "
        "at the member's peer URL",
        hello.from.value(), clone);
    if (complaints_.IsNews(warning)) base::LogWarning("{}", warning);
  }
  return refused;
}

// The listed URLs in order, so that all members find the same process.
void AsioPeerTransport::CheckUrl(raft::MemberId peer, size_t index) {
  StopCheck(peer);
  const std::shared_ptr<const PeerSet> known = set();
  const auto listed = std::ranges::find(known->peers, peer, &Peer::id);
  if (listed == known->peers.end() || index >= listed->urls.size())
    return EndCheck(peer, std::nullopt);
  const std::string& url = listed->urls[index];
  PeerLink::Target target{peer, PeerAddressesOf({url})};
  if (target.addresses.empty()) return CheckUrl(peer, index + 1);
  Hello hello = HelloTo(peer);
  hello.is_check = true;
  const auto link = std::make_shared<PeerLink>(
      loop_, options_, std::move(target), std::move(hello), std::make_shared<PeerCounters>(),
      PeerLink::Callbacks{
          .on_connected =
              [this, peer, url](ProcessId process) {
                EndCheck(peer, PeerProcesses::Responder{process, url});
              },
          .on_unreachable = [this, peer, index] { CheckUrl(peer, index + 1); },
          .on_gone = [] {},
          .on_refused = [](const HelloRefused&) {},
          .objection = [this](const HelloOk& response) { return ObjectionTo(response, *set()); },
          .refresh = [this](Hello& next) { RefreshHello(next); }});
  checks_.emplace(peer, link);
  link->Start();
}

void AsioPeerTransport::StopCheck(raft::MemberId peer) {
  if (auto check = checks_.extract(peer)) check.mapped()->Stop();
}

void AsioPeerTransport::EndCheck(raft::MemberId peer,
                                 const std::optional<PeerProcesses::Responder>& responder) {
  StopCheck(peer);
  const std::lock_guard lock(mutex_);
  processes_.CheckEnded(peer, responder);
}

void AsioPeerTransport::ForgetProcesses(raft::MemberId peer) {
  StopCheck(peer);
  const std::lock_guard lock(mutex_);
  processes_.Forget(peer);
}

// The link also dials the URLs that an earlier hello advertised, which may be those of a clone.
std::string AsioPeerTransport::ReviewResponse(const HelloOk& response) const {
  std::string objection = ObjectionTo(response, *set());
  const Contact& contact = contacts_.at(response.member);
  const bool is_listed = contact.link->address_index() < PeerAddressesOf(contact.urls).size();
  if (!objection.empty() || is_listed) return objection;
  const PeerSession* session = SessionOf(response.member);
  const std::lock_guard lock(mutex_);
  const bool is_other = session != nullptr ? session->process() != response.process
                                           : processes_.IsClone(response.member, response.process);
  return is_other ? "a second process with this member ID responds at an unlisted URL" : "";
}

void AsioPeerTransport::OnConnected(raft::MemberId peer, ProcessId process) {
  PeerSession* session = SessionOf(peer);
  if (session != nullptr && session->process() != process) session->Close();
  handler_->OnConnected(peer);
}

}  // namespace pintle::server::replica
