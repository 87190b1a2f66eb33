// Keys from files and from key sets, and tokens signed with them.
#include <gtest/gtest.h>

#include "absl/time/clock.h"
#include "base/crypto/public_keys.h"
#include "base/crypto/signed_token.h"
#include "net/tls/certificates.h"

namespace pintle::crypto {
namespace {

using nlohmann::json;

std::string EcKey() {
  const absl::Time now = absl::Now();
  return net::MakeCertificate(
             {.common_name = "x", .not_before = now, .not_after = now + absl::Hours(1)}, nullptr)
      ->key;
}

TEST(PublicKeys, TravelAsAKeySet) {
  for (const std::string& pem : {NewRsaKey(), EcKey()}) {
    const auto keys = ReadPublicKeys(pem);
    ASSERT_TRUE(keys.ok()) << keys.status();
    ASSERT_EQ(keys->size(), 1U);
    const PublicKey& key = keys->front();
    const auto signatures = Signatures::Make(key.checks->name(), pem, {});
    ASSERT_TRUE(signatures.ok()) << signatures.status();
    const std::string text = *SignToken(**signatures, key.id, {{"sub", "jane"}});
    const std::vector<PublicKey> received = ParseKeySet(KeySetOf(*keys));
    ASSERT_EQ(received.size(), 1U);
    EXPECT_EQ(received[0].id, key.id);
    const std::optional<SignedToken> token = SignedToken::Parse(text);
    ASSERT_TRUE(token);
    EXPECT_EQ(token->head["kid"], key.id);
    EXPECT_EQ(token->claims["sub"], "jane");
    EXPECT_TRUE(token->IsSignedBy(*received[0].checks));
    EXPECT_FALSE(token->IsSignedBy(*ReadPublicKeys(NewRsaKey())->front().checks));
  }
}

TEST(PublicKeys, AreReadFromSeveralBlocks) {
  const auto keys = ReadPublicKeys(NewRsaKey() + EcKey());
  ASSERT_TRUE(keys.ok()) << keys.status();
  EXPECT_EQ(keys->size(), 2U);
  EXPECT_FALSE(ReadPublicKeys("").ok());
  EXPECT_FALSE(ReadPublicKeys("no key").ok());
  EXPECT_FALSE(ReadPublicKeys(NewRsaKey().substr(0, 300)).ok());
}

// What is for something else, or broken, keeps nobody from using the rest.
TEST(PublicKeys, OfAKeySetAreThoseThatCanBeUsed) {
  json set = KeySetOf(*ReadPublicKeys(EcKey()));
  for (const json& other :
       {json{{"kty", "oct"}, {"k", "x"}}, json{{"kty", "RSA"}, {"n", "!"}, {"e", "AQAB"}},
        json{{"kty", "RSA"}, {"n", 1}, {"e", 2}}, json("text"),
        json{{"kty", "EC"}, {"crv", "P-256"}, {"x", "AAAA"}, {"y", "AAAA"}}}) {
    set["keys"].push_back(other);
  }
  EXPECT_EQ(ParseKeySet(set).size(), 1U);
  EXPECT_TRUE(ParseKeySet(json::array()).empty());
  EXPECT_TRUE(ParseKeySet({{"keys", 5}}).empty());
}

TEST(SignedToken, IsWholeOrNone) {
  const std::string key = NewRsaKey();
  const std::string text = *SignToken(**Signatures::Make("RS256", key, {}), "", {{"a", 1}});
  ASSERT_TRUE(SignedToken::Parse(text));
  EXPECT_FALSE(SignedToken::Parse(""));
  EXPECT_FALSE(SignedToken::Parse("a.b"));
  EXPECT_FALSE(SignedToken::Parse("e30.e30=.e30"));
  EXPECT_FALSE(SignedToken::Parse("W10.W10.W10"));  // lists
  EXPECT_FALSE(SignedToken::Parse(std::string(SignedToken::kMostBytes + 1, 'a')));
}

}  // namespace
}  // namespace pintle::crypto
