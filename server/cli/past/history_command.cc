#include <iostream>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/time/clock.h"
#include "base/status_macros.h"
#include "server/cli/command/functions.h"
#include "server/cli/past/history.h"
#include "server/cli/past/history_output.h"
#include "server/cli/past/past_options.h"

namespace pintle::server::cli {

absl::Status HistoryCommand(CLI::App& app, Context& context) {
  PastOptions past{context};
  HistoryOptions options;
  std::string output = "table";
  AddSelectionOptions(app, past, "TYPE/NAME or TYPE, as for kubectl");
  AddOption(app, "--limit N", options.limit, "How many of the newest rows to show")
      ->check(CLI::Range(1, 1'000'000))
      ->capture_default_str();
  app.add_flag("--all", options.includes_noise,
               "Also show heartbeats, Events and writes of status alone");
  app.add_flag("--unfold", options.unfolds, "Show each consequence in a row of its own");
  app.add_flag("--full", options.shows_values,
               "Show the status, whole values, and the values of Secrets");
  AddOption(app, "-o,--output table|json", output, "Output format")
      ->check(CLI::IsMember({"table", "json"}).description(""));
  app.add_flag_callback(
      "--json", [&output] { output = "json"; }, "The same as -o json");
  AddEncryptionOption(app, past);
  AddSourceOptions(app, past);
  PINTLE_RETURN_IF_ERROR(context.Parse(app));
  PINTLE_ASSIGN_OR_RETURN(const Selection selection, SelectionOf(past, absl::Now()));
  if (selection.targets.empty() && !selection.since)
    return absl::InvalidArgumentError(
        "add --since, as in --since 1h, or name an object, --etcd-key or --prefix");
  PINTLE_RETURN_IF_ERROR(CompleteSource(past).status());
  PINTLE_ASSIGN_OR_RETURN(const ObjectDecoder decoder,
                          ObjectDecoder::Open(past.encryption_file, selection.keys));
  PINTLE_ASSIGN_OR_RETURN(const std::unique_ptr<Past> source, Past::Open(past.source));
  PINTLE_ASSIGN_OR_RETURN(const History history, ReadHistory(*source, selection, decoder, options));
  std::cout << (output == "json" ? HistoryJson(history, selection.keys)
                                 : HistoryText(history, selection.keys, options.shows_values));
  return absl::OkStatus();
}

}  // namespace pintle::server::cli
