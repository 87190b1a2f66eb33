#include "server/replica/peers/peer_join.h"

#include <asio/executor_work_guard.hpp>
#include <asio/io_context.hpp>
#include <asio/ip/tcp.hpp>
#include <asio/read.hpp>
#include <asio/ssl/error.hpp>
#include <asio/write.hpp>
#include <chrono>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/log.h"
#include "base/status_macros.h"
#include "net/io/connect_failure.h"
#include "server/replica/peers/peer_codec.h"
#include "server/replica/peers/peer_dial.h"
#include "server/replica/peers/peer_greeting.h"
#include "server/replica/peers/peer_stream.h"

namespace pintle::server::replica {
namespace {

using asio::ip::tcp;

constexpr auto kDialTimeout = std::chrono::seconds(1);
constexpr auto kTokenTimeout = std::chrono::seconds(4);  // the response waits for a quorum
constexpr absl::Duration kPause = absl::Milliseconds(200);
constexpr auto kLook = std::chrono::milliseconds(20);  // whether it is given up
constexpr size_t kMostAnswerBytes = size_t{2} << 20;

// One question over a connection of its own: the other side answers and closes.
struct Conversation {
  asio::io_context io;
  PeerStream stream{io};
  const PeerAddress& address;
  net::TlsPolicy* tls;
  const std::string question;
  std::string answer;
  std::string problem = "timed out waiting for a response";
  bool connected = false;
  bool has_tls_error = false;
  const net::PreSharedKey* token = nullptr;
  bool lacks_token = false;
  std::chrono::seconds limit = kDialTimeout;

  Conversation(const PeerAddress& to, net::TlsPolicy* policy, std::string text)
      : address(to), tls(policy), question(std::move(text)) {}

