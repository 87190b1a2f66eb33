// SharedBytes: a reference to immutable bytes, used like a shared_ptr<const string_view>. Several
// may refer to parts of one buffer, which is freed with the last of them, on any thread.
//
// ByteArena packs consecutive small values into such buffers. Limit: 4 GiB per buffer.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <initializer_list>
#include <new>
#include <string_view>
#include <utility>

#include "base/check.h"
#include "base/sanitizer.h"

namespace pintle::base {

class SharedBytes {
 public:
  using Pieces = std::initializer_list<std::string_view>;

  SharedBytes() = default;
  SharedBytes(std::nullptr_t) {}  // NOLINT(*-explicit-*)
  explicit SharedBytes(std::string_view bytes) : SharedBytes(Join({bytes})) {}
  static SharedBytes Join(Pieces pieces) {
    SharedBytes joined = Allocate(SizeOf(pieces));
    Copy(pieces, joined.buffer_->bytes());
    return joined;
  }

  SharedBytes(const SharedBytes& other) : SharedBytes(other.buffer_, other.view_) {}
  SharedBytes(SharedBytes&& other) noexcept
      : buffer_(std::exchange(other.buffer_, nullptr)), view_(std::exchange(other.view_, {})) {}
  SharedBytes& operator=(SharedBytes other) noexcept {
    std::swap(buffer_, other.buffer_);
    std::swap(view_, other.view_);
    return *this;
  }
  ~SharedBytes() {
    if (buffer_ != nullptr && buffer_->references.fetch_sub(1, std::memory_order_acq_rel) == 1)
      Free(buffer_);
  }

  // `part` lies within these bytes. It keeps the whole buffer alive.
  SharedBytes Slice(std::string_view part) const {
    return kAddressSanitizer ? SharedBytes(part) : SharedBytes(buffer_, part);
  }

  // Empty if null.
  std::string_view operator*() const { return view_; }
  const std::string_view* operator->() const { return &view_; }
  explicit operator bool() const { return buffer_ != nullptr; }
  // Identity, as for pointers.
  friend bool operator==(const SharedBytes& a, const SharedBytes& b) {
    return a.view_.data() == b.view_.data() && a.view_.size() == b.view_.size();
  }
  friend bool operator==(const SharedBytes& a, std::nullptr_t) { return a.buffer_ == nullptr; }

 private:
  friend class ByteArena;

  struct Buffer {
    std::atomic<uint32_t> references;
    uint32_t size;

    char* bytes() { return reinterpret_cast<char*>(this + 1); }
  };

  SharedBytes(Buffer* buffer, std::string_view view) : buffer_(buffer), view_(view) {
    if (buffer_ != nullptr) buffer_->references.fetch_add(1, std::memory_order_relaxed);
  }
  static SharedBytes Allocate(size_t size) {
    PINTLE_CHECK(size <= UINT32_MAX, "a shared buffer is too large");
    SharedBytes made;
    made.buffer_ =
        new (::operator new(sizeof(Buffer) + size)) Buffer{{1}, static_cast<uint32_t>(size)};
    made.view_ = {made.buffer_->bytes(), size};
    return made;
  }
  static void Free(Buffer* buffer);
  static size_t SizeOf(Pieces pieces) {
    size_t size = 0;
    for (const std::string_view piece : pieces) size += piece.size();
    return size;
  }
  static void Copy(Pieces pieces, char* out) {
    for (const std::string_view piece : pieces) {
      if (piece.empty()) continue;
      std::memcpy(out, piece.data(), piece.size());
      out += piece.size();
    }
  }

  Buffer* buffer_ = nullptr;
  std::string_view view_;
};

// For values that are released in about the order in which they were made. One thread at a time.
class ByteArena {
 public:
  static constexpr size_t kBufferBytes = (size_t{32} << 10) - sizeof(SharedBytes::Buffer);

  SharedBytes Join(SharedBytes::Pieces pieces) {
    const size_t size = SharedBytes::SizeOf(pieces);
    if (kAddressSanitizer || size == 0 || size > kBufferBytes / 8) return SharedBytes::Join(pieces);
    if (size > current_->size() - used_) {
      current_ = SharedBytes::Allocate(kBufferBytes);
      used_ = 0;
    }
    char* const out = current_.buffer_->bytes() + std::exchange(used_, used_ + size);
    SharedBytes::Copy(pieces, out);
    return current_.Slice({out, size});
  }

 private:
  SharedBytes current_;
  size_t used_ = 0;
};

}  // namespace pintle::base
