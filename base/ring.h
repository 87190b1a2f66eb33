// Ring: a queue with random access in one circular array. Unlike std::deque, it allocates nothing
// while its size is steady. Any change may invalidate references to its elements.
#pragma once

#include <algorithm>
#include <cstddef>
#include <utility>
#include <vector>

namespace pintle::base {

template <typename T>
class Ring {
 public:
  Ring() = default;
  Ring(const Ring&) = default;
  Ring(Ring&& other) noexcept { swap(other); }
  Ring& operator=(Ring other) noexcept {
    swap(other);
    return *this;
  }
  ~Ring() = default;

  size_t size() const { return size_; }
  bool empty() const { return size_ == 0; }
  T& operator[](size_t index) { return slots_[(head_ + index) & (capacity_ - 1)]; }
  const T& operator[](size_t index) const { return slots_[(head_ + index) & (capacity_ - 1)]; }
  T& front() { return slots_[head_]; }
  const T& front() const { return slots_[head_]; }
  T& back() { return (*this)[size_ - 1]; }
  const T& back() const { return (*this)[size_ - 1]; }

  void push_back(T value) {
    if (size_ == capacity_) Resize(std::max(kMinCapacity, 2 * capacity_));
    (*this)[size_++] = std::move(value);
  }
  void pop_front() {
    front() = T();
    head_ = (head_ + 1) & (capacity_ - 1);
    Removed();
  }
  void pop_back() {
    back() = T();
    Removed();
  }
  void clear() {
    while (size_ > 0) pop_back();
  }
  void swap(Ring& other) noexcept {
    slots_.swap(other.slots_);
    std::swap(capacity_, other.capacity_);
    std::swap(head_, other.head_);
    std::swap(size_, other.size_);
  }

 private:
  static constexpr size_t kMinCapacity = 8;
  static constexpr size_t kKeptCapacity = 2048;

  void Removed() {
    if (--size_ < capacity_ / 8 && capacity_ > kKeptCapacity) Resize(capacity_ / 2);
  }
  [[gnu::noinline]] void Resize(size_t capacity) {
    std::vector<T> slots(capacity);
    for (size_t i = 0; i < size_; ++i) slots[i] = std::move((*this)[i]);
    slots_.swap(slots);
    capacity_ = capacity;
    head_ = 0;
  }

  std::vector<T> slots_;
  size_t capacity_ = 0;  // a power of two, or 0
  size_t head_ = 0;
  size_t size_ = 0;
};

}  // namespace pintle::base
