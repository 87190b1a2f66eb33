#include <iostream>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/time/clock.h"
#include "base/shell_word.h"
#include "base/status_macros.h"
#include "object/text.h"
#include "proto/etcd/rpc.pb.h"
#include "server/cli/command/functions.h"
#include "server/cli/core/terminal.h"
#include "server/cli/past/history_output.h"
#include "server/cli/past/past_options.h"
#include "server/undo/history/history.h"

namespace pintle::server::cli {

absl::Status HistoryCommand(CLI::App& app, Context& context) {
  PastOptions past{context};
  undo::HistoryOptions options;
  AddSelectionOptions(app, past, "TYPE/NAME or TYPE, as for kubectl, or a command's ID");
  AddOption(app, "--limit N", options.limit, "How many of the newest rows to show")
      ->check(CLI::Range(1, 1'000'000))
      ->capture_default_str();
  app.add_flag("--all", options.includes_noise,
               "Also show heartbeats, Events and writes of status alone");
  app.add_flag("--unfold", options.unfolds, "Show each consequence in a row of its own");
  app.add_flag("--full", options.shows_values,
               "Show the status, whole values, and the values of Secrets");
  AddOutputOption(app, past);
  AddEncryptionOption(app, past);
  AddSourceOptions(app, past);
  PINTLE_RETURN_IF_ERROR(context.Parse(app));
  PINTLE_ASSIGN_OR_RETURN(const undo::ChangeSelection selection, SelectionOf(past, absl::Now()));
  if (selection.targets.empty() && !selection.has_window())
    return absl::InvalidArgumentError(
        "add --since, as in --since 1h, or name an object, --etcd-key or --prefix");
  const auto flag = [](const std::string& name, const std::string& value) {
    return value.empty() ? "" : " " + name + " " + base::ShellWord(value);
  };
  undo::AdvisedFlags& advised = options.advised_flags;
  advised.source = flag("--from", past.source.from) + flag("--series", past.source.series) +
                   flag("--etcd-prefix", selection.keys.is_default() ? "" : past.etcd_prefix);
  advised.name_space = flag("-n", past.name_space);
  advised.targets = flag("--prefix", past.prefix.value_or("")) +
                    flag("--kind", past.kinds.empty() && selection.command.empty()
                                       ? past.object
                                       : object::Join(past.kinds, ","));
  PINTLE_ASSIGN_OR_RETURN(const auto member, CompleteSource(past, /*may_be_store=*/true));
  PINTLE_ASSIGN_OR_RETURN(const undo::ObjectDecoder decoder,
                          OpenDecoder(past.encryption_file, selection.keys));
  PINTLE_ASSIGN_OR_RETURN(const std::unique_ptr<Past> source, OpenPast(past.source));
  // The last change is the one that people look for. If the wait fails, a note says where it ends.
  if (member && past.until.empty() && past.source.from == member->config.archive.url) {
    const auto live = ConnectToMember(*member, context.client);
    if (const auto now = live.ok() ? (*live)->MemberStatus() : live.status(); now.ok())
      source->AwaitRevision(now->header().revision()).IgnoreError();
  }
  PINTLE_ASSIGN_OR_RETURN(const undo::HistoryListing history,
                          ReadHistory(*source, selection, decoder, options));
  if (context.wants_json) Report().update(HistoryJson(history, selection.keys));
  if (!context.wants_json) std::cout << HistoryText(history, selection.keys, options.shows_values);
  return absl::OkStatus();
}

}  // namespace pintle::server::cli
