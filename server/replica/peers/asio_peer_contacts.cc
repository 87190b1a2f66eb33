// AsioPeerTransport, the part about whom it talks to. All on the loop's thread but SetPeers,
// set and LinkTo.
#include <algorithm>
#include <asio/post.hpp>
#include <utility>

#include "base/fault_point.h"
#include "server/replica/peers/asio_peer_transport.h"

namespace pintle::server::replica {
namespace {

std::vector<PeerAddress> DialedAddresses(std::vector<std::string> urls,
                                         const std::vector<std::string>& told_urls) {
  for (const std::string& url : told_urls) {
    if (std::ranges::count(urls, url) == 0) urls.push_back(url);
  }
  return PeerAddressesOf(urls);
}

}  // namespace

void AsioPeerTransport::SetPeers(PeerSet peers) {
  {
    const std::lock_guard lock(mutex_);
    set_ = std::make_shared<const PeerSet>(std::move(peers));
  }
  asio::post(io_, [this] { FollowSet(); });
}

std::shared_ptr<const PeerSet> AsioPeerTransport::set() const {
  const std::lock_guard lock(mutex_);
  return set_;
}

std::shared_ptr<PeerLink> AsioPeerTransport::LinkTo(raft::MemberId peer) const {
  const std::lock_guard lock(mutex_);
  const auto found = contacts_.find(peer);
  return found == contacts_.end() ? nullptr : found->second.link;
}

PeerSession* AsioPeerTransport::SessionOf(raft::MemberId peer) const {
  const auto found = std::ranges::find(sessions_, peer, &PeerSession::peer);
  return found == sessions_.end() ? nullptr : found->get();
}

void AsioPeerTransport::FollowSet() {
  if (!open_) return;
  base::FaultPoint("peers.set_changed");
  const std::shared_ptr<const PeerSet> now = set();
  for (const Peer& peer : now->peers) {
    if (peer.id == options_.self) continue;
    const auto known = contacts_.find(peer.id);
    if (known == contacts_.end()) {
      Meet(peer.id, peer.urls, peer.urls);
      continue;
    }
    Contact& contact = known->second;
    contact.farewell.reset();
    if (contact.urls == peer.urls) continue;
    contact.urls = peer.urls;
    ForgetProcesses(peer.id);
    // A new link would drop the response to the request that has changed these URLs.
    if (!contact.link->Retarget(DialedAddresses(peer.urls, contact.told_urls)))
      Meet(peer.id, peer.urls, std::vector(contact.told_urls));
  }
  std::vector<raft::MemberId> others;
  for (const auto& [peer, contact] : contacts_) {
    const bool in_set = std::ranges::count(now->peers, peer, &Peer::id) > 0;
    if (!in_set && contact.farewell == nullptr) others.push_back(peer);
  }
  for (const raft::MemberId peer : others) SayFarewell(peer);
  ProbeDropped(now->dropped);
}

Hello AsioPeerTransport::HelloTo(raft::MemberId peer) const {
  return {.lowest_version = options_.lowest_version,
          .highest_version = options_.highest_version,
          .cluster_id = options_.cluster_id,
          .from = options_.self,
          .to = peer,
          .self = self_,
          .process = process_};
}

void AsioPeerTransport::RefreshHello(Hello& hello) const {
  hello.timeline_status =
      std::make_shared<const pintlepb::TimelineStatus>(handler_->OwnTimelineStatus());
}

// A member that was recovered as well has dropped this one in turn, and would never connect.
void AsioPeerTransport::ProbeDropped(const std::vector<Peer>& dropped) {
  std::erase_if(probes_, [&](const auto& probe) {
    if (std::ranges::count(dropped, probe.first, &Peer::id) > 0) return false;
    probe.second->Stop();
    return true;
  });
  for (const Peer& peer : dropped) {
    if (probes_.contains(peer.id)) continue;
    probes_.emplace(peer.id, MakeProbe(peer, [] {})).first->second->Start();
  }
}

// A member that this one has removed is not dialed otherwise.
std::optional<HelloRefused> AsioPeerTransport::ReviewTimelineStatus(const Hello& hello) {
  constexpr size_t kMaxDialedBack = 16;
  std::optional<HelloRefused> refused = handler_->OnTimelineStatus(*hello.timeline_status);
  const raft::MemberId peer = hello.from;
  if (!refused || !refused->dials_back || contacts_.contains(peer) || dialed_back_.contains(peer) ||
      dialed_back_.size() >= kMaxDialedBack || PeerAddressesOf(hello.self.peer_urls).empty())
    return refused;
  const auto end = [this, peer] {
    if (auto node = dialed_back_.extract(peer)) node.mapped()->Stop();
  };
  const std::shared_ptr<PeerLink> link = MakeProbe({peer, hello.self.peer_urls}, end);
  dialed_back_.emplace(peer, link);
  link->Start();
  return refused;
}

std::shared_ptr<PeerLink> AsioPeerTransport::MakeProbe(const Peer& peer,
                                                       std::function<void()> on_unreachable) {
  return std::make_shared<PeerLink>(
      loop_, probe_options_, PeerLink::Target{peer.id, PeerAddressesOf(peer.urls)},
      HelloTo(peer.id), std::make_shared<PeerCounters>(),
      PeerLink::Callbacks{
          .on_connected = [](ProcessId) {},
          .on_unreachable = std::move(on_unreachable),
          .on_gone = [] {},
          .on_refused =
              [this](const HelloRefused& refused) {
                if (refused.has_timeline_status()) OnRefused(refused);
              },
          .objection = [](const HelloOk&) { return "a recovery has dropped this member: stop it"; },
          .refresh = [this](Hello& next) { RefreshHello(next); }});
}

// A stranger is talked to for a while; one that listens elsewhere than we know there, too.
void AsioPeerTransport::Greeted(const Hello& hello) {
  const raft::MemberId peer = hello.from;
  const std::vector<std::string>& told_urls = hello.self.peer_urls;
  const auto known = contacts_.find(peer);
  if (known == contacts_.end()) {
    Meet(peer, told_urls, told_urls);
    return SayFarewell(peer);
  }
  const std::vector<std::string> urls = known->second.urls;
  const bool is_new = std::ranges::any_of(told_urls, [&](const std::string& url) {
    return std::ranges::count(urls, url) == 0 &&
           std::ranges::count(known->second.told_urls, url) == 0;
  });
  const bool replaces = known->second.link->process().value_or(hello.process) != hello.process;
  if (!is_new && !replaces) return known->second.link->DialNow();
  const bool leaves = known->second.farewell != nullptr;
  Meet(peer, urls, told_urls);
  if (replaces) handler_->OnUnreachable(peer);
  if (leaves) SayFarewell(peer);
}

void AsioPeerTransport::Meet(raft::MemberId peer, const std::vector<std::string>& urls,
                             const std::vector<std::string>& told_urls) {
  const auto known = contacts_.find(peer);
  if (known != contacts_.end()) {
    known->second.link->Stop();
    FailQuestions(peer);
  }
  Contact contact{.urls = urls,
                  .told_urls = told_urls,
                  .counters = known == contacts_.end() ? std::make_shared<PeerCounters>()
                                                       : known->second.counters};
  contact.link = std::make_shared<PeerLink>(
      loop_, options_, PeerLink::Target{peer, DialedAddresses(urls, told_urls)}, HelloTo(peer),
      contact.counters,
      PeerLink::Callbacks{
          .on_connected = [this, peer](ProcessId process) { OnConnected(peer, process); },
          .on_unreachable = [this, peer] { OnUnreachable(peer); },
          .on_gone = [this, peer] { handler_->OnGone(peer); },
          .on_refused = [this](const HelloRefused& refused) { OnRefused(refused); },
          .objection = [this](const HelloOk& hello) { return ReviewResponse(hello); },
          .refresh = [this](Hello& next) { RefreshHello(next); }});
  const std::shared_ptr<PeerLink> link = contact.link;
  {
    const std::lock_guard lock(mutex_);
    contacts_.insert_or_assign(peer, std::move(contact));
  }
  link->Start();
}

// Not at once: who was removed learns it from what is still under way to it, and a stranger that
// has greeted us may be in the next set.
void AsioPeerTransport::SayFarewell(raft::MemberId peer) {
  auto timer = std::make_unique<asio::steady_timer>(io_);
  timer->expires_after(absl::ToChronoNanoseconds(options_.farewell));
  timer->async_wait([this, peer](const asio::error_code& error) {
    if (error || !contacts_.contains(peer)) return;
    const std::shared_ptr<const PeerSet> now = set();
    if (std::ranges::count(now->peers, peer, &Peer::id) > 0) return;
    const bool removed = std::ranges::count(now->removed, peer) > 0;
    if (SessionOf(peer) != nullptr && !removed) return SayFarewell(peer);
    Forget(peer);
  });
  contacts_.at(peer).farewell = std::move(timer);
}

void AsioPeerTransport::Forget(raft::MemberId peer) {
  std::vector<std::shared_ptr<PeerSession>> its_own;
  for (const auto& session : sessions_) {
    if (session->peer() == peer) its_own.push_back(session);
  }
  for (const auto& session : its_own) session->Close();
  contacts_.at(peer).link->Stop();
  FailQuestions(peer);
  const std::lock_guard lock(mutex_);
  contacts_.erase(peer);
}

}  // namespace pintle::server::replica
