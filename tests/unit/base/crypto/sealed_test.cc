#include "base/crypto/sealed.h"

#include <gtest/gtest.h>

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
