// TableBuilder: encodes sorted records as a LevelDB table, with the same bytes as LevelDB's own
// builder, which table_builder_test.cc checks. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace pintle::server::storage {

class TableBuilder {
 public:
  // Reading one record verifies and decompresses its whole block.
  static constexpr size_t kBlockBytes = size_t{4} << 10;

  // Appends to `out`, from whose front the caller may take bytes at any time.
  explicit TableBuilder(std::string& out);

  // In ascending order.
  void Add(std::string_view key, std::string_view value);
  bool is_block_full() const { return data_.size() >= kBlockBytes; }
  void EndBlock(bool compress);

  // Ends the last block, and appends the index. Returns the footer, which must end the file.
  std::string Finish();

 private:
  class Block {
   public:
    explicit Block(size_t entries_per_restart);

    void Add(std::string_view key, std::string_view value);
    bool empty() const { return entries_.empty(); }
    size_t size() const { return entries_.size() + restarts_.size() + sizeof(uint32_t); }
    const std::string& last_key() const { return last_key_; }
    // Valid until Clear.
    std::string_view Finish();
    void Clear();

   private:
    const size_t entries_per_restart_;
    size_t since_restart_ = 0;
    std::string entries_;
    std::string restarts_;  // the offsets of the entries that have their whole key
    std::string last_key_;  // survives Clear
  };

  // Returns the block's handle.
  std::string Write(Block& block, bool compress);
  void IndexLastBlock(std::string_view next_key);

  std::string& out_;
  uint64_t offset_ = 0;
  Block data_;
  Block index_;
  std::string unindexed_;  // the last block's handle: its index key depends on the next key
  std::string compressed_;
};

}  // namespace pintle::server::storage
