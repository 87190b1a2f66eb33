// CompressionGuess: whether Snappy is worth running on a block, judged by samples of its records.
//
// Encrypted or compressed values gain nothing from Snappy, which is most of a segment's CPU time. A
// block is stored as it is only if nearly all of its samples look like random bytes. Text never
// does. Random bytes that repeat within one block are misjudged, which costs only space.
#pragma once

#include <algorithm>
#include <array>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <random>
#include <string_view>

namespace pintle::server::storage {

class CompressionGuess {
 public:
  void Add(std::string_view record) {
    // A large record is nearly all of its block, so a few dozen samples are enough.
    const size_t spread = 1 + record.size() / kDenselySampledBytes;
    for (; next_ < record.size(); next_ += spread * Gap()) {
      ++samples_;
      if (!LooksRandom(record, next_)) ++ordinary_;
    }
    next_ = (next_ - record.size()) / spread;
  }
  bool worth_it() const { return 8 * ordinary_ >= samples_; }
  void NextBlock() { samples_ = ordinary_ = 0; }

 private:
  static constexpr size_t kDenselySampledBytes = size_t{64} << 10;
  static constexpr size_t kSampleBytes = 32;
  static constexpr size_t kMinDistinctBytes = 26;  // 99.9% of random samples have as many
  static constexpr size_t kKeyBytes = 128;         // about what precedes the value

  // Irregular, so that values which alternate are all sampled.
  size_t Gap() { return 512 + random_() % 1024; }

  static bool LooksRandom(std::string_view record, size_t offset) {
    if (record.size() < kKeyBytes + kSampleBytes) return false;
    offset = std::clamp(offset, kKeyBytes, record.size() - kSampleBytes);
    std::array<uint8_t, 256> seen{};
    uint8_t all_bits = 0;
#pragma GCC unroll 32
    for (size_t i = 0; i < kSampleBytes; ++i) {
      const auto byte = static_cast<uint8_t>(record[offset + i]);
      seen[byte] = 1;
      all_bits |= byte;
    }
    return all_bits >= 0x80 && CountOnes(seen) >= kMinDistinctBytes;
  }

  // Eight bytes at a time. The sum fits into one byte.
  static size_t CountOnes(const std::array<uint8_t, 256>& bytes) {
    uint64_t sums = 0;
#pragma GCC unroll 32
    for (const uint64_t word : std::bit_cast<std::array<uint64_t, 32>>(bytes)) sums += word;
    return (sums * 0x0101010101010101) >> 56;
  }

  std::minstd_rand random_;  // a fixed seed: equal records make equal files
  size_t next_ = 0;          // the next sample's offset from the start of the next record
  size_t samples_ = 0;
  size_t ordinary_ = 0;
};

}  // namespace pintle::server::storage
