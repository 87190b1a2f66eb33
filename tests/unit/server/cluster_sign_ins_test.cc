// Sign-in links and sessions across members. Both "members" share one real store.
#include "server/process/webui/cluster_sign_ins.h"

#include <gtest/gtest.h>

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "tests/unit/server/etcd/fakes.h"

namespace pintle::server::webui {
namespace {

class ClusterSignInsTest : public ::testing::Test {
 protected:
  std::string Link(ClusterSignIns& member, std::string token = "Bearer secret-token") {
    Credentials credentials{.user = "jane"};
    credentials.headers.Add("authorization", std::move(token));
    std::string link;
    member.MakeLink(std::move(credentials), executor_,
                    [&link](std::string made) { link = std::move(made); });
    executor_.Run();
    return link;
  }
  absl::StatusOr<std::string> Open(ClusterSignIns& member, const std::string& link) {
    absl::StatusOr<std::string> cookie;
    member.Open(link, executor_,
                [&cookie](absl::StatusOr<std::string> got) { cookie = std::move(got); });
    executor_.Run();
    return cookie;
  }
  std::string Session() { return Open(first_, Link(first_)).value(); }
  void SignOut(ClusterSignIns& member, const std::string& cookie) {
    bool done = false;
    member.SignOut(cookie, executor_, [&done] { done = true; });
    executor_.Run();
    EXPECT_TRUE(done);
  }
  std::vector<kv::EncodedKeyValue> Records() {
    return store_.view()->Range({.range = {.key = "/", .end = "0"}}).value().kvs;
  }
  // The link works on the first member, and only there.
  void ExpectLocal(const std::string& link) {
    EXPECT_TRUE(absl::IsNotFound(Open(second_, link).status()));
    const std::string cookie = Open(first_, link).value();
    EXPECT_TRUE(first_.Find(cookie));
    EXPECT_FALSE(second_.Find(cookie));
    SignOut(first_, cookie);
    EXPECT_FALSE(first_.Find(cookie));
  }

