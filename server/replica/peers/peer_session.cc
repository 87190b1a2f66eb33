#include "server/replica/peers/peer_session.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <algorithm>
#include <asio/post.hpp>
#include <asio/write.hpp>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "base/log.h"
#include "base/monotonic_clock.h"
#include "server/replica/peers/peer_codec.h"
#include "server/replica/peers/peer_greeting.h"
#include "server/replica/peers/peer_host_check.h"
#include "server/replica/peers/token_gate.h"

namespace pintle::server::replica {
namespace {

constexpr int kTlsPatience = 5;  // times dial_timeout: a handshake, and names to be looked up

std::string RemoteText(const PeerStream& stream) {
  const auto remote = stream.remote();
  if (!remote) return std::string(net::kNoAddress);
  return PeerAddress{.host = remote->address().to_string(), .port = remote->port()}.text();
}

}  // namespace

PeerSession::PeerSession(PeerStream::Socket socket, bool tls, const PeerOptions& options,
                         HelloOk response, Callbacks callbacks)
    : stream_(std::move(socket)),
      tls_(tls),
      options_(options),
      response_(response),
      callbacks_(std::move(callbacks)),
      reader_(stream_),
      timer_(stream_.get_executor()),
      remote_(RemoteText(stream_)) {}

void PeerSession::Start() {
  asio::error_code ignored;
  stream_.socket().set_option(asio::ip::tcp::no_delay(true), ignored);
  stream_.socket().set_option(asio::socket_base::keep_alive(true), ignored);
  timer_.expires_after(
      absl::ToChronoNanoseconds(options_.dial_timeout * (tls_ ? kTlsPatience : 1)));
  timer_.async_wait([self = shared_from_this()](const asio::error_code& error) {
    if (!error && self->peer_ == raft::kNoMember) self->Close();
  });
  if (tls_) return Secure();
  Listen();
}

void PeerSession::Secure() {
  auto owned = options_.tls == nullptr ? nullptr : options_.tls->NewServer(remote_);
  net::TlsConnection* const tls = owned.get();
  if (!stream_.Secure(std::move(owned))) return RefuseTls("tls: cannot start the handshake");
  if (options_.tokens != nullptr) {
    find_secret_ = [this](std::string_view id) {
      token_id_ = id;
      return options_.tokens->SecretOf(id);
    };
    net::AcceptPreSharedKeys(*tls, find_secret_);
  }
  stream_.Handshake(false, [self = shared_from_this(), tls](const asio::error_code& error) {
    if (self->closed_) return;
    if (error) return self->RefuseTls(self->stream_.Explain(error));
    net::UsedPreSharedKey(*tls) ? self->RespondToToken() : self->CheckHosts();
  });
}

// The timer keeps the session until it has sent the response, or has waited too long.
void PeerSession::RespondToToken() {
  options_.tokens->Respond(token_id_, [weak = weak_from_this(),
                                       executor = stream_.get_executor()](std::string response) {
    asio::post(executor, [weak, response = std::move(response)]() mutable {
      const std::shared_ptr<PeerSession> self = weak.lock();
      if (self == nullptr || self->closed_) return;
      if (self->IsNews("token " + self->token_id_))
        base::LogInfo("{} has presented the join token {}", self->remote_, self->token_id_);
      self->WriteAndClose(std::move(response));
    });
  });
}

void PeerSession::CheckHosts() {
  std::vector<std::string> hosts = stream_.hosts_to_look_up();
  if (hosts.empty()) return Listen();
  const auto from = stream_.remote();
  if (!from) return Close();
  replica::CheckHosts(
      stream_.get_executor(), shared_from_this(), std::move(hosts), from->address(),
      [this](bool fits) {
        if (closed_) return;
        if (fits) return Listen();
        RefuseTls("tls: the peer's address does not match any name in its certificate");
      });
}

void PeerSession::RefuseTls(const std::string& why) {
  if (options_.tls != nullptr && IsNews(why)) options_.tls->NoteRefused(remote_, why);
  Close();
}

std::string PeerSession::source() const { return remote_.substr(0, remote_.rfind(':')); }

// The same from another port is no news.
bool PeerSession::IsNews(const std::string& what) const {
  return callbacks_.is_news(absl::StrCat(source(), " ", what));
}

void PeerSession::Complain(const std::string& what) {
  if (IsNews(what)) base::LogWarning("peer at {}: {}", remote_, what);
}

void PeerSession::Listen() {
  reader_.Start(shared_from_this(), kLargestHelloBytes,
                {.on_frame = [this](const Frame& frame) { return OnFrame(frame); },
                 .on_http = [this](std::string_view bytes) { return OnHttp(bytes); },
                 .on_end =
                     [this](const std::string& reason, bool damaged) {
                       if (closed_) return;
                       if (damaged) Complain(reason + "; connection closed");
                       if (damaged && peer_ != raft::kNoMember) callbacks_.on_bad_frame(*this);
                       Close();
                     }});
}

void PeerSession::Close() {
  if (std::exchange(closed_, true)) return;
  const auto self = shared_from_this();  // on_closed lets go of us
  timer_.cancel();
  stream_.Close();
  callbacks_.on_closed(*this);
}

// Responses take another connection, so the kernel would acknowledge each small frame with a packet
// of its own, inside our read. It returns to that after 40 ms of silence, which suits heartbeats.
void PeerSession::DelayAcksWhileBusy() {
  constexpr absl::Duration kPeriod = absl::Milliseconds(20);
  constexpr int kFramesWhenBusy = 8;
  const absl::Time now = base::MonotonicNow();
  if (now - period_began_ > kPeriod) {
    period_began_ = now;
    frames_in_period_ = 0;
  }
  if (++frames_in_period_ != kFramesWhenBusy) return;
  const int off = 0;
  (void)setsockopt(stream_.socket().native_handle(), IPPROTO_TCP, TCP_QUICKACK, &off, sizeof off);
}

bool PeerSession::OnFrame(const Frame& frame) {
  if (closed_) return false;
  if (peer_ != raft::kNoMember) {
    DelayAcksWhileBusy();
    if (!callbacks_.on_frame(*this, frame)) {
      base::LogWarning("peer {:x} at {}: malformed frame; connection closed", peer_.value(),
                       remote_);
      callbacks_.on_bad_frame(*this);
      Close();
    }
    return !closed_;
  }
  return OnFirstFrame(frame);
}

bool PeerSession::OnFirstFrame(const Frame& frame) {
  if (frame.kind == FrameKind::kMemberListRequest) {
    WriteAndClose(EncodeMemberListResponse(callbacks_.member_list()));
    return false;
  }
  Hello hello;
  if (!DecodeHello(frame, hello)) {
    Complain("does not use Pintle's peer protocol; connection closed");
    Close();
    return false;
  }
  response_.version = std::min(hello.highest_version, options_.highest_version);
  if (const auto refused = WhyRefused(hello)) {
    Complain("rejected: " + refused->Explanation());
    WriteAndClose(EncodeHelloRefused(*refused));
    return false;
  }
  if (hello.is_check) {
    WriteAndClose(EncodeHelloOk(response_));
    return false;
  }
  Accept(hello);
  return !closed_;
}

// Somebody else than a member, or a member of etcd's that looks for others of its kind.
bool PeerSession::OnHttp(std::string_view bytes) {
  if (closed_) return false;
  const size_t end = bytes.find("\r\n\r\n");
  if (end == std::string_view::npos && bytes.size() < kLargestHelloBytes) return true;
  std::optional<std::string> answer;
  if (end != std::string_view::npos) answer = AnswerHttp(bytes.substr(0, end), callbacks_.page);
  if (!answer) {
    Complain(absl::StrCat(kHttpReason, "; connection closed"));
    answer = HttpNotFound();
  }
  WriteAndClose(*std::move(answer));
  return false;
}

std::optional<HelloRefused> PeerSession::WhyRefused(const Hello& hello) const {
  const auto other = [](std::string text) { return HelloRefused{.text = std::move(text)}; };
  // This comes first, because some of the later reasons make the dialer exit.
  if (hello.highest_version < options_.lowest_version) return other(TooOldText(hello.from));
  if (auto refused = callbacks_.review_timeline_status(hello)) return refused;
  if (hello.cluster_id != options_.cluster_id) {
    return other(
        absl::StrFormat("cluster ID mismatch: peer %x, local %x: check --initial-cluster and "
                        "--initial-cluster-token",
                        hello.cluster_id, options_.cluster_id));
  }
  if (hello.to != options_.self) {
    return other(absl::StrFormat(
        "member ID mismatch: peer expects %x, local %x: check the peer URLs of both members",
        hello.to.value(), options_.self.value()));
  }
  if (hello.from == options_.self || hello.from == raft::kNoMember) {
    return other(
        absl::StrFormat("member ID %x is invalid or belongs to this member", hello.from.value()));
  }
  if (hello.lowest_version > options_.highest_version) {
    return other(
        absl::StrFormat("protocol mismatch: peer supports versions %d to %d, local %d to %d: "
                        "upgrade through an intermediate version",
                        hello.lowest_version, hello.highest_version, options_.lowest_version,
                        options_.highest_version));
  }
  return callbacks_.objection(hello, source());
}

void PeerSession::WriteAndClose(std::string frame) {
  const auto answer = std::make_shared<const std::string>(std::move(frame));
  asio::async_write(
      stream_, asio::buffer(*answer),
      [self = shared_from_this(), answer](const asio::error_code&, size_t) { self->Close(); });
}

void PeerSession::Accept(const Hello& hello) {
  peer_ = hello.from;
  timer_.cancel();
  reader_.set_limit(options_.max_frame_bytes);
  process_ = hello.process;
  const auto answer = std::make_shared<const std::string>(EncodeHelloOk(response_));
  asio::async_write(stream_, asio::buffer(*answer),
                    [self = shared_from_this(), answer](const asio::error_code& error, size_t) {
                      if (error) self->Close();
                    });
  callbacks_.on_greeted(*this, hello);
}

}  // namespace pintle::server::replica
