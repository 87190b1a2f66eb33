#include "tests/fuzz/kube_api/cost.h"

#include <atomic>
#include <ctime>

#include "base/check.h"

// Weak: the first exists under a sanitizer, the second under libFuzzer.
extern "C" {
// NOLINTNEXTLINE(bugprone-reserved-identifier,readability-identifier-naming)
__attribute__((weak)) int __sanitizer_install_malloc_and_free_hooks(
    void (*on_malloc)(const volatile void*, size_t), void (*on_free)(const volatile void*));
__attribute__((weak)) size_t LLVMFuzzerMutate(uint8_t* data, size_t size, size_t max_size);
}

namespace pintle::server::kube::fuzz {
namespace {

// A fixed part for what any request may need (schemas, discovery), and a part for each byte sent.
struct Limit {
  uint64_t fixed, per_byte;
  bool Allows(uint64_t used, uint64_t sent) const { return used <= fixed + per_byte * sent; }
};
constexpr Limit kResponseBytes{uint64_t{1} << 20, 200};
constexpr Limit kAllocatedBytes{uint64_t{64} << 20, 4000};  // in total, not at one time
// Under ASan, with coverage. The first OpenAPI request builds every document, which takes up to 2
// s.
constexpr Limit kCpuMicros{6'000'000, 100};

std::atomic<uint64_t> allocated_bytes{0};

Cost::Mark Now() {
  [[maybe_unused]] static const bool counts =
      __sanitizer_install_malloc_and_free_hooks != nullptr &&
      __sanitizer_install_malloc_and_free_hooks(
          [](const volatile void*, size_t bytes) { allocated_bytes += bytes; },
          [](const volatile void*) {}) != 0;
  timespec cpu{};
  clock_gettime(CLOCK_THREAD_CPUTIME_ID, &cpu);
  return {cpu.tv_sec * 1'000'000 + cpu.tv_nsec / 1000, allocated_bytes};
}

}  // namespace

Cost::Mark Cost::Begin(const net::HttpRequest& request) {
  sent_bytes_ += request.path.size() + request.query.size() + request.body.size();
  return Now();
}

void Cost::Check(const Mark& start, size_t response_bytes) const {
  const Mark end = Now();
  PINTLE_CHECK(kResponseBytes.Allows(response_bytes, sent_bytes_),
               "a response is too large for its request");
  PINTLE_CHECK(kAllocatedBytes.Allows(end.allocated_bytes - start.allocated_bytes, sent_bytes_),
               "a request allocates too much for its size");
  // Not when the corpus is replayed as a unit test, where only counts are judged.
  if (LLVMFuzzerMutate == nullptr) return;
  PINTLE_CHECK(
      kCpuMicros.Allows(static_cast<uint64_t>(end.cpu_micros - start.cpu_micros), sent_bytes_),
      "a request is too slow for its size");
}

}  // namespace pintle::server::kube::fuzz
