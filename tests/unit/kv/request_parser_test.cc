// The wire parser against Protobuf, on messages that no serializer would write.
#include "kv/request_parser.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <random>
#include <string>

#include "absl/strings/escaping.h"
#include "base/byte_codec.h"
#include "tests/unit/kv/request_oracle.h"

namespace pintle::kv::testing {
namespace {

class WireWriter {
 public:
  explicit WireWriter(uint64_t seed) : random_(seed) {}

  // Fields repeat, and have any number and wire type.
  std::string Message(int depth) {
    std::string out;
    for (uint64_t count = Below(5); count > 0; --count) Field(out, depth);
    return out;
  }
  std::string Damaged(std::string bytes) {
    if (bytes.empty() || Below(4) != 0) return bytes;
    bytes[Below(bytes.size())] = static_cast<char>(random_());
    if (Below(2) == 0) bytes.resize(Below(bytes.size()));
    return bytes;
  }

 private:
  uint64_t Below(uint64_t limit) { return random_() % limit; }

  void Varint(std::string& out, uint64_t value) {
    base::AppendVarint(out, value);
    if (Below(40) != 0) return;
    out.back() = static_cast<char>(out.back() | 0x80);  // longer than it has to be
    out.append(Below(10), '\x80').push_back(static_cast<char>(Below(2) * Below(128)));
  }

  void Field(std::string& out, int depth) {
    const uint64_t number = Below(30) == 0 ? 64 : 1 + Below(Below(3) == 0 ? 15 : 4);
    const uint64_t type = Below(15) == 0 ? Below(8) : Below(3) == 0 ? 0 : 2;
    Varint(out, number << 3 | type);
    if (type == 0) Varint(out, Below(3) == 0 ? random_() >> Below(64) : Below(6));
    if (type == 1 || type == 5) out.append(type == 1 ? 8 : 4, 'f');
    if (type != 2 && type != 3) return;
    const std::string inner = depth > 0 ? Message(depth - 1) : "";
    if (type == 2) Varint(out, inner.size());
    out += inner;
    if (type == 3) Varint(out, number << 3 | 4);
  }

  std::mt19937_64 random_;
};

TEST(RequestParser, AgreesWithProtobuf) {
  constexpr unsigned kRounds = 40'000;
  WireWriter writer(1);
  unsigned valid = 0;
  for (unsigned round = 0; round < kRounds; ++round) {
    const std::string bytes = writer.Damaged(writer.Message(4));
    const Parsed parsed = ParseBothWays(round, bytes);
    ASSERT_EQ(parsed.ours, parsed.protobufs) << round % 4 << " " << absl::BytesToHexString(bytes);
    valid += parsed.ours != "invalid" ? 1 : 0;
  }
  EXPECT_GT(valid, kRounds / 4);
}

TEST(RequestParser, NestsAsDeeplyAsProtobuf) {
  const auto wrapped = [](uint32_t field, const std::string& message) {
    std::string out;
    base::AppendMessageField(out, field, message);
    return out;
  };
  for (std::string txn : {std::string(), wrapped(1, ""), wrapped(2, wrapped(2, "\x7b\x7c"))}) {
    for (int depth = 0; depth < 55; ++depth, txn = wrapped(2, wrapped(4, txn))) {
      const Parsed parsed = ParseBothWays(3, txn);
      ASSERT_EQ(parsed.ours, parsed.protobufs) << depth;
    }
  }
  for (size_t depth = 95; depth < 105; ++depth) {
    const Parsed parsed = ParseBothWays(1, std::string(depth, '\x7b') + std::string(depth, '\x7c'));
    EXPECT_EQ(parsed.ours, parsed.protobufs) << depth << " groups";
  }
}

TEST(RequestParser, PointsIntoTheMessageButACopyDoesNot) {
  std::string bytes = "\x0a\x03key";
  PutRequest put;
  ASSERT_TRUE(ParseRequest(bytes, put));
  const PutRequest copy = put;
  bytes.back() = 'g';
  EXPECT_EQ(put.key.view(), "keg");
  EXPECT_EQ(copy.key.view(), "key");
}

}  // namespace
}  // namespace pintle::kv::testing
