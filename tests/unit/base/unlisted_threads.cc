// Fails a unit test that starts a thread although its file is not listed under THREADED
// (cmake/Tests.cmake): ThreadSanitizer would never run it. Not linked under sanitizers, which
// replace pthread_create themselves.
#include <dlfcn.h>
#include <pthread.h>

#include <atomic>
#include <cstdlib>
#include <sstream>
#include <string>
#include <string_view>

#include "gtest/gtest.h"

namespace pintle {
namespace {

std::atomic<bool> has_started_thread = false;

// `files` are separated by commas.
bool IsListed(std::string_view file, const char* files) {
  std::istringstream listed(files);
  for (std::string each; std::getline(listed, each, ',');) {
    if (!each.empty() && file.ends_with(each)) return true;
  }
  return false;
}

class UnlistedThreads final : public testing::EmptyTestEventListener {
  void OnTestEnd(const testing::TestInfo& test) override {
    const char* files = std::getenv("PINTLE_THREADED");  // set by ctest
    if (has_started_thread.exchange(false) && files != nullptr && !IsListed(test.file(), files))
      ADD_FAILURE() << test.file() << " starts threads: list it under THREADED in CMakeLists.txt";
  }
};

const bool kIsRegistered = [] {
  testing::UnitTest::GetInstance()->listeners().Append(new UnlistedThreads);
  return true;
}();

}  // namespace
}  // namespace pintle

extern "C" int pthread_create(pthread_t* thread, const pthread_attr_t* attributes,
                              void* (*run)(void*), void* argument) noexcept {
  static const auto kReal =
      reinterpret_cast<decltype(&pthread_create)>(dlsym(RTLD_NEXT, "pthread_create"));
  pintle::has_started_thread = true;
  return kReal(thread, attributes, run, argument);
}
