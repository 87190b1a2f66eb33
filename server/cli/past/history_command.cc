#include "server/cli/past/history_command.h"

#include <iostream>
#include <memory>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/time/clock.h"
#include "base/status_macros.h"
#include "server/cli/command/exit_status.h"
#include "server/cli/past/history.h"
#include "server/cli/past/past_options.h"

namespace pintle::server::cli {
namespace {

absl::Status RunHistory(PastOptions& past, const std::string& since, HistoryOptions options) {
  PINTLE_ASSIGN_OR_RETURN(const Target target, TargetOf(past));
  PINTLE_ASSIGN_OR_RETURN(const archive::When when, ParseWhen(since, absl::Now()));
  if (!since.empty() && !when.time)
    return absl::InvalidArgumentError("--since needs a time or an age");
  options.since = when.time.value_or(absl::InfinitePast());
  PINTLE_RETURN_IF_ERROR(CompleteSource(past).status());
  PINTLE_ASSIGN_OR_RETURN(const ObjectDecoder decoder, ObjectDecoder::Open(past.encryption_file));
  PINTLE_ASSIGN_OR_RETURN(const std::unique_ptr<Past> source, Past::Open(past.source));
  PINTLE_ASSIGN_OR_RETURN(const std::string text, HistoryText(*source, target, decoder, options));
  std::cout << text;
  return absl::OkStatus();
}

}  // namespace

int HistoryMain(int argc, char** argv) {
  CLI::App app(
      "Shows the versions of an object or a key, also of a deleted one, with times, authors and\n"
      "differences. For a type or a prefix, it shows the last change of each.\n"
      "Exit status: 0 success, 1 nothing found or failure, 2 usage error.",
      "pintle history");
  PastOptions past;
  std::string since;
  HistoryOptions options;
  AddTargetOptions(app, past, "TYPE/NAME or TYPE, as for kubectl");
  app.add_option("--since", since, "A time or an age (2h); older files are not read");
  app.add_option("--limit", options.limit, "How many of the newest versions to show")
      ->check(CLI::Range(1, 1'000'000))
      ->capture_default_str();
  app.add_flag("--full", options.shows_all,
               "Show the status, whole values, and the values of Secrets");
  AddEncryptionOption(app, past);
  AddSourceOptions(app, past);
  if (const std::optional<int> ended =
          ParseTool(app, TakeMemberFlags(argc, argv, past.options), argv))
    return *ended;
  return Finish(RunHistory(past, since, options));
}

}  // namespace pintle::server::cli
