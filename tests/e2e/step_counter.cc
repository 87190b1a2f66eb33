// A library for LD_PRELOAD that counts the work of an unmodified member's I/O threads, and follows
// its heap. It publishes both in the file $PINTLE_STEP_COUNTS, which counted_member.py maps too.
//
// An I/O thread is one that has received from a socket. A step is what it does between two calls of
// epoll_wait: no other connection of the thread is served meanwhile. Virtual machines rarely have
// hardware counters, and Valgrind is too slow, so the unit is a call of operator new or of a string
// function of libc, or 64 bytes that one copies. A loop that makes no such call is not seen.
#include <dlfcn.h>
#include <execinfo.h>
#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <cstdlib>

extern "C" __attribute__((weak)) int MallocExtension_GetNumericProperty(const char*, size_t*);

namespace {

constexpr size_t kBytesPerUnit = 64;
constexpr size_t kHeapSampleBytes = size_t{1} << 20;
constexpr uint64_t kFirstStackAt = 100'000;
constexpr int kFrames = 48;

struct Counts {
  std::atomic<uint64_t> largest_step, heap_bytes, peak_heap_bytes;
  void* stack[kFrames];  // from the second half of the largest step
};

struct ThreadState {
  bool does_io = false;
  uint64_t units = 0, next_stack_at = kFirstStackAt;
  size_t allocated_bytes = 0;
  void* stack[kFrames] = {};
};

Counts* counts = nullptr;
__attribute__((tls_model("initial-exec"))) constinit thread_local ThreadState state;

bool Raise(std::atomic<uint64_t>& maximum, uint64_t value) {
  for (uint64_t seen = maximum; seen < value;) {
    if (maximum.compare_exchange_weak(seen, value)) return true;
  }
  return false;
}

void SampleHeap() {
  size_t bytes = 0;
  state.allocated_bytes = 0;
  if (counts == nullptr || MallocExtension_GetNumericProperty == nullptr) return;
  MallocExtension_GetNumericProperty("generic.current_allocated_bytes", &bytes);
  counts->heap_bytes = bytes;
  Raise(counts->peak_heap_bytes, bytes);
}

void Count(size_t copied_bytes) {
  state.units += 1 + copied_bytes / kBytesPerUnit;
  if (state.units < state.next_stack_at || !state.does_io) return;
  state.next_stack_at = 2 * state.units;
  std::fill(state.stack + backtrace(state.stack, kFrames), state.stack + kFrames, nullptr);
}

void EndStep() {
  if (state.does_io && counts != nullptr) {
    if (Raise(counts->largest_step, state.units)) std::copy_n(state.stack, kFrames, counts->stack);
    SampleHeap();
  }
  state.units = 0;
  state.next_stack_at = kFirstStackAt;
}

__attribute__((constructor)) void MapCounts() {
  backtrace(state.stack, kFrames);  // its first call loads a library
  const char* path = std::getenv("PINTLE_STEP_COUNTS");
  if (path == nullptr) return;
  const int file = open(path, O_RDWR);
  void* mapped = mmap(nullptr, sizeof(Counts), PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
  if (mapped == MAP_FAILED) std::abort();
  close(file);
  counts = static_cast<Counts*>(mapped);
}

}  // namespace

// The assembler name avoids a conflict with the declarations in libc's headers. Other libraries'
// constructors call these functions before ours has run.
#define PINTLE_INTERPOSE(Result, symbol, parameters, arguments, before)                            \
  Result Counted_##symbol parameters __asm__(#symbol);                                             \
  Result Counted_##symbol parameters {                                                             \
    static constinit std::atomic<decltype(&Counted_##symbol)> next = nullptr;                      \
    if (next == nullptr) next = reinterpret_cast<Result(*) parameters>(dlsym(RTLD_NEXT, #symbol)); \
    before;                                                                                        \
    return next.load() arguments;                                                                  \
  }

PINTLE_INTERPOSE(void*, memcpy, (void* to, const void* from, size_t n), (to, from, n), Count(n))
PINTLE_INTERPOSE(void*, memmove, (void* to, const void* from, size_t n), (to, from, n), Count(n))
PINTLE_INTERPOSE(int, memcmp, (const void* a, const void* b, size_t n), (a, b, n), Count(0))
PINTLE_INTERPOSE(void*, memchr, (const void* text, int c, size_t n), (text, c, n), Count(0))
PINTLE_INTERPOSE(size_t, strlen, (const char* text), (text), Count(0))
PINTLE_INTERPOSE(void*, _Znwm, (size_t n), (n), Count(0);  // operator new
                 if ((state.allocated_bytes += n) >= kHeapSampleBytes) SampleHeap())
PINTLE_INTERPOSE(ssize_t, recv, (int socket, void* to, size_t n, int flags), (socket, to, n, flags),
                 state.does_io = true)
PINTLE_INTERPOSE(int, epoll_wait, (int epoll, void* events, int n, int timeout_ms),
                 (epoll, events, n, timeout_ms), EndStep())
