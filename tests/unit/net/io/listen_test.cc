// Which addresses and families a listener takes for a host, as Go does, and who is said to come.
#include "net/io/listen.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include "net/server.h"
#include "tests/unit/net/test_support.h"

namespace pintle::net {
namespace {

using ::testing::EndsWith;
using ::testing::HasSubstr;
using ::testing::StartsWith;

// -1: nobody listens there.
int ConnectTo(int family, uint16_t port) {
  sockaddr_in6 in6{.sin6_family = AF_INET6, .sin6_port = htons(port)};
  in6.sin6_addr = in6addr_loopback;
  sockaddr_in in4{.sin_family = AF_INET, .sin_port = htons(port)};
  in4.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  const auto* address = family == AF_INET6 ? reinterpret_cast<const sockaddr*>(&in6)
                                           : reinterpret_cast<const sockaddr*>(&in4);
  const int file = socket(family, SOCK_STREAM | SOCK_CLOEXEC, 0);
  if (connect(file, address, family == AF_INET6 ? sizeof in6 : sizeof in4) == 0) return file;
  close(file);
  return -1;
}

class ListenTest : public ::testing::Test {
 protected:
  void SetUp() override {
    const auto socket = ListenTcp("::1", 0, false);
    if (!socket.ok()) GTEST_SKIP() << "no IPv6 here";
    close(socket->file);
  }
  // As the server tells it, whom it is talking to; empty: nobody listens there.
  std::string PeerBy(int family, uint16_t port) {
    const int file = ConnectTo(family, port);
    if (file < 0) return {};
    const std::string request = Get("/");
    EXPECT_EQ(write(file, request.data(), request.size()), static_cast<ssize_t>(request.size()));
    std::string answer(1000, '\0');
    const ssize_t size = read(file, answer.data(), answer.size());
    close(file);
    answer.resize(size < 0 ? 0 : static_cast<size_t>(size));
    return answer.substr(answer.rfind('\n') + 1);
  }

  IoThreads threads_{1};
  LambdaHandler http_{[](HttpRequest request, std::shared_ptr<HttpExchange> exchange) {
    exchange->Respond(200, {}, request.peer);
  }};
  Server server_{threads_, {}, nullptr, http_};
};

TEST_F(ListenTest, AWildcardIsEveryAddressOfBothFamilies) {
  for (const char* host : {"0.0.0.0", "::"}) {
    const auto port = server_.Listen(host, 0);
    ASSERT_TRUE(port.ok()) << port.status();
    EXPECT_THAT(PeerBy(AF_INET, *port), StartsWith("127.0.0.1:")) << host;
    EXPECT_THAT(PeerBy(AF_INET6, *port), StartsWith("[::1]:")) << host;
  }
}

TEST_F(ListenTest, AnAddressIsThatOne) {
  const auto in6 = server_.Listen("::1", 0);
  ASSERT_TRUE(in6.ok());
  EXPECT_EQ(PeerBy(AF_INET, *in6), "");
  EXPECT_THAT(PeerBy(AF_INET6, *in6), StartsWith("[::1]:"));
  for (const char* host : {"127.0.0.1", "localhost"}) {
    const auto in4 = server_.Listen(host, 0);
    ASSERT_TRUE(in4.ok()) << host;
    EXPECT_THAT(PeerBy(AF_INET, *in4), StartsWith("127.0.0.1:")) << host;
    EXPECT_EQ(PeerBy(AF_INET6, *in4), "") << host;
  }
}

TEST_F(ListenTest, WhereIpv6IsTakenTheOldWildcardHasIpv4) {
  auto taken = ListenTcp("::1", 0, false);
  ASSERT_TRUE(taken.ok());
  // The same port of IPv4 may be another program's.
  for (int i = 0; i < 20 && !server_.Listen("0.0.0.0", taken->port).ok(); ++i) {
    close(taken->file);
    taken = ListenTcp("::1", 0, false);
    ASSERT_TRUE(taken.ok());
  }
  EXPECT_THAT(PeerBy(AF_INET, taken->port), StartsWith("127.0.0.1:"));
  const absl::Status again = server_.Listen("0.0.0.0", taken->port).status();
  EXPECT_THAT(std::string(again.message()), StartsWith("listen tcp 0.0.0.0:"));
  EXPECT_THAT(std::string(again.message()), EndsWith(": bind: address already in use"));
  EXPECT_THAT(std::string(server_.Listen("::", taken->port).status().message()),
              HasSubstr("listen tcp [::]:"));
  close(taken->file);
}

TEST(ListenAddress, IsAnAddress) {
  for (const char* good : {"127.0.0.1", "0.0.0.0", "::", "::1", "fe80::1%lo", "2001:db8::7"}) {
    EXPECT_TRUE(IsAddressToListenOn(good)) << good;
  }
  for (const char* bad : {"", "localhost", "example.com", "1.2.3", "127.1", "999.1.1.1",
                          "1.2.3.4.5", "zz::", "[::1]", "127.0.0.1%lo"}) {
    EXPECT_FALSE(IsAddressToListenOn(bad)) << bad;
    EXPECT_EQ(std::string_view(bad) == "localhost", ListenTcp(bad, 0, false).ok()) << bad;
  }
}

}  // namespace
}  // namespace pintle::net
