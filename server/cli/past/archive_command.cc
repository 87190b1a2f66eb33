#include <algorithm>
#include <iostream>
#include <memory>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "base/status_macros.h"
#include "server/archive/reader/leaves.h"
#include "server/cli/command/functions.h"
#include "server/cli/core/terminal.h"
#include "server/cli/host/data_files.h"
#include "server/cli/past/archive_listing.h"
#include "server/cli/past/export.h"
#include "server/cli/past/past_options.h"
#include "server/cli/past/serve.h"
#include "server/cli/past/verify.h"

namespace pintle::server::cli {
namespace {

absl::StatusOr<std::unique_ptr<Past>> OpenArchiveOnly(const PastSource& source) {
  PINTLE_ASSIGN_OR_RETURN(std::unique_ptr<Past> past, OpenPast(source));
  if (!past->is_backup()) return past;
  return absl::InvalidArgumentError(source.from + " is a backup file, not an archive");
}

std::string WithoutSlashesAfterPrefix(std::string url) {
  for (size_t end = std::min(url.find('?'), url.size()); end > 0 && url[end - 1] == '/';)
    url.erase(--end, 1);
  return url;
}

bool NameOneArchive(const std::string& a, const std::string& b) {
  const std::optional<std::string> first = archive::DirectoryOf(a);
  const std::optional<std::string> second = archive::DirectoryOf(b);
  return WithoutSlashesAfterPrefix(a) == WithoutSlashesAfterPrefix(b) ||
         (first && second && IsSameFile(*first, *second));
}

// Null: nothing says that a running cluster writes this archive.
absl::StatusOr<std::shared_ptr<Client>> ConnectToWriterOfArchive(
    const PastOptions& past, std::optional<Installation> member) {
  const bool is_members =
      past.context.endpoint.empty() &&
      (past.context.member.names_one() || VariableOrEmpty("ETCDCTL_ENDPOINTS").empty());
  if (member && !past.context.member.names_one() &&
      !NameOneArchive(member->config.archive.url, past.source.from)) {
    member.reset();
    if (is_members) {
      Warn(
          "this machine's member names another archive, so this one is not compared with a "
          "running cluster. To compare it, name a member, or set ETCDCTL_ENDPOINTS.");
    }
  }
  // Whatever listens on a stopped member's port is another cluster.
  if (member && is_members && IdentityOf(member->config) && CheckStopped(member->config).ok()) {
    return Obstacle(absl::StrCat("the member in ", member->config.data_dir, " is not running"),
                    "To verify without the cluster, add --offline.");
  }
  return ConnectToLiveStore(past, member);
}

absl::StatusOr<archive::When> ParseWithMoment(CLI::App& app, PastOptions& past) {
  AddAtOption(app, past, "latest");
  AddSourceOptions(app, past);
  PINTLE_RETURN_IF_ERROR(past.context.Parse(app));
  PINTLE_ASSIGN_OR_RETURN(const archive::When when, ParseWhen(past.at, absl::Now()));
  PINTLE_RETURN_IF_ERROR(CompleteSource(past).status());
  return when;
}

}  // namespace

absl::Status ArchiveListCommand(CLI::App& app, Context& context) {
  PastOptions past{context};
  AddSourceOptions(app, past);
  PINTLE_RETURN_IF_ERROR(context.Parse(app));
  PINTLE_RETURN_IF_ERROR(CompleteSource(past).status());
  PINTLE_ASSIGN_OR_RETURN(const auto files, OpenArchiveFiles(past.source));
  PINTLE_ASSIGN_OR_RETURN(const auto series, archive::ListArchive(*files, /*needs_origins=*/false));
  Report()["series"] = ArchiveListJson(series);
  std::cout << ArchiveTable(series);
  return absl::OkStatus();
}

absl::Status ArchiveVerifyCommand(CLI::App& app, Context& context) {
  PastOptions past{context};
  bool is_offline = false;
  app.add_flag("--offline", is_offline, "Do not compare with a running cluster");
  AddSourceOptions(app, past);
  PINTLE_RETURN_IF_ERROR(context.Parse(app));
  PINTLE_ASSIGN_OR_RETURN(const auto member, CompleteSource(past));
  if (is_offline) return VerifyArchive(past.source, nullptr);
  PINTLE_ASSIGN_OR_RETURN(const auto live, ConnectToWriterOfArchive(past, member));
  return VerifyArchive(past.source, live.get());
}

absl::Status ArchiveExportCommand(CLI::App& app, Context& context) {
  PastOptions past{context};
  std::string file;
  AddOption(app, "FILE", file, "Backup file to write")->required();
  PINTLE_ASSIGN_OR_RETURN(const archive::When when, ParseWithMoment(app, past));
  if (file.find("://") != std::string::npos)
    return context.UsageError("FILE must be a local file, since an export is not encrypted");
  PINTLE_ASSIGN_OR_RETURN(const auto source, OpenArchiveOnly(past.source));
  PINTLE_ASSIGN_OR_RETURN(const archive::Moment moment, source->Find(when));
  PINTLE_ASSIGN_OR_RETURN(const std::string state,
                          ExportState(*source, moment, *storage::MakePosixFileSystem(), file));
  Report().update({{"changed", true}, {"file", file}, {"revision", moment.revision}});
  Say(absl::StrCat("Exported ", state, " to ", file));
  return absl::OkStatus();
}

absl::Status ArchiveServeCommand(CLI::App& app, Context& context) {
  PastOptions past{context};
  ServeOptions options;
  AddOption(app, "--api-port PORT", options.api_port, "Port of the Kubernetes API (default: any)");
  AddOption(app, "--etcd-port PORT", options.etcd_port, "Port of etcd's API (default: any)");
  AddEncryptionOption(app, past);
  AddEtcdPrefixOption(app, past);
  PINTLE_ASSIGN_OR_RETURN(const archive::When when, ParseWithMoment(app, past));
  PINTLE_ASSIGN_OR_RETURN(const auto source, OpenPast(past.source));
  PINTLE_ASSIGN_OR_RETURN(const archive::Moment moment, source->Find(when));
  options.encryption_file = past.encryption_file;
  options.keys = undo::ObjectKeys(past.etcd_prefix);
  return ServePast(*source, moment, options);
}

}  // namespace pintle::server::cli
