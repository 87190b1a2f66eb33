#include "net/io/byte_queue.h"

#include <algorithm>
#include <cstring>

namespace pintle::net {

template <typename Use>
size_t ByteQueue::TakeEach(size_t limit, Use use) {
  size_t taken = 0;
  while (taken < limit && size_ > 0) {
    const Piece& piece = pieces_[head_];
    const std::string_view rest = piece.From(offset_);
    const size_t count = std::min(limit - taken, rest.size());
    use(rest.substr(0, count));
    taken += count;
    offset_ += count;
    size_ -= count;
    if (offset_ == piece.size()) DropFront();
  }
  return taken;
}

size_t ByteQueue::Take(char* out, size_t limit) {
  return TakeEach(limit, [&out](std::string_view bytes) {
    std::memcpy(out, bytes.data(), bytes.size());
    out += bytes.size();
  });
}

size_t ByteQueue::Take(std::string& out, size_t limit) {
  out.reserve(out.size() + std::min(limit, size_));
  return TakeEach(limit, [&out](std::string_view bytes) { out.append(bytes); });
}

size_t ByteQueue::Look(std::span<std::string_view> parts) const {
  size_t count = 0;
  size_t offset = offset_;
  for (size_t i = head_; i < pieces_.size(); ++i, offset = 0) {
    for (; offset < pieces_[i].size(); offset += parts[count++].size()) {
      if (count == parts.size()) return count;
      parts[count] = pieces_[i].From(offset);
    }
  }
  return count;
}

void ByteQueue::Drop(size_t bytes) {
  TakeEach(bytes, [](std::string_view) {});
}

void ByteQueue::Move(ByteQueue& from, size_t limit) {
  if (empty() && limit >= from.size_) return std::swap(*this, from);
  for (size_t moved = 0; moved < limit && from.size_ > 0;) {
    Piece& piece = from.pieces_[from.head_];
    const size_t of_text = std::min(from.offset_, piece.text.size());
    if (of_text > 0) piece.text.erase(0, of_text);
    piece.part.remove_prefix(from.offset_ - of_text);
    const size_t count = piece.size();
    pieces_.push_back(std::move(piece));
    size_ += count;
    moved += count;
    from.size_ -= count;
    from.DropFront();
  }
}

void ByteQueue::Clear() {
  pieces_.clear();
  head_ = offset_ = size_ = 0;
}

void ByteQueue::DropFront() {
  offset_ = 0;
  ++head_;
  if (head_ == pieces_.size()) {
    pieces_.clear();
    head_ = 0;
    return;
  }
  pieces_[head_ - 1] = {};
  // A queue that never runs empty must not keep its empty front for ever.
  if (head_ >= 64 && head_ * 2 >= pieces_.size()) {
    pieces_.erase(pieces_.begin(), pieces_.begin() + static_cast<std::ptrdiff_t>(head_));
    head_ = 0;
  }
}

}  // namespace pintle::net
