#include "server/process/logging/journal_sink.h"

#include <spdlog/sinks/base_sink.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <memory>
#include <mutex>
#include <string_view>
#include <system_error>

#include "absl/strings/str_cat.h"

namespace pintle::server {
namespace {

// Those of syslog(3).
int PriorityOf(spdlog::level::level_enum level) {
  switch (level) {
    case spdlog::level::trace:
    case spdlog::level::debug:
      return 7;
    case spdlog::level::info:
      return 6;
    case spdlog::level::warn:
      return 4;
    case spdlog::level::err:
      return 3;
    default:
      return 2;
  }
}

class JournalSink final : public spdlog::sinks::base_sink<std::mutex> {
 public:
  explicit JournalSink(int socket) : socket_(socket) {}
  ~JournalSink() override { close(socket_); }
  JournalSink(const JournalSink&) = delete;
  JournalSink& operator=(const JournalSink&) = delete;

 protected:
  void sink_it_(const spdlog::details::log_msg& message) override {
    spdlog::memory_buf_t formatted;
    formatter_->format(message, formatted);
    std::string_view line(formatted.data(), formatted.size());
    if (line.ends_with('\n')) line.remove_suffix(1);
    // The text may have line breaks of its own: with its length before it.
    std::string fields = absl::StrCat(
        "SYSLOG_IDENTIFIER=pintle\nPRIORITY=", PriorityOf(message.level), "\nMESSAGE\n");
    for (size_t i = 0; i < 8; ++i) fields += static_cast<char>(line.size() >> (8 * i) & 0xff);
    fields += line;
    fields += '\n';
    if (send(socket_, fields.data(), fields.size(), MSG_NOSIGNAL | MSG_DONTWAIT) >= 0) return;
    std::fwrite(formatted.data(), 1, formatted.size(), stderr);
  }
  void flush_() override {}

 private:
  const int socket_;
};

}  // namespace

absl::StatusOr<spdlog::sink_ptr> MakeJournalSink(const std::string& socket) {
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  socket.copy(address.sun_path, sizeof address.sun_path - 1);
  const int file = ::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  if (file >= 0 &&
      connect(file, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0) {
    return std::make_shared<JournalSink>(file);
  }
  const std::string why = std::generic_category().message(errno);
  if (file >= 0) close(file);
  return absl::InvalidArgumentError(
      absl::StrCat("--log-outputs=systemd/journal: ", socket, ": ", why));
}

}  // namespace pintle::server
