#include "tests/sim/network.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "proto/pintle/peer.pb.h"
#include "server/replica/peers/peer_codec.h"
#include "server/replica/peers/peer_frame.h"
#include "server/replica/peers/peer_greeting.h"
#include "server/replica/peers/peer_processes.h"
#include "server/replica/peers/raft_codec.h"
#include "tests/sim/peer_book.h"

namespace pintle::sim {

using server::replica::Hello;
using server::replica::HelloOk;
using server::replica::HelloRefused;
using server::replica::PeerProcesses;
using server::replica::PeerSelf;
using server::replica::PeerTransport;

namespace {

server::replica::Frame FrameIn(const std::string& bytes) {
  server::replica::Frame frame;
  PINTLE_CHECK(TakeFrame(bytes, bytes.size(), frame) == server::replica::FrameCheck::kWhole,
               "a frame is not whole");
  return frame;
}

pintlepb::PeerMessage OverTheWire(const pintlepb::PeerMessage& sent) {
  const std::string bytes = server::replica::EncodeFrame(sent);
  pintlepb::PeerMessage received;
  PINTLE_CHECK(DecodeFrame(FrameIn(bytes), received), "a peer cannot decode a message");
  return received;
}

}  // namespace

class VirtualNetwork::Transport final : public PeerTransport {
 public:
  Transport(VirtualNetwork& net, Place at, std::vector<std::string> urls)
      : network(net), place(at), id(net.IdOf(at)), listen_urls(std::move(urls)) {}
  ~Transport() override { Stop(); }

  absl::Status Start(PeerSelf itself, server::replica::PeerHandler& its_handler) override {
    self = std::move(itself);
    if (listen_urls.empty()) listen_urls = self.peer_urls;
    handler = &its_handler;
    network.Attach(*this);
    return absl::OkStatus();
  }
  void Stop() override {
    alive.reset();
    if (std::exchange(handler, nullptr) != nullptr) network.Detach(*this);
  }
  void Send(std::vector<raft::Message> messages) override {
    for (raft::Message& message : messages) network.Send(*this, std::move(message));
  }
  void SetPeers(server::replica::PeerSet peers) override {
    for (const server::replica::Peer& peer : peers.peers) {
      const auto known = std::ranges::find(book.set().peers, peer.id, &server::replica::Peer::id);
      if (known == book.set().peers.end() || known->urls != peer.urls) processes.Forget(peer.id);
    }
    book.Follow(std::move(peers), network.events_.now());
  }
  void Ask(raft::MemberId peer, const pintlepb::PeerRequest& request, absl::Duration timeout,
           AskDone done) override;
  Stats stats() const override;
  std::map<uint64_t, uint32_t> ConnectedLevels() const override;
  absl::Time now() const { return absl::UnixEpoch() + network.events_.now(); }

