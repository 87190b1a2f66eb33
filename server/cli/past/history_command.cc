#include <iostream>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/time/clock.h"
#include "base/status_macros.h"
#include "server/cli/command/functions.h"
#include "server/cli/past/history.h"
#include "server/cli/past/past_options.h"

namespace pintle::server::cli {

absl::Status HistoryCommand(CLI::App& app, Context& context) {
  PastOptions past{context};
  std::string since;
  HistoryOptions options;
  AddTargetOptions(app, past, "TYPE/NAME or TYPE, as for kubectl");
  AddOption(app, "--since WHEN", since, "A time or an age (2h); older files are not read");
  AddOption(app, "--limit N", options.limit, "How many of the newest versions to show")
      ->check(CLI::Range(1, 1'000'000))
      ->capture_default_str();
  app.add_flag("--full", options.shows_all,
               "Show the status, whole values, and the values of Secrets");
  AddEncryptionOption(app, past);
  AddSourceOptions(app, past);
  PINTLE_RETURN_IF_ERROR(context.Parse(app));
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

}  // namespace pintle::server::cli
