// A library for LD_PRELOAD that gives one process a wrong wall clock. PINTLE_CLOCK_LINK names a
// symbolic link, whose target is the offset in seconds.
#include <sys/syscall.h>
#include <unistd.h>

#include <array>
#include <cstdlib>
#include <ctime>

// NOLINTBEGIN: libc chooses the names.
extern "C" [[gnu::visibility("default")]] int clock_gettime(clockid_t clock,
                                                            timespec* now) noexcept {
  const int result = static_cast<int>(syscall(SYS_clock_gettime, clock, now));
  if (clock != CLOCK_REALTIME) return result;
  const char* link = std::getenv("PINTLE_CLOCK_LINK");
  std::array<char, 32> offset{};
  if (link != nullptr && readlink(link, offset.data(), offset.size() - 1) > 0)
    now->tv_sec += std::atol(offset.data());
  return result;
}

extern "C" [[gnu::visibility("default")]] time_t time(time_t* out) noexcept {
  timespec now{};
  clock_gettime(CLOCK_REALTIME, &now);
  if (out != nullptr) *out = now.tv_sec;
  return now.tv_sec;
}
// NOLINTEND
