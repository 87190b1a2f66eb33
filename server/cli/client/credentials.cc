#include "server/cli/client/credentials.h"

#include <termios.h>
#include <unistd.h>

#include <cstdio>
#include <iostream>

#include "base/status_macros.h"
#include "server/cli/core/terminal.h"

namespace pintle::server::cli {
namespace {

absl::StatusOr<std::string> AskPassword() {
  if (isatty(STDIN_FILENO) == 0 || !Prompt("Password: ")) std::fputs("Password: ", stderr);
  // What is typed is not shown.
  termios before{};
  const bool is_terminal = tcgetattr(STDIN_FILENO, &before) == 0;
  termios quiet = before;
  quiet.c_lflag &= ~static_cast<tcflag_t>(ECHO);
  if (is_terminal) tcsetattr(STDIN_FILENO, TCSAFLUSH, &quiet);
  std::string line;
  const bool was_entered = static_cast<bool>(std::getline(std::cin, line));
  if (is_terminal) {
    tcsetattr(STDIN_FILENO, TCSAFLUSH, &before);
    Prompt("\n");
  }
  if (!was_entered)
    return absl::FailedPreconditionError("--user requires a password, and none was entered");
  return line;
}

}  // namespace

absl::StatusOr<std::optional<Credentials>> CredentialsOf(const std::string& user,
                                                         const std::string& password) {
  if (user.empty()) return std::nullopt;
  if (!password.empty()) return Credentials{user, password};
  const size_t colon = user.find(':');
  if (colon != std::string::npos) return Credentials{user.substr(0, colon), user.substr(colon + 1)};
  PINTLE_ASSIGN_OR_RETURN(std::string typed, AskPassword());
  return Credentials{user, std::move(typed)};
}

}  // namespace pintle::server::cli