  void Run(const Join::Wait& wait) {
    auto dialing = asio::make_work_guard(io);
    auto lookup = DialPeer(stream, address, nullptr,
                           [this, &dialing](std::string_view, const asio::error_code& error) {
                             dialing.reset();
                             if (error) return Fail(error);
                             Dialed();
                           });
    const auto deadline = std::chrono::steady_clock::now() + limit;
    bool goes_on = true;
    while (goes_on && !io.stopped() && std::chrono::steady_clock::now() < deadline) {
      io.run_for(kLook);
      goes_on = io.stopped() || wait(absl::ZeroDuration());
    }
    lookup.reset();
    dialing.reset();
    stream.Close();
    if (goes_on) io.run_for(kDialTimeout);  // what is still under way ends now
  }
  void Dialed() {
    if (!address.tls) return Write();
    auto owned = tls == nullptr ? nullptr : tls->NewClient(address.tls_name());
    net::TlsConnection* const connection = owned.get();
    if (!stream.Secure(std::move(owned))) {
      problem = "tls: cannot start the handshake";
      return;
    }
    if (token != nullptr) net::OfferPreSharedKey(*connection, *token);
    stream.Handshake(true, [this, connection](const asio::error_code& failed) {
      if (failed) return Fail(failed);
      if (token == nullptr) return Write();
      lacks_token = !net::UsedPreSharedKey(*connection);
      if (!lacks_token) Read();
    });
  }
  void Write() {
    connected = true;
    asio::async_write(stream, asio::buffer(question),
                      [this](const asio::error_code& error, size_t) {
                        if (error) return Fail(error);
                        Read();
                      });
  }
  void Read() {
    asio::async_read(stream, asio::dynamic_buffer(answer, kMostAnswerBytes),
                     [this](const asio::error_code& error, size_t) {
                       // A TLS peer that is done may close without a word.
                       const bool ended = error == asio::error::eof || !answer.empty();
                       if (!ended) return Fail(error);
                       problem.clear();
                     });
  }
  void Fail(const asio::error_code& error) {
    if (error != asio::error::operation_aborted) problem = stream.Explain(error);
    has_tls_error = error.category() == asio::error::get_ssl_category();
  }
};

absl::Status EtcdAnswersThere(const PeerAddress& address) {
  return absl::FailedPreconditionError(
      absl::StrCat("an etcd member is listening at ", address.text(),
                   ": Pintle cannot join an etcd cluster; move its members to Pintle with `pintle "
                   "migrate` first"));
}

// etcd closes the connection on our question, but so does a member that is just reopening its peer
// port after founding. That member speaks HTTP too, so only etcd's own response counts.
bool RespondsAsEtcd(const PeerAddress& address, net::TlsPolicy* tls, const Join::Wait& wait) {
  Conversation probe(address, tls, "GET /version HTTP/1.0\r\nHost: peer\r\n\r\n");
  probe.Run(wait);
  return probe.answer.starts_with("HTTP/") && probe.answer.find("etcdserver") != std::string::npos;
}

}  // namespace

absl::StatusOr<MemberListResponse> AskForMemberList(const PeerAddress& address, net::TlsPolicy* tls,
                                                    const Join::Wait& wait) {
  Conversation conversation(address, tls, EncodeMemberListRequest());
  conversation.Run(wait);
  const bool http = conversation.answer.starts_with("HTTP/");
  const bool silent = conversation.answer.empty() && conversation.connected;
  if (http || (silent && RespondsAsEtcd(address, tls, wait))) return EtcdAnswersThere(address);
  if (conversation.has_tls_error)
    return net::WithConnectFailure(absl::UnavailableError(conversation.problem),
                                   net::ConnectFailure::kTls);
  if (!conversation.problem.empty()) return absl::UnavailableError(conversation.problem);
  Frame frame;
  MemberListResponse response;
  if (TakeFrame(conversation.answer, kMostAnswerBytes, frame) != FrameCheck::kWhole ||
      !DecodeMemberListResponse(frame, response)) {
    return absl::UnavailableError("it does not use Pintle's peer protocol");
  }
  return response;
}

absl::StatusOr<JoinFacts> AskMember(const PeerAddress& address, net::TlsPolicy* tls,
                                    const Join::Wait& wait) {
  PINTLE_ASSIGN_OR_RETURN(MemberListResponse response, AskForMemberList(address, tls, wait));
  if (!response.facts) return absl::NotFoundError("it does not have the member list yet");
  return *std::move(response.facts);
}

absl::StatusOr<std::string> AskWithToken(const PeerAddress& address,
                                         const net::PreSharedKey& token) {
  PINTLE_CHECK(address.tls, "only TLS proves the token");
  PINTLE_ASSIGN_OR_RETURN(const std::shared_ptr<net::TlsPolicy> tls,
                          net::TlsPolicy::Create({.verify_server = false}, [](auto, auto) {}));
  Conversation conversation(address, tls.get(), "");
  conversation.token = &token;
  conversation.limit = kTokenTimeout;
  conversation.Run([](absl::Duration) { return true; });
  if (conversation.lacks_token) return absl::PermissionDeniedError("it does not accept the token");
  if (!conversation.problem.empty()) return absl::UnavailableError(conversation.problem);
  return std::move(conversation.answer);
}

absl::Status Join::AskAll(JoinAnswers& answers) {
  for (const std::vector<PeerAddress>& member : members_) {
    for (const PeerAddress& address : member) {
      absl::StatusOr<JoinFacts> facts = AskMember(address, tls_.get(), wait_);
      if (absl::IsFailedPrecondition(facts.status())) return facts.status();
      if (facts.ok()) {
        answers.Add(*std::move(facts));
        break;
      }
      problem_ = absl::StrCat(address.text(), ": ", std::string(facts.status().message()));
    }
  }
  return absl::OkStatus();
}

absl::StatusOr<JoinFacts> Join::Ask(absl::Duration patience,
                                    const std::function<bool(const JoinAnswers&)>& is_enough) {
  if (members_.empty())
    return absl::FailedPreconditionError(absl::StrCat("cannot join the cluster: ", problem_));
  const auto deadline = std::chrono::steady_clock::now() + absl::ToChronoNanoseconds(patience);
  std::string said;
  do {
    JoinAnswers answers;
    PINTLE_RETURN_IF_ERROR(AskAll(answers));
    if (is_enough(answers)) return *answers.newest();
    if (said != problem_) base::LogWarning("cannot join yet: {}", problem_);
    said = problem_;
    if (!wait_(kPause)) return absl::CancelledError("interrupted while waiting to join");
  } while (std::chrono::steady_clock::now() < deadline);
  return absl::DeadlineExceededError(absl::StrCat("cannot join the cluster: ", problem_));
}

absl::StatusOr<JoinFacts> Join::AskWhoWeAre(const std::vector<std::string>& own_peer_urls,
                                            absl::Duration patience) {
  return Ask(patience, [&](const JoinAnswers& answers) {
    const absl::StatusOr<uint64_t> self = answers.JoinAs(own_peer_urls);
    if (answers.newest() != nullptr && !self.ok()) problem_ = std::string(self.status().message());
    return self.ok() || absl::IsFailedPrecondition(self.status());
  });
}

absl::StatusOr<MemberList> Join::AskWhoTheyAre(absl::Duration patience) {
  PINTLE_ASSIGN_OR_RETURN(JoinFacts facts, Ask(patience, [](const JoinAnswers& answers) {
                            return answers.newest() != nullptr;
                          }));
  return std::move(facts.list);
}

}  // namespace pintle::server::replica
