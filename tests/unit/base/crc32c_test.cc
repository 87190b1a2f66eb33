#include "base/crc32c.h"

#include <gtest/gtest.h>
#include <sys/mman.h>
#include <unistd.h>

#include <cstddef>
#include <string>
#include <string_view>

#include "absl/cleanup/cleanup.h"

namespace pintle::base {
namespace {

uint32_t ExtendBitwise(uint32_t crc, std::string_view bytes) {
  crc = ~crc;
  for (const char byte : bytes) {
    crc ^= static_cast<uint8_t>(byte);
    for (int bit = 0; bit < 8; ++bit) crc = (crc >> 1) ^ ((crc & 1) * 0x82f63b78);
  }
  return ~crc;
}

std::string PatternOfSize(size_t size) {
  std::string bytes(size, '\0');
  for (size_t i = 0; i < size; ++i) bytes[i] = static_cast<char>(i * 37 + i / 256);
  return bytes;
}

TEST(Crc32c, HasTheStandardCheckValue) {
  EXPECT_EQ(Crc32c("123456789"), 0xe3069283);
  EXPECT_EQ(ExtendCrc32c(7, std::string_view()), 7);
}

// ISA-L works in blocks of up to 3 KiB, and loads up to 64 bytes at once.
TEST(Crc32c, EqualsTheBitwiseDefinitionAtEveryLengthAndAlignment) {
  constexpr size_t kAlignments = 64;
  constexpr size_t kLengths = 6500;
  const std::string pattern = PatternOfSize(kAlignments + kLengths);
  for (size_t offset = 0; offset < kAlignments; ++offset) {
    const std::string_view bytes = std::string_view(pattern).substr(offset);
    const auto initial = static_cast<uint32_t>(offset * 0x9e3779b9);
    uint32_t expected = initial;
    for (size_t size = 0; size < kLengths; ++size) {
      ASSERT_EQ(ExtendCrc32c(initial, bytes.substr(0, size)), expected) << offset << " " << size;
      expected = ExtendBitwise(expected, bytes.substr(size, 1));
    }
  }
}

// The sanitizers cannot see into ISA-L's assembly.
TEST(Crc32c, ReadsNothingOutsideItsInput) {
  const auto page = static_cast<size_t>(sysconf(_SC_PAGESIZE));
  void* const mapped = mmap(nullptr, 3 * page, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  ASSERT_NE(mapped, MAP_FAILED);
  const absl::Cleanup unmap = [&] { munmap(mapped, 3 * page); };
  char* const middle = static_cast<char*>(mapped) + page;
  ASSERT_EQ(mprotect(middle, page, PROT_READ), 0);
  const std::string_view zeros(middle, page);
  for (size_t size = 0; size <= page; ++size)
    ASSERT_EQ(Crc32c(zeros.substr(0, size)), Crc32c(zeros.substr(page - size))) << size;
}

TEST(Crc32c, TakesMoreBytesThanAnIntCounts) {
  constexpr uint32_t kZeroBytes = 1 << 16;
  constexpr size_t kTotalZeroBytes = size_t{1} << 31;
  const std::string tail = PatternOfSize(1001);
  const size_t size = kTotalZeroBytes + tail.size();
  // Pages that are only read take no memory.
  void* const mapped = mmap(nullptr, size, PROT_READ | PROT_WRITE,
                            MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
  ASSERT_NE(mapped, MAP_FAILED);
  const absl::Cleanup unmap = [&] { munmap(mapped, size); };
  tail.copy(static_cast<char*>(mapped) + kTotalZeroBytes, tail.size());
  uint32_t zeros = ExtendBitwise(0, std::string(kZeroBytes, '\0'));
  for (uint32_t count = kZeroBytes; count < kTotalZeroBytes; count *= 2)
    zeros = ConcatCrc32c(zeros, zeros, count);
  EXPECT_EQ(Crc32c({static_cast<char*>(mapped), size}), ExtendBitwise(zeros, tail));
}

TEST(Crc32c, ConcatenatesAtEveryCut) {
  const std::string pattern = PatternOfSize(1000);
  const std::string_view bytes = pattern;
  for (uint32_t cut = 0; cut <= bytes.size(); ++cut) {
    ASSERT_EQ(ConcatCrc32c(Crc32c(bytes.substr(0, cut)), Crc32c(bytes.substr(cut)), 1000 - cut),
              ExtendBitwise(0, bytes))
        << cut;
  }
}

}  // namespace
}  // namespace pintle::base
