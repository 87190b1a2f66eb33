#include "server/storage/store/table_builder.h"

#include <snappy.h>

#include <algorithm>

#include "base/byte_codec.h"
#include "server/storage/store/table_block.h"

namespace pintle::server::storage {
namespace {

size_t CommonPrefixBytes(std::string_view a, std::string_view b) {
  return std::ranges::mismatch(a, b).in1 - a.begin();
}

// A short key that is not below `last`, and below `next` unless that is empty.
std::string IndexKeyBetween(std::string last, std::string_view next) {
  const size_t at = next.empty() ? last.find_first_not_of('\xff') : CommonPrefixBytes(last, next);
  if (at >= last.size()) return last;
  const int raised = static_cast<uint8_t>(last[at]) + 1;
  if (!next.empty() && raised >= static_cast<uint8_t>(next[at])) return last;
  last.resize(at + 1);
  last.back() = static_cast<char>(raised);
  return last;
}

}  // namespace

TableBuilder::Block::Block(size_t entries_per_restart) : entries_per_restart_(entries_per_restart) {
  Clear();
}

void TableBuilder::Block::Add(std::string_view key, std::string_view value) {
  if (since_restart_ == entries_per_restart_) {
    base::AppendFixed32(restarts_, entries_.size());
    since_restart_ = 0;
  }
  const size_t shared = since_restart_++ == 0 ? 0 : CommonPrefixBytes(last_key_, key);
  for (const size_t size : {shared, key.size() - shared, value.size()})
    base::AppendVarint(entries_, size);
  entries_.append(key.substr(shared)).append(value);
  last_key_ = key;
}

std::string_view TableBuilder::Block::Finish() {
  entries_.append(restarts_);
  base::AppendFixed32(entries_, restarts_.size() / sizeof(uint32_t));
  return entries_;
}

void TableBuilder::Block::Clear() {
  since_restart_ = 0;
  entries_.clear();
  restarts_.assign(sizeof(uint32_t), '\0');
}

TableBuilder::TableBuilder(std::string& out) : out_(out), data_(kEntriesPerRestart), index_(1) {}

void TableBuilder::Add(std::string_view key, std::string_view value) {
  IndexLastBlock(key);
  data_.Add(key, value);
}

void TableBuilder::EndBlock(bool compress) {
  if (!data_.empty()) unindexed_ = Write(data_, compress);
}

std::string TableBuilder::Finish() {
  EndBlock(/*compress=*/true);
  IndexLastBlock({});
  Block no_filters(1);
  const std::string meta_index = Write(no_filters, /*compress=*/false);
  return FooterOf(meta_index + Write(index_, /*compress=*/true));
}

std::string TableBuilder::Write(Block& block, bool compress) {
  std::string_view bytes = block.Finish();
  const bool is_compressed =
      compress &&
      snappy::Compress(bytes.data(), bytes.size(), &compressed_) < bytes.size() - bytes.size() / 8;
  if (is_compressed) bytes = compressed_;
  const size_t begin = out_.size();
  out_.append(bytes).push_back(is_compressed ? 1 : 0);
  base::AppendFixed32(out_, MaskedBlockCrc(std::string_view(out_).substr(begin)));

  std::string handle = BlockHandleOf(offset_, bytes.size());
  offset_ += bytes.size() + kBlockTrailerBytes;
  block.Clear();
  return handle;
}

void TableBuilder::IndexLastBlock(std::string_view next_key) {
  if (unindexed_.empty()) return;
  index_.Add(IndexKeyBetween(data_.last_key(), next_key), unindexed_);
  unindexed_.clear();
}

}  // namespace pintle::server::storage