  absl::Time now_ = absl::FromUnixSeconds(1'700'000'000);
  etcd::testing::FakeExecutor executor_;
  etcd::testing::FakeMember store_;
  ClusterSignIns first_{store_, nullptr, [this] { return now_; }};
  ClusterSignIns second_{store_, nullptr, [this] { return now_; }};
};

TEST_F(ClusterSignInsTest, LinkAndSessionWorkOnAnotherMember) {
  const std::string link = Link(first_);
  EXPECT_FALSE(first_.Find(link));
  const std::string cookie = Open(second_, link).value();
  const Credentials credentials = first_.Find(cookie).value_or(Credentials());
  EXPECT_EQ(credentials.user, "jane");
  EXPECT_EQ(credentials.headers.Get("authorization"), "Bearer secret-token");
  EXPECT_TRUE(absl::IsNotFound(Open(first_, link).status()));
  EXPECT_TRUE(absl::IsNotFound(Open(first_, cookie).status()));
  SignOut(second_, cookie);
  EXPECT_FALSE(first_.Find(cookie));
  EXPECT_TRUE(Records().empty());
}

TEST_F(ClusterSignInsTest, StoreRevealsNeitherCredentialsNorSecrets) {
  const std::string link = Link(first_);
  const std::string cookie = Session();
  ASSERT_EQ(Records().size(), 2);
  for (const kv::EncodedKeyValue& record : Records()) {
    for (const std::string& secret :
         {std::string("secret-token"), std::string("jane"), link.substr(12), cookie.substr(12)})
      EXPECT_EQ(record->find(secret), std::string::npos) << secret;
  }
}

TEST_F(ClusterSignInsTest, AClockThatWasAheadProlongsNothing) {
  const std::string link = Link(first_);
  const std::string cookie = Session();
  now_ -= absl::Minutes(10);
  EXPECT_TRUE(second_.Find(cookie));
  now_ -= absl::Hours(24);
  EXPECT_FALSE(second_.Find(cookie));
  EXPECT_TRUE(absl::IsNotFound(Open(second_, link).status()));
}

TEST_F(ClusterSignInsTest, EndCannotBeMoved) {
  const std::string late = Link(first_);
  std::string cookie = Session();
  now_ += absl::Seconds(60);
  EXPECT_TRUE(absl::IsNotFound(Open(second_, late).status()));
  now_ += absl::Hours(8) - absl::Seconds(61);
  EXPECT_TRUE(second_.Find(cookie));
  now_ += absl::Seconds(1);
  EXPECT_FALSE(second_.Find(cookie));
  cookie[0] = '1';
  EXPECT_FALSE(second_.Find(cookie));
  now_ += absl::Seconds(1);
  Session();
  EXPECT_EQ(Records().size(), 1);  // the expired link and session are gone
}

TEST_F(ClusterSignInsTest, SessionOutlastsTheQuorumButAStoredLinkDoesNot) {
  const std::string link = Link(first_);
  const std::string cookie = Session();
  store_.facts.leader_id = 0;
  const int proposals = store_.proposals;
  EXPECT_TRUE(second_.Find(cookie));
  EXPECT_TRUE(absl::IsUnavailable(Open(second_, link).status()));
  ExpectLocal(Link(first_));
  SignOut(second_, cookie);
  EXPECT_FALSE(second_.Find(cookie));
  EXPECT_EQ(store_.proposals, proposals);
}

TEST_F(ClusterSignInsTest, LinkStaysOnItsMemberWhenItCannotOrMustNotBeStored) {
  ExpectLocal(Link(first_, std::string(ClusterSignIns::kMaxCredentialBytes, 'x')));
  store_.refuse = absl::ResourceExhaustedError("database space exceeded");
  ExpectLocal(Link(first_));
  store_.refuse = absl::OkStatus();
  now_ += absl::Minutes(1);
  for (int i = 0; i < ClusterSignIns::kMaxLinksPerMinute; ++i) Link(first_);
  ExpectLocal(Link(first_));
  EXPECT_EQ(Records().size(), ClusterSignIns::kMaxLinksPerMinute);
}

TEST_F(ClusterSignInsTest, OldestSessionEndsWhenThereAreTooMany) {
  std::vector<std::string> cookies;
  for (size_t i = 0; i <= ClusterSignIns::kMaxSessions; ++i) {
    cookies.push_back(Session());
    now_ += absl::Seconds(2);
  }
  EXPECT_EQ(Records().size(), ClusterSignIns::kMaxSessions);
  EXPECT_FALSE(second_.Find(cookies[0]));
  EXPECT_TRUE(second_.Find(cookies[1]));
}

TEST_F(ClusterSignInsTest, OnlyAPlausibleUnknownCookieIsWorthCatchingUp) {
  const auto unknown = [](absl::Time end) {
    return SignInRecord::New(SignInRecord::Kind::kSession, end).secret();
  };
  EXPECT_TRUE(first_.MayBeTooNew(unknown(now_ + absl::Hours(1))));
  for (const std::string& cookie : {unknown(now_), Session(), std::string(), std::string(76, '-')})
    EXPECT_FALSE(first_.MayBeTooNew(cookie)) << cookie;
}

TEST(SignInRecordTest, KeepsItsStoredFormat) {
  const std::optional<SignInRecord> record =
      SignInRecord::Parse(SignInRecord::Kind::kSession, "01700000000-" + std::string(64, 'a'));
  EXPECT_EQ(record ? record->key() : "",
            "/registry/pintle/web-ui/sessions/01700000000-"
            "fb2e0ea969c8843c3273c3b3135b3c89c1a080cc8269c981a318a7a13fc0c362");
  Credentials credentials{.user = "u"};
  credentials.headers.Add("h", "a:b");
  EXPECT_EQ(EncodeCredentials(credentials), "\x0a\x01u\x12\x05h:a:b");
  EXPECT_FALSE(DecodeCredentials("\x0a\x05u", nullptr));
  EXPECT_FALSE(DecodeCredentials("\x1a\x01x", nullptr));  // a certificate, and no TLS
  EXPECT_FALSE(DecodeCredentials("\x2a\x01x", nullptr));  // an unknown field
}

}  // namespace
}  // namespace pintle::server::webui
