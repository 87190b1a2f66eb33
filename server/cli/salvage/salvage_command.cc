#include <iostream>
#include <string>
#include <vector>

#include "absl/strings/str_split.h"
#include "base/status_macros.h"
#include "base/subprocess.h"
#include "server/cli/command/functions.h"
#include "server/cli/past/past_options.h"
#include "server/cli/salvage/salvage.h"
#include "server/process/logging/logging.h"

namespace pintle::server::cli {
namespace {

constexpr int kExitWithLosses = 3;

struct SalvageOptions {
  PastOptions past;
  std::string file;
  std::vector<std::string> from;
  std::string wal_dir;
};

absl::StatusOr<Losses> RunSalvage(const SalvageOptions& options) {
  QuietenLog();
  SalvageRequest request{.file = options.file};
  PINTLE_ASSIGN_OR_RETURN(Config config, options.past.context.FindFiles());
  if (!options.wal_dir.empty()) config.wal_dir = options.wal_dir;
  if (config.archive.is_enabled()) {
    PastOptions own = options.past;
    own.source.from = config.archive.url;
    PINTLE_RETURN_IF_ERROR(CompleteSource(own).status());
    request.own_archive = own.source;
  }
  for (const std::string& from : options.from) {
    if (from == config.archive.url) continue;
    PastSource& source = request.sources.emplace_back(options.past.source);
    source.from = from;
    source.accepts_loss = options.past.context.run.accepts_loss;
    source.environment = base::ProcessEnvironment();
    if (source.key_file.empty()) source.key_file = config.archive.key_file;
  }
  return Salvage(config, request);
}

}  // namespace

absl::Status SalvageCommand(CLI::App& app, Context& context) {
  SalvageOptions options{.past = {context}};
  AddOption(app, "file FILE", options.file, "The backup to write")->required()->check(NotEmpty());
  AddOption(app, "--from SOURCE", options.from,
            "A backup file, or an archive's URL or directory; may be repeated")
      ->allow_extra_args(false)
      ->check(NotEmpty());
  AddArchiveOptions(app, options.past);
  AddOption(app, "--wal-dir DIR", options.wal_dir, "The member's --wal-dir, if it has moved")
      ->needs("--data-dir");
  PINTLE_RETURN_IF_ERROR(context.Parse(app));
  PINTLE_ASSIGN_OR_RETURN(const Losses losses, RunSalvage(options));
  const std::vector<std::string> lost = absl::StrSplit(losses.Text(), '\n', absl::SkipEmpty());
  Report().update({{"changed", true}, {"file", options.file}, {"losses", lost}});
  std::cout << (losses.any() ? losses.Text() : "Nothing is lost.\n");
  context.exit_status = losses.any() ? kExitWithLosses : 0;
  return absl::OkStatus();
}

}  // namespace pintle::server::cli
