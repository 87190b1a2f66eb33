#include "server/replica/peers/asio_peer_transport.h"

#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include <algorithm>
#include <asio/local/stream_protocol.hpp>
#include <asio/post.hpp>
#include <cctype>
#include <chrono>
#include <random>
#include <span>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/advice.h"
#include "base/check.h"
#include "base/log.h"
#include "base/monotonic_clock.h"
#include "base/status_macros.h"
#include "net/io/listen.h"
#include "server/replica/peers/peer_codec.h"
#include "server/replica/peers/raft_codec.h"

namespace pintle::server::replica {
namespace {

// Every member sends its status to all peers once a second. A peer that hangs, or whose machine has
// lost power, leaves its connections open.
constexpr absl::Duration kSilentPeerAfter = absl::Seconds(5);

constexpr size_t kMostSessions = 64;
constexpr size_t kMostQuestions = 4096;
constexpr auto kAcceptPause = std::chrono::milliseconds(100);

absl::Status ListenError(const PeerAddress& address, std::string_view step,
                         const asio::error_code& error) {
  std::string words = error.message();
  if (!words.empty()) words[0] = static_cast<char>(std::tolower(words[0]));
  return absl::UnavailableError(
      absl::StrCat("listen unix ", address.text(), ": ", std::string(step), ": ", words));
}

// A socket that an earlier run has left is replaced, as etcd does.
void RemoveSocket(const PeerAddress& address) {
  struct stat facts {};
  if (!address.local || stat(address.host.c_str(), &facts) != 0) return;
  if (S_ISSOCK(facts.st_mode)) unlink(address.host.c_str());
}

using SocketAcceptor = asio::basic_socket_acceptor<asio::generic::stream_protocol>;

absl::Status ListenOnPort(SocketAcceptor& acceptor, const PeerAddress& address) {
  const absl::StatusOr<net::ListeningSocket> made =
      net::ListenTcp(address.host, address.port, /*reuse_port=*/false);
  if (!made.ok())
    return base::WithAdvice(absl::UnavailableError(made.status().message()),
                            base::AdviceOf(made.status()));
  asio::error_code error;
  acceptor.assign(asio::generic::stream_protocol(made->family, IPPROTO_TCP), made->file, error);
  if (!error) return absl::OkStatus();
  close(made->file);
  return absl::UnavailableError(absl::StrCat("listen tcp ", address.text(), ": ", error.message()));
}

absl::Status ListenOnFile(SocketAcceptor& acceptor, const PeerAddress& address) {
  if (address.host.size() >= sizeof(sockaddr_un::sun_path)) {
    return absl::InvalidArgumentError(
        absl::StrCat("listen unix ", address.host, ": the name is too long"));
  }
  const asio::local::stream_protocol::endpoint endpoint(address.host);
  RemoveSocket(address);
  asio::error_code error;
  acceptor.open(endpoint.protocol(), error);
  if (error) return ListenError(address, "socket", error);
  acceptor.bind(endpoint, error);
  if (error) return ListenError(address, "bind", error);
  acceptor.listen(asio::socket_base::max_listen_connections, error);
  return error ? ListenError(address, "listen", error) : absl::OkStatus();
}

// The connections that wait to be accepted; 0 for a Unix socket.
size_t QueueLengthOf(SocketAcceptor& acceptor) {
  tcp_info info{};
  socklen_t size = sizeof info;
  if (getsockopt(acceptor.native_handle(), IPPROTO_TCP, TCP_INFO, &info, &size) != 0) return 0;
  return info.tcpi_unacked;  // what Linux reports there for a listener
}

// Linux closes a killed process's sockets from the highest descriptor down. The peers must learn of
// it before thousands of clients, whose reconnections take the cores that the rest needs.
// `socket` has no pending operation. After a failure it stays where it is.
template <typename Socket>
void MoveAboveClients(Socket& socket) {
  constexpr rlim_t kMaxDescriptors = 65536;  // the kernel's table takes 8 bytes for each
  rlimit limit{};
  if (getrlimit(RLIMIT_NOFILE, &limit) != 0 || limit.rlim_cur < 4 * kMostSessions) return;
  const auto lowest =
      static_cast<int>(std::min(limit.rlim_cur, kMaxDescriptors) - 2 * kMostSessions);
  if (socket.native_handle() >= lowest) return;
  asio::error_code error;
  const auto protocol = socket.local_endpoint(error).protocol();
  const int file = error ? -1 : fcntl(socket.native_handle(), F_DUPFD_CLOEXEC, lowest);
  if (file < 0) return;
  Socket moved(socket.get_executor());
  moved.assign(protocol, file, error);
  if (error) {
    close(file);
    return;
  }
  close(socket.release(error));  // Asio's close would leave it in the epoll set, as it has a copy
  socket = std::move(moved);
}

void AppendMessageFrame(const raft::Message& message, size_t max_bytes, std::string& out) {
  const size_t at = BeginFrame(out, FrameKind::kRaftMessage);
  EncodeMessage(message, out);
  if (out.size() - at - kFrameHeadBytes <= max_bytes) return FinishFrame(out, at);
  base::LogError("peer {:x}: dropped a message of {} bytes, which exceeds the size limit",
                 message.to.value(), out.size() - at);
  out.resize(at);
}

// Those with the most frequent key, in their order. Of equally frequent keys, the first counts.
template <typename Key>
std::vector<PeerSession*> LargestGroupOf(std::vector<PeerSession*> sessions,
                                         Key (PeerSession::*key_of)() const) {
  std::map<Key, size_t> counts;
  for (const PeerSession* session : sessions) ++counts[(session->*key_of)()];
  const PeerSession* const first = *std::ranges::max_element(
      sessions, {}, [&](const PeerSession* session) { return counts.at((session->*key_of)()); });
  const Key key = (first->*key_of)();
  std::erase_if(sessions, [&](const PeerSession* session) { return (session->*key_of)() != key; });
  return sessions;
}

ProcessId NewProcessId() {
  std::random_device device;
  return ProcessId(std::uniform_int_distribution<uint64_t>(1)(device));
}

}  // namespace

AsioPeerTransport::AsioPeerTransport(net::EventLoop& loop, PeerOptions options)
    : process_(NewProcessId()),
      options_(std::move(options)),
      probe_options_(options_),
      loop_(loop),
      io_(loop.io()) {
  probe_options_.redial_max *= 4;
}

absl::Status AsioPeerTransport::Start(PeerSelf self, PeerHandler& handler) {
  PINTLE_CHECK(!std::exchange(started_, true), "a peer transport is started once");
  {
    const std::lock_guard lock(asked_mutex_);
    stopped_ = false;  // by a member that could not be opened, and now is
  }
  self_ = std::move(self);
  handler_ = &handler;
  for (const auto& address : options_.listen) PINTLE_RETURN_IF_ERROR(Listen(address));
  loop_.Do([this] {
    open_ = true;
    for (const auto& acceptor : acceptors_) Accept(*acceptor);
    FollowSet();
  });
  return absl::OkStatus();
}

absl::Status AsioPeerTransport::Listen(const PeerAddress& address) {
  auto made = std::make_unique<Acceptor>(io_, address);
  PINTLE_RETURN_IF_ERROR(address.local ? ListenOnFile(made->acceptor, address)
                                       : ListenOnPort(made->acceptor, address));
  acceptors_.push_back(std::move(made));
  return absl::OkStatus();
}

void AsioPeerTransport::Stop() {
  std::deque<NewQuestion> unasked;
  {
    const std::lock_guard lock(asked_mutex_);
    stopped_ = true;
    unasked.swap(asked_);
  }
  for (NewQuestion& question : unasked) question.done(nullptr);
  loop_.Do([this] { CloseEverything(); });
  // What that has ended is told to handlers, which come before the second of these.
  loop_.Do([] {});
  loop_.Do([] {});
}

// What was under way ends without a callback: links and sessions know that they are closed.
void AsioPeerTransport::CloseEverything() {
  if (!std::exchange(open_, false)) return;
  asio::error_code ignored;
  for (const auto& acceptor : acceptors_) {
    acceptor->pause.cancel();
    acceptor->acceptor.close(ignored);
    RemoveSocket(acceptor->address);
  }
  for (const auto& [peer, contact] : contacts_) {
    if (contact.farewell != nullptr) contact.farewell->cancel();
    contact.link->Stop();
    FailQuestions(peer);
  }
  for (const auto& [peer, link] : probes_) link->Stop();
  for (const auto& [peer, link] : dialed_back_) link->Stop();
  for (const auto& [peer, link] : checks_) link->Stop();
  while (!sessions_.empty()) sessions_.back()->Close();
}

void AsioPeerTransport::Accept(Acceptor& acceptor) {
  acceptor.acceptor.async_accept(
      [this, &acceptor](const asio::error_code& error, PeerStream::Socket socket) {
        if (!open_) return;
        if (!error) {
          // Not at the start: the larger table takes milliseconds, which a lone member can save.
          MoveAboveClients(acceptor.acceptor);
          MoveAboveClients(socket);
          Welcome(std::move(socket), acceptor);
          return Accept(acceptor);
        }
        base::LogWarning("peers: accept: {}", error.message());
        acceptor.pause.expires_after(kAcceptPause);
        acceptor.pause.async_wait([this, &acceptor](const asio::error_code& stopped) {
          if (!stopped && open_) Accept(acceptor);
        });
      });
}

// The oldest connection of the host that has the most, in the stage of TLS that has the most. A
// flood then reaches a member's connection only from the same host, and only while it is in the
// same stage.
PeerSession* AsioPeerTransport::ChooseStranger() const {
  std::vector<PeerSession*> strangers;
  for (const auto& session : sessions_) {
    if (session->peer() == raft::kNoMember) strangers.push_back(session.get());
  }
  if (strangers.empty()) return nullptr;
  return LargestGroupOf(LargestGroupOf(strangers, &PeerSession::tls_stage), &PeerSession::source)
      .front();
}

bool AsioPeerTransport::MakeRoomFor(const PeerSession& session, Acceptor& acceptor) {
  if (sessions_.size() < kMostSessions) return true;
  PeerSession* const stranger = ChooseStranger();
  if (complaints_.IsNews("too many")) {
    base::LogWarning("peers: closed a connection from {}: the limit of {} is reached",
                     (stranger == nullptr ? session : *stranger).source(), kMostSessions);
  }
  if (stranger == nullptr) return false;
  // With a TLS handshake for each connection of a flood, a member's would time out in the queue.
  if (stranger->tls_stage() != PeerStream::TlsStage::kNoHello &&
      stranger->source() == session.source() && QueueLengthOf(acceptor.acceptor) > kMostSessions)
    return false;
  stranger->Close();
  return true;
}

void AsioPeerTransport::Welcome(PeerStream::Socket socket, Acceptor& acceptor) {
  const auto session = std::make_shared<PeerSession>(
      std::move(socket), acceptor.address.tls, options_,
      HelloOk{.member = options_.self, .data_dir = self_.data_dir, .process = process_},
      PeerSession::Callbacks{
          .review_timeline_status =
              [this](const Hello& hello) { return ReviewTimelineStatus(hello); },
          .objection = [this](const Hello& hello,
                              const std::string& source) { return ReviewHello(hello, source); },
          .on_greeted = [this](PeerSession& greeted,
                               const Hello& hello) { OnGreeted(greeted, hello); },
          .member_list = [this] { return handler_->OnMemberListRequest(); },
          .page = [this](std::string_view path) { return handler_->OnPage(path); },
          .on_frame = [this](PeerSession& from,
                             const Frame& frame) { return OnFrame(from, frame); },
          .on_bad_frame =
              [this](PeerSession& from) {
                const auto contact = contacts_.find(from.peer());
                if (contact != contacts_.end()) ++contact->second.counters->receive_failures;
              },
          .on_closed =
              [this](PeerSession& closed) {
                const raft::MemberId peer = closed.peer();
                std::erase(sessions_, closed.shared_from_this());
                if (contacts_.contains(peer) && SessionOf(peer) == nullptr)
                  contacts_.at(peer).counters->feature_level = 0;
              },
          .is_news = [this](const std::string& sentence) { return complaints_.IsNews(sentence); },
      });
  if (!MakeRoomFor(*session, acceptor)) return;  // closes it
  sessions_.push_back(session);
  session->Start();
}

void AsioPeerTransport::OnGreeted(PeerSession& session, const Hello& hello) {
  Greeted(hello);
  // A peer has one connection to us: an older one is dead or about to be, and what still comes over
  // it would overtake or repeat.
  std::vector<std::shared_ptr<PeerSession>> older;
  for (const auto& other : sessions_) {
    if (other.get() != &session && other->peer() == session.peer()) older.push_back(other);
  }
  for (const auto& other : older) other->Close();
  PeerCounters& counters = *contacts_.at(hello.from).counters;
  counters.feature_level = hello.self.feature_level;
  counters.heard_at_ns = absl::ToUnixNanos(base::MonotonicNow());
}

bool AsioPeerTransport::OnFrame(PeerSession& session, const Frame& frame) {
  const auto contact = contacts_.find(session.peer());
  if (contact == contacts_.end()) return false;
  contact->second.counters->received_bytes += frame.size;
  if (frame.kind == FrameKind::kRaftMessage) return OnMessage(session, frame);
  pintlepb::PeerMessage message;
  if (!DecodeFrame(frame, message)) return false;
  if (message.has_request()) {
    contact->second.counters->heard_at_ns = absl::ToUnixNanos(base::MonotonicNow());
    OnRequest(session.peer(), message.request());
    return true;
  }
  if (!message.has_response()) return false;
  const auto asked = questions_.find(message.response().id());
  if (asked != questions_.end() && asked->second.peer == session.peer())
    FinishQuestion(asked->first, &message.response());
  return true;
}

bool AsioPeerTransport::OnMessage(PeerSession& session, const Frame& frame) {
  raft::Message message;
  // Raft believes `from`: nobody speaks for another.
  if (!DecodeMessage(frame.body, message) || message.from != session.peer() ||
      message.to != options_.self) {
    return false;
  }
  handler_->OnMessage(std::move(message));
  return true;
}

void AsioPeerTransport::OnRequest(raft::MemberId peer, const pintlepb::PeerRequest& request) {
  handler_->OnRequest(
      request, [id = request.id(), link = LinkTo(peer)](const pintlepb::PeerResponse& response) {
        if (link == nullptr) return;
        pintlepb::PeerMessage message;
        *message.mutable_response() = response;
        message.mutable_response()->set_id(id);
        link->Enqueue(EncodeFrame(message));
      });
}

void AsioPeerTransport::OnRefused(const HelloRefused& refused) {
  if (IsBinding(refused, options_.self, *set())) handler_->OnRefused(refused);
}

void AsioPeerTransport::OnUnreachable(raft::MemberId peer) {
  FailQuestions(peer);
  handler_->OnUnreachable(peer);
}

// One write for each peer.
void AsioPeerTransport::Send(std::vector<raft::Message> messages) {
  constexpr size_t kWriteBytes = size_t{256} << 10;
  thread_local std::string frames;
  for (auto first = messages.begin(); first != messages.end(); ++first) {
    const raft::MemberId peer = first->to;
    const std::shared_ptr<PeerLink> link = peer == raft::kNoMember ? nullptr : LinkTo(peer);
    if (link == nullptr) continue;
    for (raft::Message& message : std::span(first, messages.end())) {
      if (message.to != peer) continue;
      AppendMessageFrame(message, options_.max_frame_bytes, frames);
      message.to = raft::kNoMember;  // it is done
      if (frames.size() < kWriteBytes) continue;
      link->Enqueue(frames);
      frames.clear();
    }
    if (!frames.empty()) link->Enqueue(frames);
    frames.clear();
  }
  if (frames.capacity() > 8 * kWriteBytes) std::string().swap(frames);
}

void AsioPeerTransport::Ask(raft::MemberId peer, const pintlepb::PeerRequest& request,
                            absl::Duration timeout, AskDone done) {
  {
    const std::lock_guard lock(asked_mutex_);
    if (!stopped_ && asked_.size() < kMostQuestions) {
      asked_.push_back({peer, request, timeout, std::move(done)});
      if (asked_.size() == 1) asio::post(io_, [this] { TakeAsked(); });
      return;
    }
  }
  done(nullptr);
}

void AsioPeerTransport::TakeAsked() {
  std::deque<NewQuestion> asked;
  {
    const std::lock_guard lock(asked_mutex_);
    asked.swap(asked_);
  }
  for (NewQuestion& next : asked) AskNow(std::move(next));
}

void AsioPeerTransport::AskNow(NewQuestion question) {
  const std::shared_ptr<PeerLink> link = LinkTo(question.peer);
  if (link == nullptr || questions_.size() >= kMostQuestions) return question.done(nullptr);
  const uint64_t number = ++last_question_;
  pintlepb::PeerMessage message;
  *message.mutable_request() = std::move(question.request);
  message.mutable_request()->set_id(number);
  if (!link->Enqueue(EncodeFrame(message))) return question.done(nullptr);
  auto timer = std::make_unique<asio::steady_timer>(io_);
  timer->expires_after(absl::ToChronoNanoseconds(question.timeout));
  timer->async_wait([this, number](const asio::error_code& error) {
    if (!error) FinishQuestion(number, nullptr);
  });
  questions_.emplace(number,
                     OpenQuestion{question.peer, std::move(question.done), std::move(timer)});
}

void AsioPeerTransport::FinishQuestion(uint64_t number, const pintlepb::PeerResponse* response) {
  auto node = questions_.extract(number);
  if (!node.empty()) node.mapped().done(response);
}

void AsioPeerTransport::FailQuestions(raft::MemberId peer) {
  std::vector<uint64_t> numbers;
  for (const auto& [number, question] : questions_) {
    if (question.peer == peer) numbers.push_back(number);
  }
  for (const uint64_t number : numbers) FinishQuestion(number, nullptr);
}

PeerTransport::Stats AsioPeerTransport::stats() const {
  Stats stats;
  const absl::Time now = base::MonotonicNow();
  const std::lock_guard lock(mutex_);
  for (const auto& [peer, contact] : contacts_) {
    stats.sent_bytes[peer.value()] = contact.counters->sent_bytes;
    stats.received_bytes[peer.value()] = contact.counters->received_bytes;
    stats.send_failures[peer.value()] = contact.counters->send_failures;
    stats.receive_failures[peer.value()] = contact.counters->receive_failures;
    stats.link_errors[peer.value()] = contact.link->error();
  }
  stats.clones = processes_.CloneSources(now);
  return stats;
}

std::map<uint64_t, uint32_t> AsioPeerTransport::ConnectedLevels() const {
  std::map<uint64_t, uint32_t> levels;
  const absl::Time now = base::MonotonicNow();
  const std::lock_guard lock(mutex_);
  for (const auto& [peer, contact] : contacts_) {
    const uint32_t level = contact.counters->feature_level;
    const bool is_silent =
        now - absl::FromUnixNanos(contact.counters->heard_at_ns) > kSilentPeerAfter;
    if (level > 0 && !is_silent && contact.link->error().empty()) levels[peer.value()] = level;
  }
  return levels;
}

}  // namespace pintle::server::replica
