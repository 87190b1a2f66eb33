#include "server/cli/core/terminal.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <csignal>
#include <iostream>
#include <string>
#include <string_view>
#include <thread>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "base/mutex.h"
#include "object/text.h"
#include "server/activity/printable.h"
#include "server/cli/core/columns.h"
#include "server/cli/core/report.h"
#include "server/convert/backup/status_text.h"
#include "server/storage/descriptor.h"

namespace pintle::server::cli {
namespace {

// The lines that a person at the terminal may not have seen, because they went to a file or a pipe.
class UnseenLines {
 public:
  static UnseenLines& OfProcess() {
    static auto* const lines = new UnseenLines;
    return *lines;
  }

  void Add(int output, const std::string& line) {
    constexpr size_t kMaxBytes = size_t{16} << 20;
    struct stat in {};
    struct stat out {};
    if (isatty(STDIN_FILENO) == 0 ||
        (fstat(STDIN_FILENO, &in) == 0 && fstat(output, &out) == 0 && in.st_rdev == out.st_rdev))
      return;
    const base::MutexLock lock(mutex_);
    if (text_.size() > kMaxBytes) return;
    absl::StrAppend(&text_, line, "\n");
    if (text_.size() > kMaxBytes) text_ += "The rest is only in the command's output.\n";
  }

  std::string Take() {
    const base::MutexLock lock(mutex_);
    return std::exchange(text_, "");
  }

 private:
  base::Mutex mutex_;
  std::string text_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace

void Say(const std::string& line) {
  RecordLine("messages", line);
  const std::string text = activity::PrintableLines(line);
  UnseenLines::OfProcess().Add(STDOUT_FILENO, text);
  std::cout << text << (isatty(STDOUT_FILENO) != 0 ? "\033[K\n" : "\n") << std::flush;
}

void Note(const std::string& line) {
  const std::string text = activity::PrintableLines(line);
  UnseenLines::OfProcess().Add(STDERR_FILENO, text);
  std::cerr << text << '\n';
}

void Warn(const std::string& text) {
  RecordLine("warnings", text);
  Note("pintle: warning: " + text);
}

std::string Aligned(const TableRows& rows) {
  std::vector<size_t> widths;
  for (const auto& row : rows) {
    widths.resize(std::max(widths.size(), row.size()));
    for (size_t i = 0; i < row.size(); ++i) widths[i] = std::max(widths[i], ColumnsOf(row[i]));
  }
  std::string text;
  for (const auto& row : rows) {
    for (size_t i = 0; i + 1 < row.size(); ++i)
      absl::StrAppend(&text, row[i], std::string(widths[i] - ColumnsOf(row[i]) + 2, ' '));
    text += row.back();
    text.erase(text.find_last_not_of(' ') + 1).push_back('\n');
  }
  return text;
}

// The cursor stays at the start of the line, so that the next message replaces an unfinished bar.
backup::Progress TerminalProgress() {
  using Clock = std::chrono::steady_clock;
  constexpr uint64_t kWidth = 24;
  if (isatty(STDERR_FILENO) == 0) return backup::NoProgress;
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

bool Prompt(const std::string& text) {
  // After `su`, the terminal cannot be opened again. After `</dev/tty`, the input is read-only.
  const bool is_read_only = (fcntl(STDIN_FILENO, F_GETFL) & O_ACCMODE) == O_RDONLY;
  const storage::Descriptor terminal(is_read_only ? open("/dev/tty", O_WRONLY | O_CLOEXEC)
                                                  : fcntl(STDIN_FILENO, F_DUPFD_CLOEXEC, 0));
  for (std::string_view rest = text; !rest.empty();) {
    const ssize_t written = write(terminal.get(), rest.data(), rest.size());
    if (written <= 0) return false;
    rest.remove_prefix(static_cast<size_t>(written));
  }
  return true;
}

bool Confirm(const std::string& question) {
  if (isatty(STDIN_FILENO) == 0) return true;
  const std::string unseen = UnseenLines::OfProcess().Take();
  // Otherwise `tee` would print its copy after the question, and bury it.
  if (!unseen.empty()) std::this_thread::sleep_for(std::chrono::milliseconds(100));
  if (!Prompt(unseen + question + " [y/N] ")) return false;
  std::string answer;
  std::getline(std::cin, answer);
  answer = absl::AsciiStrToLower(absl::StripAsciiWhitespace(answer));
  return answer == "y" || answer == "yes";
}

namespace {
volatile std::sig_atomic_t interrupted = 0;
}  // namespace

bool HasDeferredSignal() { return interrupted != 0; }

bool Interrupted() {
  static const bool kInstalled = [] {
    struct sigaction action {};
    action.sa_handler = [](int) { interrupted = 1; };
    action.sa_flags = static_cast<int>(SA_RESETHAND | SA_RESTART);
    for (const int number : {SIGINT, SIGTERM, SIGHUP}) sigaction(number, &action, nullptr);
    return std::signal(SIGPIPE, SIG_IGN) != SIG_ERR;
  }();
  return kInstalled && HasDeferredSignal();
}

}  // namespace pintle::server::cli
