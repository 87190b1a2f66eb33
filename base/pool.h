// Per-thread pools for the objects that every request needs. A block may be released on any thread.
// Limit: kMaxPooledBytes for each size and thread, which are freed when the thread ends.
//
//   class Stream final : public Pooled<Stream> { … };   for new and delete
//   std::allocate_shared<Call>(PoolAllocator<Call>(), …)
#pragma once

#include <cstddef>
#include <new>
#include <type_traits>
#include <utility>

#include "base/sanitizer.h"

namespace pintle::base {

inline constexpr size_t kMaxPooledBytes = kAddressSanitizer ? 0 : size_t{256} << 10;

template <size_t kBytes>
class BlockPool {
 public:
  static void* Take() {
    if (pool.first == nullptr) return ::operator new(kBytes);
    ++pool.room;
    return std::exchange(pool.first, pool.first->next);
  }
  static void Give(void* block) {
    if (pool.room == 0 && !Open()) return ::operator delete(block);
    --pool.room;
    pool.first = new (block) Block{pool.first};
  }

 private:
  struct Block {
    Block* next;
  };
  static_assert(kBytes >= sizeof(Block));

  // Trivially destructible, since other destructors of an ending thread may still release blocks.
  struct State {
    Block* first = nullptr;
    size_t room = 0;
    bool opened = false;
  };
  struct Closer {
    ~Closer() {
      while (pool.first != nullptr) ::operator delete(Take());
      pool.room = 0;
    }
  };

  static bool Open() {
    if (std::exchange(pool.opened, true)) return false;
    thread_local const Closer closer;
    pool.room = kMaxPooledBytes / kBytes;
    return pool.room > 0;
  }

  static constinit inline thread_local State pool{};
};

template <typename Final>
struct Pooled {
  static void* operator new(size_t /*bytes*/) {
    static_assert(std::is_final_v<Final>);
    return BlockPool<sizeof(Final)>::Take();
  }
  static void operator delete(void* block) { BlockPool<sizeof(Final)>::Give(block); }
};

// For single objects only.
template <typename T>
struct PoolAllocator {
  using value_type = T;

  PoolAllocator() = default;
  template <typename Other>
  explicit PoolAllocator(const PoolAllocator<Other>& /*other*/) {}

  T* allocate(size_t /*count*/) { return static_cast<T*>(BlockPool<sizeof(T)>::Take()); }
  void deallocate(T* object, size_t /*count*/) { BlockPool<sizeof(T)>::Give(object); }
  friend bool operator==(PoolAllocator, PoolAllocator) { return true; }
};

}  // namespace pintle::base
