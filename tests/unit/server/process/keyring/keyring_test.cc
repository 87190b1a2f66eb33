// Keyrings, the certificates that members make of them, and what they say in place of flags.
#include "server/process/keyring/keyring.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <sstream>

#include "absl/strings/str_replace.h"
#include "absl/time/clock.h"
#include "net/tls/tls_policy.h"
#include "server/archive/format/keys.h"
#include "server/process/config/config.h"
#include "server/process/keyring/hidden_tokens.h"
#include "server/process/keyring/join_token.h"
#include "server/process/keyring/member_certificates.h"
#include "server/process/keyring/rotation.h"

namespace pintle::server::keyring {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

class KeyringTest : public testing::Test {
 protected:
  KeyringTest() {
    std::string name = (std::filesystem::temp_directory_path() / "keyring-XXXXXX").string();
    folder_ = mkdtemp(name.data());
  }
  ~KeyringTest() override { std::filesystem::remove_all(folder_); }

  std::string Write(const std::string& text) {
    const std::string path = folder_ + "/m1.keyring";
    std::ofstream(path) << text;
    return path;
  }
  // `first`, and what its file holds after each step.
  std::vector<Keyring> StepsOfRotation(const Keyring& first) {
    std::vector<Keyring> all = {first};
    for (const auto step : {RotationStep::kStart, RotationStep::kSwitch, RotationStep::kFinish})
      all.push_back(
          ReadKeyring(Write(ToText(Rotate(all.back(), step, {}, now_)->front()))).value());
    return all;
  }
  static std::string Read(const std::string& path) {
    std::ostringstream text;
    text << std::ifstream(path).rdbuf();
    return text.str();
  }

