// ByteQueue: bytes waiting to be sent, kept in the pieces they came in (a large answer is not
// copied to join it). Pieces may be parts of strings that others read, too.
#pragma once

#include <cstddef>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "absl/container/inlined_vector.h"
#include "base/shared_bytes.h"

namespace pintle::net {

class ByteQueue {
 public:
  void Append(std::string bytes) {
    if (bytes.empty()) return;
    size_ += bytes.size();
    pieces_.push_back({.text = std::move(bytes)});
  }
  // First `text`, then `part`, which lies in `whole`: that is kept until both have left.
  void Append(std::string text, base::SharedBytes whole, std::string_view part) {
    if (part.empty()) return Append(std::move(text));
    size_ += text.size() + part.size();
    pieces_.push_back({.text = std::move(text), .whole = std::move(whole), .part = part});
  }
  // The front of `from`: whole pieces, until `limit` bytes are reached.
  void Move(ByteQueue& from, size_t limit);

  size_t size() const { return size_; }
  bool empty() const { return size_ == 0; }

  // Moves up to `limit` bytes to `out`; returns how many.
  size_t Take(char* out, size_t limit);
  // The same, at the end of a string.
  size_t Take(std::string& out, size_t limit);
  // Shows what is first where it lies, until anything else is called; returns how many parts.
  size_t Look(std::span<std::string_view> parts) const;
  void Drop(size_t bytes);  // of the front; there are as many
  void Clear();

 private:
  struct Piece {
    std::string text;
    base::SharedBytes whole;  // or null
    std::string_view part;    // of it

    size_t size() const { return text.size() + part.size(); }
    // What lies together from there on.
    std::string_view From(size_t offset) const {
      if (offset < text.size()) return std::string_view(text).substr(offset);
      return part.substr(offset - text.size());
    }
  };

  template <typename Use>
  size_t TakeEach(size_t limit, Use use);
  void DropFront();

  absl::InlinedVector<Piece, 2> pieces_;
  size_t head_ = 0;    // first piece not yet taken whole
  size_t offset_ = 0;  // bytes taken of it
  size_t size_ = 0;
};

}  // namespace pintle::net