  VirtualNetwork& network;
  const Place place;
  const raft::MemberId id;
  std::vector<std::string> listen_urls;
  PeerSelf self;
  server::replica::PeerHandler* handler = nullptr;  // null: not started, or stopped
  PeerBook book;
  server::replica::ProcessId process_id;
  PeerProcesses processes;
  std::set<Place> heard;  // whose connection to us stands
  std::shared_ptr<bool> alive = std::make_shared<bool>(true);
};

std::unique_ptr<PeerTransport> VirtualNetwork::MakeTransport(Place place, raft::MemberId id,
                                                             std::vector<std::string> listen_urls) {
  frozen_.erase(place);
  ids_[place] = id == raft::kNoMember ? raft::MemberId(place + 1) : id;
  return std::make_unique<Transport>(*this, place, std::move(listen_urls));
}

std::string VirtualNetwork::AddressOf(Place place) { return absl::StrCat("10.0.0.", place + 1); }

PeerTransport::Stats VirtualNetwork::Transport::stats() const {
  Stats stats;
  if (handler == nullptr) return stats;
  for (const server::replica::Peer& peer : book.set().peers) {
    if (peer.id != id)
      stats.link_errors[peer.id.value()] = network.LinkError(*network.attached_.at(place), peer.id);
  }
  stats.clones = processes.CloneSources(now());
  return stats;
}

std::map<uint64_t, uint32_t> VirtualNetwork::Transport::ConnectedLevels() const {
  const std::map<uint64_t, std::string> errors = stats().link_errors;
  std::map<uint64_t, uint32_t> levels;
  for (const Place other : heard) {
    const Transport* const peer = network.ProcessAt(other);
    const auto link = peer == nullptr ? errors.end() : errors.find(peer->id.value());
    if (link != errors.end() && link->second.empty())
      levels[link->first] = peer->self.feature_level;
  }
  return levels;
}

// In PeerLink's words.
std::string VirtualNetwork::LinkError(Transport& from, raft::MemberId peer) {
  PeerBook::Contact contact = *from.book.Find(peer, events_.now());
  LookUp(from, contact);
  const Transport* const to = contact.listens ? ProcessAt(contact.place) : nullptr;
  if (to == nullptr) return "connect: Connection refused";
  if (cut_.contains({from.place, to->place})) return "timed out waiting for a response";
  if (expired_.contains(to->place)) return "tls: certificate has expired";
  if (expired_.contains(from.place)) return "read: sslv3 alert certificate expired (SSL routines)";
  return to->heard.contains(from.place) ? "" : contact.handshake_error;
}

VirtualNetwork::Transport* VirtualNetwork::ProcessAt(Place place) const {
  const auto found = attached_.find(place);
  return found == attached_.end() || frozen_.contains(place) ? nullptr : found->second;
}

void VirtualNetwork::Attach(Transport& transport) {
  attached_[transport.place] = &transport;
  for (const std::string& url : transport.listen_urls) listeners_[url] = transport.place;
  transport.process_id = server::replica::ProcessId(++state_);
  // Connections of an earlier process are not its own.
  for (const auto& [place, other] : attached_) other->heard.erase(transport.place);
  for (const auto& [place, other] : attached_) Link(place, transport.place);
}

// Both find each other soon, if nothing comes between.
void VirtualNetwork::Link(Place one, Place other) {
  if (one == other) return;
  for (const auto& [from, to] : {std::pair(one, other), std::pair(other, one)}) {
    events_.After(random_.Latency(faults_.usual_delay),
                  [this, from = from, to = to] { Connected(from, to); });
  }
}

void VirtualNetwork::Connected(Place from, Place to) {
  Transport* const process = ProcessAt(from);
  if (process == nullptr || ProcessAt(to) == nullptr || IsCut(from, to) || IsCut(to, from)) return;
  if (IdOf(to) == process->id || Dial(*process, IdOf(to)) != ProcessAt(to)) return;
  process->handler->OnConnected(IdOf(to));
  on_arrived(from);
}

void VirtualNetwork::Cut(Place from, Place to) {
  cut_.insert({from, to});
  ++state_;
}

void VirtualNetwork::ExpireCertificate(Place place) {
  expired_.insert(place);
  ++state_;
}

void VirtualNetwork::RenewCertificate(Place place) {
  if (expired_.erase(place) == 0) return;
  ++state_;
  for (const auto& [other, process] : attached_) Link(place, other);
}

void VirtualNetwork::Heal() {
  ++state_;
  for (const auto& [from, to] : std::exchange(cut_, {})) Link(from, to);
}

// The process is gone: its peers' connections break.
void VirtualNetwork::Detach(Transport& transport) {
  const Place gone = transport.place;
  attached_.erase(gone);
  std::erase_if(listeners_, [&](const auto& listener) { return listener.second == gone; });
  ++state_;
  for (const auto& [other, process] : attached_) {
    const PeerBook::Contact* const contact = process->book.Find(transport.id, events_.now());
    if (contact == nullptr || process->id == transport.id) continue;
    if (contact->listens && contact->place != gone) continue;
    events_.After(random_.Latency(faults_.usual_delay), [this, from = other, gone] {
      Unreachable(from, IdOf(gone));
      Gone(from, gone);
    });
  }
}

// Connections are refused now, if they get there at all.
void VirtualNetwork::Gone(Place from, Place to) {
  const Transport* const process = ProcessAt(from);
  if (process == nullptr || attached_.contains(to)) return;
  if (IsCut(from, to) || IsCut(to, from)) return;
  process->handler->OnGone(IdOf(to));
  on_arrived(from);
}

void VirtualNetwork::Unreachable(Place from, raft::MemberId peer) {
  const Transport* const process = ProcessAt(from);
  if (process == nullptr) return;
  process->handler->OnUnreachable(peer);
  on_arrived(from);
}

VirtualNetwork::Transport* VirtualNetwork::ListenerAt(const std::string& url,
                                                      raft::MemberId member) const {
  const auto listener = listeners_.find(url);
  if (listener == listeners_.end() || IdOf(listener->second) != member) return nullptr;
  return attached_.at(listener->second);
}

// Each URL in turn, until it is that member that answers.
void VirtualNetwork::LookUp(const Transport& from, PeerBook::Contact& contact) const {
  contact.listens = false;
  for (const auto* urls : {&contact.urls, &contact.told_urls}) {
    for (const std::string& url : *urls) {
      const Transport* const listener = ListenerAt(url, contact.id);
      if (listener == nullptr) continue;
      contact.listens = true;
      contact.place = listener->place;
      if (!IsCut(from.place, listener->place)) return;
    }
  }
}

VirtualNetwork::Transport* VirtualNetwork::Dial(Transport& from, raft::MemberId peer) {
  PeerBook::Contact* const contact = from.book.Find(peer, events_.now());
  if (contact == nullptr) return nullptr;
  if (contact->looked_up_in != state_) {
    contact->looked_up_in = state_;
    LookUp(from, *contact);
    if (!contact->listens && !std::exchange(contact->said_unreachable, true)) {
      events_.After(random_.Latency(faults_.usual_delay),
                    [this, place = from.place, peer] { Unreachable(place, peer); });
    }
    if (contact->listens) contact->said_unreachable = false;
  }
  return contact->listens ? attached_.at(contact->place) : nullptr;
}

// What that process sends is taken: its connection stands, or is made now.
bool VirtualNetwork::IsHeard(Place from, Transport& to) {
  PeerBook::Contact* const contact = to.book.Find(IdOf(from), events_.now());
  if (to.heard.contains(from)) {
    // A link that reaches another process of that member closes this one's connection.
    const bool is_replaced = contact != nullptr && contact->looked_up_in == state_ &&
                             contact->listens && contact->place != from &&
                             !IsCut(to.place, contact->place);
    if (contact != nullptr && !is_replaced) {
      to.book.Heard(*contact, events_.now());
      return true;
    }
    to.heard.erase(from);
  }
  Transport* const process = ProcessAt(from);
  return process != nullptr && Greet(*process, to);
}

void VirtualNetwork::Refuse(Transport& dialer, Place by, const HelloRefused& refused) {
  if (IsCut(by, dialer.place)) return;
  const std::weak_ptr<bool> asker = dialer.alive;
  events_.After(DelayOf(by, dialer.place), [this, asker, refused, from = dialer.place, by] {
    const Transport* const process = ProcessAt(from);
    if (asker.expired() || process == nullptr) return;
    if (IsBinding(refused, process->id, process->book.set())) process->handler->OnRefused(refused);
    Unreachable(from, IdOf(by));
  });
}

// A check takes no time here, and no connection outlives its process.
std::optional<HelloRefused> VirtualNetwork::ReviewProcess(const Transport& from, Transport& to) {
  const PeerBook::Contact* const contact = to.book.Find(from.id, events_.now());
  if (contact == nullptr) return std::nullopt;
  std::optional<PeerProcesses::Responder> responder;
  std::optional<PeerProcesses::Incumbent> incumbent;
  for (const std::string& url : contact->urls) {
    const Transport* const listed = ListenerAt(url, from.id);
    if (listed == nullptr || frozen_.contains(listed->place) || IsCut(to.place, listed->place))
      continue;
    responder = {listed->process_id, url};
    incumbent = {.process = listed->process_id, .received = contact->received};
    break;
  }
  for (const Place place : to.heard) {
    const Transport* const heard = ProcessAt(place);
    if (heard != nullptr && heard->id == from.id)
      incumbent = {heard->process_id, AddressOf(place), contact->received};
  }
  const Hello hello{.from = from.id, .to = to.id, .self = from.self, .process = from.process_id};
  std::optional<HelloRefused> refused =
      to.processes.Review(hello, AddressOf(from.place), incumbent, to.now());
  if (refused) {
    to.processes.CheckStarted(from.id);
    to.processes.CheckEnded(from.id, responder);
  }
  return refused;
}

bool VirtualNetwork::Greet(Transport& from, Transport& to) {
  const Hello hello{.from = IdOf(from.place), .to = IdOf(to.place), .self = from.self};
  std::optional<HelloRefused> refused =
      to.handler->OnTimelineStatus(from.handler->OwnTimelineStatus());
  if (!refused) refused = ObjectionTo(hello, to.book.set());
  if (!refused) refused = ReviewProcess(from, to);
  const auto fail = [&](std::string error) {
    if (PeerBook::Contact* const contact = from.book.Find(to.id, events_.now()))
      contact->handshake_error = std::move(error);
    return false;
  };
  if (refused) {
    Refuse(from, to.place, *refused);
    return fail("rejected the connection: " + refused->Explanation());
  }
  const HelloOk answer{.member = hello.to, .data_dir = to.self.data_dir};
  if (std::string objection = ObjectionTo(answer, from.book.set()); !objection.empty()) {
    Unreachable(from.place, to.id);
    return fail(std::move(objection));
  }
  std::erase_if(to.heard, [&](Place place) { return IdOf(place) == from.id; });
  to.heard.insert(from.place);
  to.book.Greeted(hello.from, from.self.peer_urls, events_.now());
  on_greeted(from.place, to.place);
  return true;
}

server::replica::MemberListResponse VirtualNetwork::AskMembers(Place place,
                                                               const std::string& url) {
  const auto listener = listeners_.find(url);
  if (listener == listeners_.end()) return {};
  const Transport* const process = ProcessAt(listener->second);
  if (process == nullptr || IsCut(place, process->place) || IsCut(process->place, place)) return {};
  const std::string bytes = EncodeMemberListResponse(process->handler->OnMemberListRequest());
  server::replica::MemberListResponse response;
  PINTLE_CHECK(DecodeMemberListResponse(FrameIn(bytes), response), "a member list is malformed");
  return response;
}

void VirtualNetwork::Probe(Transport& dialer, Transport& acceptor) {
  const auto refused = acceptor.handler->OnTimelineStatus(dialer.handler->OwnTimelineStatus());
  if (refused && refused->has_timeline_status()) Refuse(dialer, acceptor.place, *refused);
  if (refused && refused->dials_back) Probe(acceptor, dialer);
}

void VirtualNetwork::GreetPeers(Place place) {
  Transport* const process = ProcessAt(place);
  if (process == nullptr) return;
  const auto reaches = [&](Place to) {
    return !IsCut(place, to) && !IsCut(to, place) && ProcessAt(to) != nullptr;
  };
  for (const server::replica::Peer& peer : std::vector(process->book.set().peers)) {
    const bool is_reachable = std::ranges::any_of(attached_, [&](const auto& other) {
      return other.second->id == peer.id && reaches(other.first);
    });
    Transport* const other =
        peer.id != process->id && is_reachable ? Dial(*process, peer.id) : nullptr;
    if (other != nullptr && reaches(other->place)) (void)IsHeard(place, *other);
  }
  for (const server::replica::Peer& peer : std::vector(process->book.set().dropped)) {
    for (const std::string& url : peer.urls) {
      Transport* const other = ListenerAt(url, peer.id);
      if (other != nullptr && reaches(other->place)) Probe(*process, *other);
    }
  }
}

absl::Duration VirtualNetwork::DelayOf(Place from, Place to) {
  const absl::Duration delay = random_.Latency(faults_.usual_delay);
  if (faults_.reorders) return delay;
  absl::Duration& last = last_arrival_[{from, to}];
  last = std::max(last, events_.now() + delay);
  return last - events_.now();
}

void VirtualNetwork::Send(Transport& sender, raft::Message message) {
  const Place from = sender.place;
  if (frozen_.contains(from)) return;
  ++counts_.sent;
  on_sent(message);
  const Transport* const receiver = Dial(sender, message.to);
  if (receiver == nullptr) return;
  const Place to = receiver->place;
  if (IsCut(from, to)) {
    ++counts_.cut;
    return;
  }
  if (random_.Chance(faults_.loss)) {
    ++counts_.lost;
    return;
  }
  if (random_.Chance(faults_.damage)) {
    ++counts_.damaged;
    if (SurvivesDamage(message)) on_broken("a damaged frame was taken for a whole one");
    events_.After(random_.Latency(faults_.usual_delay),
                  [this, from, to] { Unreachable(from, IdOf(to)); });
    return;
  }
  if (random_.Chance(faults_.duplicates)) {
    ++counts_.doubled;
    Deliver(from, to, message);
  }
  Deliver(from, to, message);
}

bool VirtualNetwork::SurvivesDamage(const raft::Message& message) {
  using server::replica::FrameKind;
  std::string bytes;
  const size_t begun = server::replica::BeginFrame(bytes, FrameKind::kRaftMessage);
  server::replica::EncodeMessage(message, bytes);
  server::replica::FinishFrame(bytes, begun);
  const size_t at = random_.Below(bytes.size());
  bytes[at] = static_cast<char>(bytes[at] ^ static_cast<char>(1 << random_.Below(8)));
  server::replica::Frame frame;
  return server::replica::TakeFrame(bytes, size_t{96} << 20, frame) ==
         server::replica::FrameCheck::kWhole;
}

void VirtualNetwork::Deliver(Place from, Place to, const raft::Message& message) {
  const auto restored_as = [this, from] {
    const Transport* const sender = ProcessAt(from);
    const bool is_restored = sender != nullptr && sender->self.restored.is_file();
    return is_restored ? sender->self.data_dir : server::storage::DataDirId();
  };
  events_.After(DelayOf(from, to), [this, from, to, message, restored_as, sent_as = restored_as()] {
    // Raft copes with an earlier process's message, but not with one from before a restore. TCP
    // delivers neither on the new process's connection.
    if (restored_as() != sent_as) return;
    Transport* const process = ProcessAt(to);
    if (process == nullptr || IsCut(from, to)) return;
    if (process->id != message.to || IdOf(from) != message.from) return;
    if (!IsHeard(from, *process)) return;
    process->handler->OnMessage(message);
    on_arrived(process->place);
  });
}

void VirtualNetwork::Transport::Ask(raft::MemberId peer, const pintlepb::PeerRequest& request,
                                    absl::Duration timeout, AskDone done) {
  VirtualNetwork& net = network;
  // Answered once: by the peer, or when the time is up; not when the asker's process is gone.
  const auto shared = std::make_shared<AskDone>(std::move(done));
  const Transport* const receiver = net.Dial(*this, peer);
  const Place to = receiver == nullptr ? place : receiver->place;
  const auto finish = [&net, shared, from = place, to,
                       asker = std::weak_ptr(alive)](const pintlepb::PeerResponse* response) {
    if (asker.expired() || !*shared) return;
    if (response != nullptr) net.on_answered(from, to, *response);
    std::exchange(*shared, nullptr)(response);
  };
  net.events_.After(timeout, [finish] { finish(nullptr); });
  if (receiver == nullptr) return;
  if (net.IsCut(place, to) || net.random_.Chance(net.faults_.loss)) return;
  pintlepb::PeerMessage sent;
  *sent.mutable_request() = request;
  const pintlepb::PeerRequest question = OverTheWire(sent).request();
  net.events_.After(net.DelayOf(place, to), [&net, from = place, to, question, finish] {
    Transport* const process = net.ProcessAt(to);
    if (process == nullptr || net.IsCut(to, from) || !net.IsHeard(from, *process)) {
      return finish(nullptr);
    }
    net.run_at(to, [&net, from, to, question, finish, its = process->handler] {
      its->OnRequest(question, [&net, from, to, id = question.id(), finish](const auto& response) {
        if (net.frozen_.contains(to) || net.IsCut(to, from)) return;
        pintlepb::PeerMessage answer;
        *answer.mutable_response() = response;
        answer.mutable_response()->set_id(id);
        net.events_.After(net.DelayOf(to, from),
                          [finish, got = OverTheWire(answer)] { finish(&got.response()); });
      });
    });
  });
}

}  // namespace pintle::sim
