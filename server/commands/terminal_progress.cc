#include "server/commands/terminal_progress.h"

#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <iostream>
#include <string>

#include "server/backup/status_text.h"

namespace pintle::server::commands {

// The cursor stays at the start of the line, so that the next message replaces an unfinished bar.
backup::Progress TerminalProgress() {
  using Clock = std::chrono::steady_clock;
  constexpr uint64_t kWidth = 24;
  if (isatty(STDERR_FILENO) == 0) return [](const char*, uint64_t, uint64_t) {};
  return [last = Clock::time_point()](const char* what, uint64_t done, uint64_t all) mutable {
    const bool end = done >= all;
    if (!end && Clock::now() - last < std::chrono::milliseconds(200)) return;
    last = Clock::now();
    const uint64_t filled = end ? kWidth : done * kWidth / all;
    std::cerr << what << " [" << std::string(filled, '#') << std::string(kWidth - filled, ' ')
              << "] " << backup::HumanBytes(done) << " of " << backup::HumanBytes(all) << "\033[K"
              << (end ? '\n' : '\r');
  };
}

}  // namespace pintle::server::commands
