#include "base/crypto/sealed.h"

#include <gtest/gtest.h>

#include "absl/strings/escaping.h"

namespace pintle::crypto {
namespace {

TEST(Sealed, OpensOnlyWithItsKeyAndAtItsPlace) {
  const std::string key = NewSealingKey();
  const std::string sealed = Seal(key, "here", "secret");
  EXPECT_EQ(sealed.find("secret"), std::string::npos);
  EXPECT_NE(sealed, Seal(key, "here", "secret"));
  EXPECT_EQ(Unseal(key, "here", sealed), "secret");
  EXPECT_EQ(Unseal(key, "here", Seal(key, "here", "")), "");
  EXPECT_FALSE(Unseal(key, "there", sealed));
  EXPECT_FALSE(Unseal(NewSealingKey(), "here", sealed));
  EXPECT_FALSE(Unseal("short", "here", sealed));
}

// Archives and token keys have this layout. Test case 14 of the GCM specification.
TEST(Sealed, IsNonceThenTagThenCiphertext) {
  const std::string nonce(12, '\0');
  const std::string tag = absl::HexStringToBytes("d0d1c8a799996bf0265b98b5d48ab919");
  const std::string ciphertext = absl::HexStringToBytes("cea7403d4d606b6e074ec5d3baf39d18");
  EXPECT_EQ(Unseal(std::string(32, '\0'), "", nonce + tag + ciphertext), std::string(16, '\0'));
}

TEST(Sealed, NoticesEveryChangedByte) {
  const std::string key = NewSealingKey();
  const std::string sealed = Seal(key, "", "secret");
  for (size_t i = 0; i < sealed.size(); ++i) {
    std::string changed = sealed;
    changed[i] = static_cast<char>(changed[i] ^ 1);
    EXPECT_FALSE(Unseal(key, "", changed)) << i;
    EXPECT_FALSE(Unseal(key, "", sealed.substr(0, i))) << i;
  }
}

}  // namespace
}  // namespace pintle::crypto
