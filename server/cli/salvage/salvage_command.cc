#include "server/cli/salvage/salvage_command.h"

#include <iostream>
#include <optional>
#include <string>
#include <vector>

#include "base/status_macros.h"
#include "server/cli/command/exit_status.h"
#include "server/cli/past/past_options.h"
#include "server/cli/salvage/salvage.h"
#include "server/logging/logging.h"

namespace pintle::server::cli {
namespace {

constexpr int kExitWithLosses = 3;
constexpr char kAboutSalvage[] =
    "Writes a backup of a stopped member whose files are damaged. It takes unreadable records\n"
    "from the member's archive and from --from, and lists what stays lost. It changes none of the\n"
    "member's files, and needs space for a copy of the store in TMPDIR or /var/tmp.\n"
    "Exit status: 0 nothing is lost, 1 failure, 2 usage error, 3 saved, but something is lost.";

struct SalvageOptions {
  PastOptions past{.options = {.member = {.may_be_stopped = true}}};
  std::string file;
  std::vector<std::string> from;
  std::string data_dir;
  std::string wal_dir;
};

absl::StatusOr<Losses> RunSalvage(const SalvageOptions& options) {
  QuietenLog();
  SalvageRequest request{.file = options.file};
  Config config;
  config.data_dir = options.data_dir;
  config.wal_dir = options.wal_dir;
  if (options.data_dir.empty()) {
    PINTLE_ASSIGN_OR_RETURN(const Installation installation,
                            FindInstallation(options.past.options.member));
    config = installation.config;
  }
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
    source.environment = ProcessEnvironment();
    if (source.key_file.empty()) source.key_file = config.archive.key_file;
  }
  return Salvage(config, request);
}

}  // namespace

int SalvageMain(int argc, char** argv) {
  CLI::App app(kAboutSalvage, "pintle salvage");
  SalvageOptions options;
  app.add_option("file", options.file, "The backup to write")->required()->check(NotEmpty());
  app.add_option("--from", options.from,
                 "A backup file, or an archive's URL or directory; may be repeated")
      ->allow_extra_args(false)
      ->check(NotEmpty());
  AddArchiveOptions(app, options.past);
  AddConfigOption(app, options.past.options);
  app.add_option("--data-dir", options.data_dir,
                 "The member's --data-dir, instead of its configuration")
      ->check(NotEmpty())
      ->excludes("--config-file", "--unit");
  app.add_option("--wal-dir", options.wal_dir, "The member's --wal-dir, if it has moved")
      ->needs("--data-dir");
  if (const auto ended = ParseTool(app, TakeMemberFlags(argc, argv, options.past.options), argv))
    return *ended;
  const absl::StatusOr<Losses> losses = RunSalvage(options);
  if (!losses.ok()) return Finish(losses.status());
  std::cout << (losses->any() ? losses->Text() : "Nothing is lost.\n");
  return losses->any() ? kExitWithLosses : 0;
}

}  // namespace pintle::server::cli
