// TableBuilder against LevelDB's, which wrote the segments of release 1.1.0.
#include "server/storage/store/table_builder.h"

#include <gtest/gtest.h>
#include <leveldb/env.h>
#include <leveldb/options.h>
#include <leveldb/table_builder.h>

#include <random>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "kv/record/record.h"
#include "tests/unit/base/rounds.h"

namespace pintle::server::storage {
namespace {

struct LeveldbOutput final : leveldb::WritableFile {
  leveldb::Status Append(const leveldb::Slice& data) override {
    bytes.append(data.data(), data.size());
    return {};
  }
  leveldb::Status Flush() override { return {}; }
  leveldb::Status Sync() override { return {}; }
  leveldb::Status Close() override { return {}; }

  std::string bytes;
};

leveldb::Options LeveldbOptions(bool compress) {
  leveldb::Options options;
  options.block_size = TableBuilder::kBlockBytes;
  options.compression = compress ? leveldb::kSnappyCompression : leveldb::kNoCompression;
  return options;
}

// Records' keys, or short ones that are prefixes of each other and have the extreme bytes.
std::set<std::string> RandomTableKeys(std::mt19937& random) {
  constexpr std::string_view kBytes("\x00\x01\x02\x7f\x80\xfe\xff", 7);
  std::set<std::string> keys;
  const bool are_records = random() % 2 == 0;
  int64_t main = 1;
  for (size_t left = random() % (1 << random() % 10); left > 0; --left) {
    std::string key;
    main += static_cast<int64_t>(random() % (1 << random() % 18));
    if (are_records) key = kv::RecordKey({main, static_cast<int64_t>(random() % 4)}, left % 5 == 0);
    while (!are_records && (key.empty() || random() % 4 != 0))
      key.push_back(kBytes[random() % kBytes.size()]);
    keys.insert(key);
  }
  return keys;
}

// Its random share varies, so that some blocks are near the least gain that counts.
std::string RandomTableValue(std::mt19937& random) {
  std::string value(random() % (1 << random() % 15), 'x');
  for (size_t left = value.size() * (random() % 17) / 16; left > 0; --left)
    value[left - 1] = static_cast<char>(random());
  return value;
}

TEST(TableBuilder, WritesTheSameBytesAsLeveldb) {
  for (int seed = 0; seed < base::Rounds(1000); ++seed) {
    std::mt19937 random(seed);
    LeveldbOutput expected;
    leveldb::TableBuilder reference(LeveldbOptions(/*compress=*/true), &expected);
    std::string file, buffer;
    TableBuilder builder(buffer);
    for (const std::string& key : RandomTableKeys(random)) {
      const std::string value = RandomTableValue(random);
      const bool compress = random() % 4 != 0;
      reference.ChangeOptions(LeveldbOptions(compress));
      reference.Add(key, value);
      builder.Add(key, value);
      if (builder.is_block_full()) builder.EndBlock(compress);
      if (random() % 8 == 0) file += std::exchange(buffer, {});
    }
    reference.ChangeOptions(LeveldbOptions(/*compress=*/true));
    ASSERT_TRUE(reference.Finish().ok());
    const std::string footer = builder.Finish();
    ASSERT_TRUE(file + buffer + footer == expected.bytes) << "seed " << seed;
  }
}

}  // namespace
}  // namespace pintle::server::storage
