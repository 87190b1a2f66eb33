#include "server/cli/past/past_options.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "base/advice.h"
#include "base/status_macros.h"
#include "base/subprocess.h"
#include "server/cli/client/survey.h"
#include "server/cli/core/plan.h"
#include "server/cli/past/member_credentials.h"
#include "server/process/logging/logging.h"

namespace pintle::server::cli {
namespace {

// The running member knows which series is its own.
std::string SeriesOfMember(const Installation& member, const ClientFlags& flags) {
  const auto connector = Connector::ForMember(member, {.tls = flags.tls});
  if (!connector.ok() || member.config.initial_advertise_peer_urls.empty()) return "";
  const auto facts = FetchFacts(*connector, member.config.initial_advertise_peer_urls.front());
  return facts.ok() && facts->details && facts->details->archive ? facts->details->archive->series
                                                                 : "";
}

}  // namespace

void AddCredentialsOption(CLI::App& app, PastOptions& past) {
  AddOption(app, "--archive-credentials-file FILE", past.source.credentials_file,
            "AWS credentials file (default: the AWS_* variables)");
}

void AddKeyFileOption(CLI::App& app, PastOptions& past, const std::string& help) {
  AddOption(app, "--archive-key-file FILE", past.source.key_file, help);
}

void AddArchiveOptions(CLI::App& app, PastOptions& past) {
  PastSource& source = past.source;
  AddOption(app, "--series NAME", source.series,
            "Which cluster's files, if the archive has several");
  AddKeyFileOption(app, past, "The keys of an encrypted archive or backup");
  AddCredentialsOption(app, past);
  app.add_flag("--allow-unencrypted", source.allows_unencrypted,
               "Despite a key, also read the files from before it was set");
}

void AddSourceOptions(CLI::App& app, PastOptions& past) {
  AddOption(app, "--from SOURCE", past.source.from,
            "An archive's URL or directory, or a backup file (default: the member's archive)")
      ->check(NotEmpty());
  AddArchiveOptions(app, past);
}

void AddAtOption(CLI::App& app, PastOptions& past, const std::string& by_default) {
  AddOption(
      app, "--at WHEN", past.at,
      absl::StrCat("A time (2026-05-01T10:00:00Z), an age (40m), a revision, or latest (default: ",
                   by_default, ")"))
      ->check(NotEmpty());
}

void AddEncryptionOption(CLI::App& app, PastOptions& past) {
  AddOption(app, "--encryption-provider-config FILE", past.encryption_file,
            "The keys of objects that are encrypted at rest (default: the member's)");
}

void AddEtcdPrefixOption(CLI::App& app, PastOptions& past) {
  AddOption(app, "--etcd-prefix PREFIX", past.etcd_prefix, "kube-apiserver's --etcd-prefix")
      ->check(NotEmpty())
      ->capture_default_str();
}

void AddOutputOption(CLI::App& app, PastOptions& past) {
  AddOption(app, "-o,--output table|json", past.output, "Output format; json is --json")
      ->check(CLI::IsMember({"table", "json"}).description(""));
}

void AddSelectionOptions(CLI::App& app, PastOptions& past, const std::string& about_object) {
  const CLI::Option* const object =
      AddOption(app, "object OBJECT", past.object, about_object)->check(NotEmpty());
  // As for kubectl, an object's may be empty. Otherwise, an unset variable would select everything.
  AddOption(app, "-n,--namespace NAME", past.name_space, "Only this namespace")
      ->check([object](const std::string& name) {
        return object->count() > 0 ? std::string() : NotEmpty()(name);
      });
  AddOption(app, "--etcd-key KEY", past.key, "An etcd key instead of an object")
      ->check(NotEmpty())
      ->excludes("object", "--namespace");
  AddOption(app, "--prefix PREFIX", past.prefix, "All etcd keys with this prefix")
      ->excludes("object", "--namespace", "--etcd-key");
  AddOption(app, "--kind TYPE", past.kinds, "Only these kinds, as for kubectl: deploy,secrets")
      ->allow_extra_args(false)
      ->check(NotEmpty())
      ->excludes("object", "--etcd-key", "--prefix");
  AddOption(app, "--by USER", past.authors,
            "Only this user's changes and their consequences; repeatable")
      ->allow_extra_args(false)
      ->check(NotEmpty());
  AddOption(app, "--since WHEN", past.since,
            "A time, an age (2h) or a revision; older files are not read");
  AddOption(app, "--until WHEN", past.until, "A time, an age or a revision (default: latest)")
      ->check(NotEmpty());
  AddEtcdPrefixOption(app, past);
}

absl::StatusOr<std::optional<Installation>> CompleteSource(PastOptions& past, bool may_be_store) {
  PastSource& source = past.source;
  QuietenLog();  // what a member would say about its files
  source.environment = base::ProcessEnvironment();
  source.accepts_loss = past.context.run.accepts_loss;
  source.backup_key_file = VariableOrEmpty("PINTLE_ARCHIVE_KEY_FILE");
  const bool is_named = past.context.member.names_one();
  if (source.from.empty() && !is_named) source.from = VariableOrEmpty("PINTLE_ARCHIVE");
  absl::StatusOr<Installation> member = FindInstallation(past.context.member);
  if (!member.ok() && !is_named && !source.from.empty()) return std::nullopt;
  if (!member.ok())
    return base::WithAdvice(member.status(),
                            base::AdviceOf(member.status()) + " Or name an archive or a backup.");
  const Config& config = member->config;
  if (source.backup_key_file.empty()) source.backup_key_file = config.archive.key_file;
  if (past.encryption_file.empty()) past.encryption_file = config.api.encryption_provider_config;
  if (source.from.empty() && !config.archive.is_enabled()) {
    if (!may_be_store)
      return Obstacle("this machine's member has no archive", "Name an archive or a backup.");
    PINTLE_ASSIGN_OR_RETURN(source.store, ConnectToMember(*member, past.context.client));
    return *std::move(member);
  }
  const bool is_own = source.from.empty() || source.from == config.archive.url;
  if (source.from.empty()) source.from = config.archive.url;
  if (!is_own && !is_named) return *std::move(member);
  AddMemberCredentials(*member, is_own, source);
  if (source.key_file.empty()) source.key_file = config.archive.key_file;
  if (is_own && source.series.empty() && !past.context.member.may_be_stopped)
    source.series = SeriesOfMember(*member, past.context.client);
  return *std::move(member);
}

absl::StatusOr<undo::ChangeSelection> SelectionOf(const PastOptions& past, absl::Time now) {
  undo::ChangeSelection selection{.keys = undo::ObjectKeys(past.etcd_prefix),
                                  .name_space = past.name_space,
                                  .authors = past.authors};
  PINTLE_ASSIGN_OR_RETURN(selection.until, ParseWhen(past.until, now));
  if (!past.since.empty()) {
    PINTLE_ASSIGN_OR_RETURN(const archive::When since, ParseWhen(past.since, now));
    const archive::When& until = selection.until;
    if (!since.time && !since.revision)
      return absl::InvalidArgumentError("--since needs a time, an age or a revision");
    if ((until.time && since.time > until.time) ||
        (until.revision && since.revision > until.revision))
      return absl::InvalidArgumentError("--since is later than --until");
    selection.since = since;
  }
  if (past.key || past.prefix)
    selection.targets = {
        undo::Target::OfKey(past.key.value_or(past.prefix.value_or("")), !past.key)};
  if (past.object.size() == 8 && std::ranges::all_of(past.object, absl::ascii_isxdigit)) {
    selection.command = absl::AsciiStrToLower(past.object);
    return selection;
  }
  const std::string types = past.kinds.empty() ? past.object : absl::StrJoin(past.kinds, ",");
  if (types.empty()) return selection;
  std::vector<std::string> texts = {types};
  if (types.find('/') == std::string::npos) {
    texts = absl::StrSplit(types, ',');
  } else if (!past.kinds.empty()) {
    return absl::InvalidArgumentError("--kind takes types without names");
  }
  for (const std::string& text : texts) {
    PINTLE_ASSIGN_OR_RETURN(undo::Target target,
                            undo::Target::OfObjects(text, past.name_space, selection.keys));
    selection.targets.push_back(std::move(target));
  }
  return selection;
}

absl::StatusOr<std::shared_ptr<Client>> ConnectToLiveStore(
    const PastOptions& past, const std::optional<Installation>& member) {
  const Context& context = past.context;
  const bool is_named = context.member.names_one();
  std::string url = context.endpoint;
  if (url.empty() && !is_named) url = VariableOrEmpty("ETCDCTL_ENDPOINTS");
  if (url.empty() && !member) return nullptr;
  if (url.empty() || is_named) return ConnectToMember(*member, context.client, url);
  PINTLE_ASSIGN_OR_RETURN(const Connector connector, Connector::ForFlags(context.client));
  return connector.Connect(url);
}

absl::StatusOr<std::shared_ptr<Client>> ConnectToMember(const Installation& member,
                                                        const ClientFlags& flags,
                                                        const std::string& url) {
  PINTLE_ASSIGN_OR_RETURN(const Connector connector, Connector::ForMember(member, flags));
  return connector.Connect(url.empty() ? LocalClientUrl(member.config) : url);
}

}  // namespace pintle::server::cli