  const absl::Time now_ = absl::Now();
  std::string folder_;
};

TEST_F(KeyringTest, IsReadAsItWasWritten) {
  const auto keyrings = MakeKeyrings({{"m1", {"10.0.0.1", "db1"}}, {"m2", {"10.0.0.2"}}}, now_);
  ASSERT_TRUE(keyrings.ok()) << keyrings.status();
  ASSERT_EQ(keyrings->size(), 2U);
  const auto read = ReadKeyring(Write(ToText(keyrings->front())));
  ASSERT_TRUE(read.ok()) << read.status();
  EXPECT_EQ(read->member, "m1");
  EXPECT_EQ(read->HostsOf(read->member), (std::vector<std::string>{"10.0.0.1", "db1"}));
  EXPECT_EQ(read->current.sealing_key, keyrings->back().current.sealing_key);
  EXPECT_EQ(read->current.kubernetes_authority.key,
            keyrings->back().current.kubernetes_authority.key);
  EXPECT_NE(read->current.kubernetes_authority.key, read->current.etcd_authority.key);
}

TEST_F(KeyringTest, EndsAllTokensAtTheStartAndAtTheEndOfARotation) {
  const std::vector<Keyring> steps = StepsOfRotation(*MakeKeyring(now_));
  const net::PreSharedKey token = *ParseJoinToken(GenerateJoinToken());
  constexpr int kPhaseOfStep[] = {0, 1, 1, 2};
  for (size_t made = 0; made < steps.size(); ++made) {
    EXPECT_TRUE(steps[made].is_shared());
    const std::string value = SealToken(steps[made], "key", 7, {token.secret, now_});
    EXPECT_FALSE(UnsealToken(steps[made], "key", 8, value).has_value());
    EXPECT_FALSE(UnsealToken(steps[made], "other", 7, value).has_value());
    for (size_t used = 0; used < steps.size(); ++used) {
      EXPECT_EQ(UnsealToken(steps[used], "key", 7, value).value_or(StoredToken()).secret,
                kPhaseOfStep[made] == kPhaseOfStep[used] ? token.secret : "")
          << made << " " << used;
    }
  }
}

TEST_F(KeyringTest, TakesNoTokenThatTheOldKeysHaveSealedAsIfDuringARotation) {
  const std::vector<Keyring> steps = StepsOfRotation(*MakeKeyring(now_));
  const Keyring own_rotation = StepsOfRotation(steps[0])[1];
  Keyring reversed = steps[0];
  reversed.previous = own_rotation.next;
  for (const Keyring& old : {own_rotation, reversed}) {
    const std::string value = SealToken(old, "key", 7, {std::string(32, 's'), now_});
    for (size_t used = 1; used < steps.size(); ++used)
      EXPECT_FALSE(UnsealToken(steps[used], "key", 7, value).has_value()) << used;
  }
}

TEST_F(KeyringTest, RotatesItsArchiveKeyAndKeepsTheOldOne) {
  const std::vector<Keyring> steps = StepsOfRotation(*MakeKeyring(now_));
  const auto ids = [this](const Keyring& keyring) {
    std::vector<std::string> all;
    const archive::Keys keys = archive::Keys::Read(Write(ToText(keyring))).value();
    for (const archive::Keys::Key& key : keys.all) all.push_back(key.id);
    return all;
  };
  ASSERT_EQ(ids(steps[0]).size(), 1U);
  const std::string first = ids(steps[0]).front(), second = ids(steps[1]).back();
  EXPECT_NE(first, second);
  EXPECT_THAT(ids(steps[1]), ElementsAre(first, second));
  EXPECT_THAT(ids(steps[2]), ElementsAre(second, first));
  EXPECT_THAT(ids(steps[3]), ElementsAre(second, first));
  EXPECT_FALSE(archive::Keys::Read(Write(R"({"pintle-keyring":3,"archive-keys":[]})")).ok());
}

TEST_F(KeyringTest, LeavesOnlyTheChartsArchiveUnencryptedIfItIsFromAnEarlierRelease) {
  Keyring keyring = MakeKeyrings({{"m1", {"a"}}}, now_)->front();
  const auto key_file = [this](const Keyring& own, const std::string& is_optional = "true") {
    const std::string path = Write(ToText(own));
    return ParseCommandLine({"--keyring=" + path, "--archive=/a", "--archive-key-file=" + path},
                            {"PINTLE_ARCHIVE_KEY_OPTIONAL=" + is_optional})
        .value()
        .config.archive.key_file;
  };
  EXPECT_NE(key_file(keyring), "");
  keyring.archive_keys.clear();
  for (const Keyring& step : StepsOfRotation(keyring)) {
    EXPECT_EQ(key_file(step), "");
    EXPECT_NE(key_file(step, ""), "");
    EXPECT_TRUE(archive::Keys::Read(Write(ToText(step))).value().all.empty());
  }
}

TEST_F(KeyringTest, HidesATokenEvenIfItIsMistyped) {
  const std::string token = GenerateJoinToken();
  const std::string hidden = token.substr(0, 9) + std::string(40, '*');
  EXPECT_EQ(WithoutJoinTokens("x" + token + "," + token), "x" + hidden + "," + hidden);
  EXPECT_EQ(WithoutJoinTokens(token.substr(1, 40)), hidden.substr(1, 40));
  EXPECT_EQ(WithoutJoinTokens(std::string(token).replace(30, 1, "O")), hidden);
  for (const char* plain :
       {"", ".", "10.0.0.1", "00000000002a.db", "decade.averyverylongdomainname"})
    EXPECT_EQ(WithoutJoinTokens(plain), plain);
  EXPECT_TRUE(HoldsJoinToken("https://a.b/" + token + ".c"));
  EXPECT_FALSE(HoldsJoinToken(token.substr(0, 48)));
  EXPECT_FALSE(CheckMembers({{"m1", {"a", token.substr(0, 48)}}}).ok());
}

TEST_F(KeyringTest, ServesMembersThatJoinLater) {
  const Keyring first = MakeKeyrings({{"m1", {"a"}}, {"m2", {"b"}}}, now_)->front();
  const auto more = MoreKeyrings(first, {{"m3", {"c"}}, {"m2", {"d"}}});
  ASSERT_TRUE(more.ok()) << more.status();
  ASSERT_EQ(more->size(), 2U);
  EXPECT_EQ(more->back().member, "m3");
  EXPECT_EQ(more->back().members,
            (decltype(first.members){{"m1", {"a"}}, {"m2", {"d"}}, {"m3", {"c"}}}));
  EXPECT_EQ(more->back().cluster_token, first.cluster_token);
  EXPECT_EQ(more->back().current.sealing_key, first.current.sealing_key);
}

TEST_F(KeyringTest, DropsARemovedMemberFromEveryKeyring) {
  const Keyring first = MakeKeyrings({{"m1", {"a"}}, {"m2", {"b", "lb"}}}, now_)->front();
  const auto after = KeyringsAfterRemoval(first, {"m1"}, {{"m3", {"c"}}});
  ASSERT_TRUE(after.ok()) << after.status();
  ASSERT_EQ(after->size(), 2U);
  EXPECT_EQ(after->front().member, "m2");
  EXPECT_EQ(after->back().member, "m3");
  for (const Keyring& keyring : *after) {
    EXPECT_EQ(keyring.members, (Members{{"m2", {"b", "lb"}}, {"m3", {"c"}}}));
    EXPECT_EQ(keyring.current.sealing_key, first.current.sealing_key);
  }
  EXPECT_FALSE(KeyringsAfterRemoval(first, {"m9"}, {}).ok());
  EXPECT_FALSE(KeyringsAfterRemoval(first, {"m1", "m2"}, {}).ok());
}

TEST_F(KeyringTest, GivesNoClientTheNameOfAMemberOrOfTheFrontProxy) {
  const Keyring keyring = MakeKeyrings({{"m1", {"a"}}}, now_)->front();
  const auto issues = [&](const char* name) {
    return MakeClientCertificate(keyring.current.kubernetes_authority, name, {}, absl::Hours(1),
                                 now_)
        .ok();
  };
  EXPECT_TRUE(issues("jane"));
  EXPECT_FALSE(issues(kMemberCommonName));
  EXPECT_FALSE(issues(kProxyCommonName));
}

TEST_F(KeyringTest, SaysWhatIsWrong) {
  const auto why = [this](const std::string& text) {
    return std::string(ReadKeyring(Write(text)).status().message());
  };
  EXPECT_THAT(why("{}"), HasSubstr("create one for each member with pintle certs"));
  EXPECT_THAT(why("-----BEGIN"), HasSubstr("not a keyring"));
  EXPECT_THAT(why(R"({"pintle-keyring":4})"), HasSubstr("newer version"));
  EXPECT_THAT(why(R"({"pintle-keyring":1,"member":5})"), HasSubstr("corrupt"));
  EXPECT_THAT(std::string(ReadKeyring(folder_ + "/none").status().message()),
              HasSubstr("cannot read the keyring"));
  const std::string text = ToText(MakeKeyrings({{"m1", {"a"}}}, now_)->front());
  EXPECT_THAT(why(absl::StrReplaceAll(text, {{"\"member\": \"m1\"", "\"member\": \"m2\""}})),
              HasSubstr("corrupt"));
  for (const char* name : {"", "a b", "a=b", "a/b"}) {
    EXPECT_FALSE(MakeKeyrings({{name, {"a"}}}, now_).ok()) << name;
  }
  EXPECT_FALSE(MakeKeyrings({{"m1", {"a,DNS:b"}}}, now_).ok());
  EXPECT_FALSE(MakeKeyrings({{"m1", {}}}, now_).ok());
  EXPECT_FALSE(MakeKeyrings({}, now_).ok());
}

TEST_F(KeyringTest, CertificatesAreRenewedInTime) {
  const Keyring keyring = MakeKeyrings({{"m1", {"10.0.0.1"}}}, now_)->front();
  const std::string pair = folder_ + "/kubernetes.crt";
  ASSERT_TRUE(KeepMemberCertificates(keyring, {"10.0.0.1"}, folder_, "10.96.0.1", now_).ok());
  const std::string first = Read(pair);
  ASSERT_TRUE(
      KeepMemberCertificates(keyring, {"10.0.0.1"}, folder_, "10.96.0.1", now_ + absl::Hours(100))
          .ok());
  EXPECT_EQ(Read(pair), first);
  const absl::Time later = now_ + absl::Hours(24 * 300);
  ASSERT_TRUE(KeepMemberCertificates(keyring, {"10.0.0.1"}, folder_, "10.96.0.1", later).ok());
  const std::string second = Read(pair);
  EXPECT_NE(second, first);
  EXPECT_GT(net::EndOf(second), later + absl::Hours(24 * 300));
  ASSERT_TRUE(KeepMemberCertificates(keyring, {"10.0.0.1"}, folder_, "10.97.0.1", later).ok());
  EXPECT_NE(Read(pair), second) << "it is for another address";
  const Keyring other = MakeKeyrings({{"m1", {"10.0.0.1"}}}, now_)->front();
  const std::string third = Read(pair);
  ASSERT_TRUE(KeepMemberCertificates(other, {"10.0.0.1"}, folder_, "10.97.0.1", later).ok());
  EXPECT_NE(Read(pair), third) << "another authority vouches for it";
}

TEST_F(KeyringTest, RotatesInThreeStepsAndOnlyInOrder) {
  const Keyring first = MakeKeyrings({{"m1", {"a"}}, {"lost", {"b"}}}, now_)->back();
  const auto rotated = [this](const Keyring& keyring, RotationStep step, const Members& members) {
    for (const RotationStep other :
         {RotationStep::kStart, RotationStep::kSwitch, RotationStep::kFinish}) {
      EXPECT_EQ(Rotate(keyring, other, {}, now_).ok(), other == step);
    }
    return ReadKeyring(Write(ToText(Rotate(keyring, step, members, now_)->front()))).value();
  };
  const Keyring started = rotated(first, RotationStep::kStart, {{"m1", {"a"}}, {"m4", {"c"}}});
  const Keyring switched = rotated(started, RotationStep::kSwitch, {});
  const Keyring finished = rotated(switched, RotationStep::kFinish, {});
  for (const auto authority : {&Secrets::etcd_authority, &Secrets::kubernetes_authority}) {
    const std::string old_ca = first.Bundle(authority);
    const std::string new_ca = finished.Bundle(authority);
    EXPECT_NE(old_ca, new_ca);
    EXPECT_EQ(started.Bundle(authority), old_ca + new_ca);
    EXPECT_EQ(switched.Bundle(authority), new_ca + old_ca);
    EXPECT_EQ((started.newest().*authority).certificate, new_ca);
  }
  EXPECT_NE(finished.current.sealing_key, first.current.sealing_key);
  EXPECT_EQ(finished.cluster_token, first.cluster_token);
  EXPECT_FALSE(finished.members.contains("lost"));
  EXPECT_THAT(ToText(switched), HasSubstr(R"("pintle-keyring": 2)"));
  EXPECT_THAT(ToText(finished), HasSubstr(R"("pintle-keyring": 1)"));
}

TEST_F(KeyringTest, StandsInForFlags) {
  const auto all = MakeKeyrings({{"m1", {"10.0.0.1", "db1"}}, {"m2", {"db2"}}}, now_);
  const std::string flag = "--keyring=" + Write(ToText(all->front()));
  const auto alone = ParseCommandLine({flag}, {});
  ASSERT_TRUE(alone.ok()) << alone.status();
  const Config& config = alone->config;
  EXPECT_EQ(config.name, "m1");
  EXPECT_EQ(config.data_dir, "m1.etcd");
  EXPECT_EQ(config.advertise_client_urls, std::vector<std::string>{"https://10.0.0.1:2379"});
  EXPECT_EQ(config.listen_client_urls.front().text, "https://0.0.0.0:2379");
  EXPECT_EQ(config.api_listen_urls.front().text, "https://0.0.0.0:6443");
  ASSERT_EQ(config.initial_cluster.size(), 2U);
  EXPECT_EQ(config.initial_cluster[1].peer_urls, std::vector<std::string>{"https://db2:2380"});
  EXPECT_TRUE(CheckInitialCluster(config).ok());
  EXPECT_EQ(config.peer_tls.cert_file, "m1.etcd/fixtures/keyring/etcd.crt");
  EXPECT_EQ(config.api.tls.trusted_ca_file, "m1.etcd/fixtures/keyring/kubernetes-ca.crt");
  EXPECT_EQ(config.peer_tls.allowed_common_names, std::vector<std::string>{kMemberCommonName});

  const auto given = ParseCommandLine(
      {flag, "--listen-client-urls=https://127.0.0.1:1", "--advertise-client-urls=https://a:1",
       "--cert-file=own.crt", "--key-file=own.key", "--name=x"},
      {});
  ASSERT_TRUE(given.ok()) << given.status();
  EXPECT_EQ(given->config.listen_client_urls.front().text, "https://127.0.0.1:1");
  EXPECT_EQ(given->config.client_tls.cert_file, "own.crt");
  EXPECT_EQ(given->config.client_tls.trusted_ca_file, "x.etcd/fixtures/keyring/etcd-ca.crt");
  EXPECT_EQ(given->config.name, "x");
}

}  // namespace
}  // namespace pintle::server::keyring
