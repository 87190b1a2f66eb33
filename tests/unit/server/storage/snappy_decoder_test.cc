// SnappyDecoder against the Snappy library.
#include "server/storage/store/snappy_decoder.h"

#include <gtest/gtest.h>
#include <snappy.h>

#include <optional>
#include <random>
#include <string>
#include <vector>

#include "tests/unit/base/rounds.h"

namespace pintle::server::storage {
namespace {

// Literals and repetitions of all lengths and distances.
std::string RepetitiveBytes(std::mt19937& random) {
  std::string bytes;
  for (const size_t size = random() % (1 << random() % 15); bytes.size() < size;) {
    const size_t distance = 1 + random() % (1 << random() % 13);
    const bool repeats = distance <= bytes.size() && random() % 3 != 0;
    for (size_t left = 1 + random() % (1 << random() % 10); left > 0; --left)
      bytes.push_back(repeats ? bytes[bytes.size() - distance] : static_cast<char>(random()));
  }
  return bytes;
}

std::optional<std::string> DecodeInSteps(SnappyDecoder& decoder, std::string_view compressed,
                                         std::mt19937& random) {
  const std::vector<char> exact(compressed.begin(), compressed.end());  // for AddressSanitizer
  if (!decoder.Start({exact.data(), exact.size()})) return std::nullopt;
  for (size_t wanted = 0; decoder.output().size() >= wanted;) {
    wanted = decoder.output().size() + 1 + random() % 3000;
    if (!decoder.DecodeUpTo(wanted)) return std::nullopt;
  }
  return std::string(decoder.output());
}

TEST(SnappyDecoder, AgreesWithTheLibraryOnIntactAndDamagedBlocks) {
  std::mt19937 random(1);
  SnappyDecoder decoder;
  int rejected = 0;
  for (int round = 0; round < base::Rounds(2000); ++round) {
    const std::string plain = RepetitiveBytes(random);
    std::string compressed;
    snappy::Compress(plain.data(), plain.size(), &compressed);
    ASSERT_EQ(DecodeInSteps(decoder, compressed, random), plain) << round;
    for (int damage = 0; damage < 4; ++damage) {
      std::string bad = compressed;
      bad[random() % bad.size()] = static_cast<char>(random());
      if (damage == 0) bad.resize(random() % bad.size() + random() % 2 * bad.size());
      std::optional<std::string> expected;
      if (snappy::IsValidCompressedBuffer(bad.data(), bad.size()))
        snappy::Uncompress(bad.data(), bad.size(), &expected.emplace());
      ASSERT_EQ(DecodeInSteps(decoder, bad, random), expected) << round;
      rejected += expected ? 0 : 1;
    }
  }
  EXPECT_GT(rejected, 100);
}

TEST(SnappyDecoder, ReadsDistancesOfFourBytes) {
  const std::string_view compressed("\x07\x08xyz\x0f\x03\0\0\0", 10);
  SnappyDecoder decoder;
  ASSERT_TRUE(decoder.Start(compressed) && decoder.DecodeUpTo(2));
  EXPECT_EQ(decoder.output(), "xyz");
  ASSERT_TRUE(decoder.DecodeUpTo(100));
  EXPECT_EQ(decoder.output(), "xyzxyzx");
}

}  // namespace
}  // namespace pintle::server::storage
