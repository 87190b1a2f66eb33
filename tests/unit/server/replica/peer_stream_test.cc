// PeerStream on loopback, with and without TLS.
#include "server/replica/peers/peer_stream.h"

#include <gmock/gmock.h>

#include <asio/read.hpp>
#include <asio/write.hpp>
#include <random>
#include <string>

#include "tests/unit/net/tls_support.h"

namespace pintle::server::replica {
namespace {

using asio::ip::tcp;

class PeerStreamTest : public ::testing::TestWithParam<bool> {
 protected:
  static bool uses_tls() { return GetParam(); }

  static std::shared_ptr<net::TlsPolicy> NewPolicy(const net::TestAuthority& signer,
                                                   const net::TestAuthority& trusted) {
    signer.Sign("peer", "peer", "IP:127.0.0.1");
    return net::TlsPolicy::Create({.cert_file = signer.CertificateOf("peer"),
                                   .key_file = signer.KeyOf("peer"),
                                   .trusted_ca_file = trusted.certificate()},
                                  [](auto, auto) {})
        .value();
  }

  void Connect() {
    tcp::acceptor acceptor(io_, {asio::ip::address_v4::loopback(), 0});
    sender_.socket().connect(acceptor.local_endpoint());
    sender_.socket().set_option(tcp::no_delay(true));
    acceptor.accept(receiver_.socket());
  }
  void Handshake(net::TlsPolicy& client, net::TlsPolicy& server) {
    ASSERT_TRUE(sender_.Secure(client.NewClient("127.0.0.1")));
    ASSERT_TRUE(receiver_.Secure(server.NewServer("127.0.0.1:1")));
    sender_.Handshake(true, [this](const asio::error_code& error) { sent_ = error; });
    receiver_.Handshake(false, [this](const asio::error_code& error) { received_ = error; });
    RunUntil([this] { return sent_ && received_; });
  }
  void Open() {
    Connect();
    if (uses_tls()) {
      const net::TestAuthority authority;
      policy_ = NewPolicy(authority, authority);
      Handshake(*policy_, *policy_);
      ASSERT_FALSE(*sent_ || *received_);
    }
  }

  template <typename Holds>
  void RunUntil(const Holds& holds) {
    for (io_.restart(); !holds();) ASSERT_GT(io_.run_one_for(std::chrono::seconds(60)), 0U);
  }
  void StartWrite(PeerStream& stream, std::string_view bytes) {
    sent_.reset();
    const std::array parts{asio::buffer(bytes.substr(0, 7)), asio::buffer(bytes) + 7};
    asio::async_write(stream, parts, [this](const auto& error, size_t) { sent_ = error; });
  }
  void StartRead(PeerStream& stream, size_t size) {
    received_.reset();
    bytes_.assign(size, '\0');
    asio::async_read(stream, asio::buffer(bytes_), [this](const auto& error, size_t count) {
      received_ = error;
      bytes_.resize(count);
    });
  }

  std::shared_ptr<net::TlsPolicy> policy_;
  asio::io_context io_;
  PeerStream sender_{io_}, receiver_{io_};
  std::optional<asio::error_code> sent_, received_;
  std::string bytes_;
};

INSTANTIATE_TEST_SUITE_P(All, PeerStreamTest, ::testing::Bool());

TEST_P(PeerStreamTest, CarriesWritesOfAnySizeToReadsOfAnySize) {
  Open();
  std::mt19937 random(1);
  for (int round = 0; round < 60; ++round) {
    std::string message(round == 0 ? 12'000'000 : 1 + random() % (2 << random() % 19), 'x');
    for (size_t i = 0; i < message.size(); i += 97) message[i] = static_cast<char>(random());
    StartWrite(sender_, message);
    std::string got;
    while (got.size() < message.size()) {
      StartRead(receiver_, 1 + random() % (message.size() - got.size()));
      RunUntil([this] { return received_.has_value(); });
      ASSERT_FALSE(!received_ || *received_);
      got += bytes_;
    }
    RunUntil([this] { return sent_.has_value(); });
    ASSERT_TRUE(got == message) << round;
  }
}

// The kernel reports the data and the end as one event.
class PeerStreamEndTest : public PeerStreamTest {
 protected:
  void ExpectDataAndEnd(bool reset) {
    Open();
    StartWrite(sender_, "first");
    StartRead(receiver_, 5);
    RunUntil([this] { return sent_ && received_; });
    StartWrite(sender_, "last words");
    sender_.socket().set_option(asio::socket_base::linger(reset, 0));
    sender_.Close();
    StartRead(receiver_, 100);
    RunUntil([this] { return sent_ && received_; });
    EXPECT_TRUE(received_ && *received_);
    EXPECT_EQ(bytes_, "last words");
  }
};

INSTANTIATE_TEST_SUITE_P(All, PeerStreamEndTest, ::testing::Bool());

TEST_P(PeerStreamEndTest, NoticesACloseThatComesWithData) { ExpectDataAndEnd(/*reset=*/false); }
TEST_P(PeerStreamEndTest, NoticesAResetThatComesWithData) { ExpectDataAndEnd(/*reset=*/true); }

TEST_P(PeerStreamTest, CloseAbortsAReadAndEndsTheConnection) {
  Open();
  StartRead(receiver_, 1);
  io_.restart();
  io_.poll();
  receiver_.Close();
  RunUntil([this] { return received_.has_value(); });
  EXPECT_EQ(received_, asio::error_code(asio::error::operation_aborted));
  StartRead(sender_, 1);
  RunUntil([this] { return received_.has_value(); });
  EXPECT_TRUE(received_ && *received_);
}

using PeerStreamTlsTest = PeerStreamTest;

TEST_F(PeerStreamTlsTest, ARejectedClientLearnsWhy) {
  const net::TestAuthority ours, foreign("foreign");
  const auto server = NewPolicy(ours, ours), client = NewPolicy(foreign, ours);
  Connect();
  Handshake(*client, *server);
  EXPECT_TRUE(received_ && *received_);
  StartRead(sender_, 1);  // in TLS 1.3 the client's handshake ends first
  RunUntil([this] { return received_.has_value(); });
  EXPECT_THAT(sender_.Explain(received_.value_or(asio::error_code())),
              ::testing::HasSubstr("alert"));
}

TEST_F(PeerStreamTlsTest, AForgedRecordFailsTheReadAfterWhatPrecedesIt) {
  const net::TestAuthority authority;
  policy_ = NewPolicy(authority, authority);
  Connect();
  Handshake(*policy_, *policy_);
  StartWrite(sender_, "genuine");
  asio::write(sender_.socket(),
              asio::buffer(std::string("\x17\x03\x03\0\x20", 5) + std::string(32, 'x')));
  StartRead(receiver_, 100);
  RunUntil([this] { return sent_ && received_; });
  EXPECT_TRUE(received_ && *received_);
  EXPECT_EQ(bytes_, "genuine");
}

}  // namespace
}  // namespace pintle::server::replica
