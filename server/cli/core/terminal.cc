#include "server/cli/core/terminal.h"

#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <csignal>
#include <iostream>
#include <string>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "server/backup/status_text.h"

namespace pintle::server::cli {

void Say(const std::string& text) {
  std::cout << text << (isatty(STDOUT_FILENO) != 0 ? "\033[K\n" : "\n") << std::flush;
}

void Warn(const std::string& text) { std::cerr << "pintle: warning: " << text << '\n'; }

std::string Aligned(const TableRows& rows) {
  std::vector<size_t> widths;
  for (const auto& row : rows) {
    widths.resize(std::max(widths.size(), row.size()));
    for (size_t i = 0; i < row.size(); ++i) widths[i] = std::max(widths[i], row[i].size());
  }
  std::string text;
  for (const auto& row : rows) {
    for (size_t i = 0; i + 1 < row.size(); ++i)
      absl::StrAppend(&text, row[i], std::string(widths[i] - row[i].size() + 2, ' '));
    text += row.back();
    text.erase(text.find_last_not_of(' ') + 1).push_back('\n');
  }
  return text;
}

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

bool Confirm(const std::string& question) {
  if (isatty(STDIN_FILENO) == 0 || isatty(STDOUT_FILENO) == 0) return true;
  std::cout << question << " [y/N] " << std::flush;
  std::string answer;
  std::getline(std::cin, answer);
  answer = absl::AsciiStrToLower(absl::StripAsciiWhitespace(answer));
  return answer == "y" || answer == "yes";
}

bool Interrupted() {
  static volatile std::sig_atomic_t interrupted = 0;
  static const bool kInstalled = [] {
    struct sigaction action {};
    action.sa_handler = [](int) { interrupted = 1; };
    action.sa_flags = static_cast<int>(SA_RESETHAND | SA_RESTART);
    for (const int number : {SIGINT, SIGTERM, SIGHUP}) sigaction(number, &action, nullptr);
    return std::signal(SIGPIPE, SIG_IGN) != SIG_ERR;
  }();
  return kInstalled && interrupted != 0;
}

}  // namespace pintle::server::cli
