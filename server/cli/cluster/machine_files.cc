#include "server/cli/cluster/machine_files.h"

#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <iostream>
#include <map>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/time/clock.h"
#include "base/advice.h"
#include "base/crypto/sealed.h"
#include "base/small_file.h"
#include "base/status_macros.h"
#include "base/text_file.h"
#include "object/yaml.h"
#include "object/yaml_text.h"
#include "server/archive/bucket/location.h"
#include "server/archive/format/listing.h"
#include "server/cli/cluster/setup_rules.h"
#include "server/cli/core/terminal.h"
#include "server/cli/host/data_files.h"
#include "server/cli/host/directory_lock.h"
#include "server/cli/host/settings_files.h"
#include "server/cli/member/own_writes.h"
#include "server/process/config/config_file.h"
#include "server/process/config/doubts.h"
#include "server/process/keyring/member_certificates.h"

namespace pintle::server::cli {
namespace {

// The unit creates it at its first start.
constexpr char kPackagedArchive[] = "/var/lib/pintle-archive";

struct MachineFiles {
  std::string settings;
  std::string keyring;
  std::map<std::string, std::string> others{};  // by path
  bool keeps_data = false;                      // the machine's data is that cluster's
};

bool IsPresent(const std::string& path) { return access(path.c_str(), F_OK) == 0; }

std::string SettingsDirectoryOf(const Installation& machine) {
  return std::filesystem::absolute(machine.config_file).lexically_normal().parent_path();
}

std::string LastCaBundleOf(const Config& config) {
  return base::ReadOrEmpty(keyring::CertificateFolder(config.data_dir) + "/etcd-ca.crt");
}

// Names the files under `from` in `to` instead, whose name may need quotes where `from` had none.
std::string WithFilesMoved(const std::string& settings, const std::string& from,
                           const std::string& to) {
  const auto moved = [&](std::string_view text) {
    return absl::StrReplaceAll(std::string(text), {{from + "/", to + "/"}});
  };
  std::vector<std::string> lines = absl::StrSplit(settings, '\n');
  for (std::string& line : lines) {
    const YamlStream yaml = ReadYaml(line).value_or(YamlStream());
    const YamlNode root = yaml.FirstDocument();
    const YamlNode value = root.entries().size() == 1 ? root.entries()[0].value : YamlNode();
    if (moved(value.text()) == value.text()) {
      line = moved(line);
    } else {
      line = absl::StrCat(line.substr(0, line.find(':')), ": ", YamlText(moved(value.text())));
    }
  }
  return absl::StrJoin(lines, "\n");
}

// Without the lines of the package's single member, which a keyring replaces.
absl::StatusOr<std::vector<std::string>> OwnSettingLines(const Installation& machine) {
  const std::set<std::string> packaged = {"name: default",
                                          "listen-client-urls: http://localhost:2379",
                                          "advertise-client-urls: http://localhost:2379",
                                          "listen-peer-urls: http://localhost:2380",
                                          "initial-advertise-peer-urls: http://localhost:2380",
                                          "initial-cluster: default=http://localhost:2380"};
  PINTLE_ASSIGN_OR_RETURN(const std::string text, base::ReadTextFile(machine.config_file));
  std::vector<std::string> lines = absl::StrSplit(text, '\n');
  for (std::string& line : lines) absl::StripTrailingAsciiWhitespace(&line);
  if (machine.config.keyring.empty())
    std::erase_if(lines, [&](const std::string& line) { return packaged.contains(line); });
  return lines;
}

absl::StatusOr<Config> ParseSettings(const Installation& machine, const std::string& text) {
  Config config;
  PINTLE_RETURN_IF_ERROR(ApplyConfigText(config, text, machine.config_file));
  const bool has_urls = !config.initial_cluster.empty() || !config.listen_peer_urls.empty() ||
                        !config.initial_advertise_peer_urls.empty() ||
                        !config.listen_client_urls.empty() || !config.advertise_client_urls.empty();
  if (!has_urls || !machine.config.keyring.empty()) return config;
  return Obstacle("the settings have URLs or an initial-cluster of their own",
                  absl::StrCat("Remove them, or write this machine's ", machine.config_file,
                               " yourself, with the line `keyring: ",
                               YamlText(SettingsDirectoryOf(machine) + "/keyring"), "`."));
}

// The keyring and the settings come last: with both, the machine counts as set up, and any data as
// its cluster's. So the data of an earlier single member is moved aside before.
absl::Status PlanFiles(const Installation& machine, const MachineFiles& files,
                       const std::optional<JoinRecord>& record, Plan& plan) {
  PINTLE_ASSIGN_OR_RETURN(const Config config, ParseSettings(machine, files.settings));
  PINTLE_RETURN_IF_ERROR(CheckWritable(SettingsDirectoryOf(machine)));
  const auto lock = std::make_shared<DirectoryLock>();
  PINTLE_RETURN_IF_ERROR(lock->Take(SettingsDirectoryOf(machine)));
  if (!machine.keyring && !files.keeps_data) {
    plan.is_dangerous = IdentityOf(machine.config).has_value();
    static const auto& no_tls = *new Connector;
    PINTLE_RETURN_IF_ERROR(
        PlanStopAndSave(machine, no_tls, {.name = "the cluster"}, true, plan).status());
    PINTLE_RETURN_IF_ERROR(PlanSettingAside(machine, plan));
  }
  if (record) {
    plan.steps.push_back({absl::StrCat("note in ", JoinRecordPath(machine.config),
                                       " that this machine is ", record->name),
                          [&machine, record] { return WriteJoinRecord(machine, *record); }});
  }
  std::vector<std::pair<std::string, std::string>> ordered(files.others.begin(),
                                                           files.others.end());
  for (const auto& [path, text] : ordered) {
    if (!IsPresent(path) || base::ReadOrEmpty(path) == text) continue;
    return Obstacle(path + " differs from the cluster's",
                    "Move it away, and keep it if another cluster needs it.");
  }
  ordered.emplace_back(config.keyring, files.keyring);
  if (machine.config.keyring.empty()) ordered.emplace_back(machine.config_file, files.settings);
  for (const auto& file : ordered) {
    if (base::ReadOrEmpty(file.first) == file.second) continue;
    plan.steps.push_back({"write " + file.first, [&machine, file, lock] {
                            return WriteSettingsFile(machine, file.first, file.second);
                          }});
  }
  return absl::OkStatus();
}

absl::Status AskFor(const char* flag, const std::string& question, std::string& value) {
  if (value.empty() && Prompt(question)) std::getline(std::cin, value);
  absl::StripAsciiWhitespace(&value);
  if (!value.empty()) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat("a new cluster needs ", flag));
}

absl::StatusOr<std::string> SettingsOfNewCluster(const Installation& machine,
                                                 ClusterSettings given) {
  PINTLE_ASSIGN_OR_RETURN(const std::vector<std::string> lines, OwnSettingLines(machine));
  std::string text = absl::StrJoin(lines, "\n");
  if (!machine.config.keyring.empty()) return text;
  constexpr char kRoleFlag[] = "--role store or --role control-plane";
  PINTLE_RETURN_IF_ERROR(AskFor(
      kRoleFlag,
      "Is this a store alone, or a control plane with the Kubernetes API? [store/control-plane] ",
      given.role));
  if (given.role != "store" && given.role != "control-plane")
    return absl::InvalidArgumentError(absl::StrCat("a new cluster needs ", kRoleFlag));
  if (given.archive.empty()) given.archive = machine.config.archive.url;
  PINTLE_RETURN_IF_ERROR(AskFor(
      "--archive, with an s3:// URL, a directory, or none",
      "Where does the archive go? [s3://BUCKET/PREFIX, a directory, or none] ", given.archive));
  if (!given.archive_credentials_file.empty() && !given.archive.starts_with("s3://"))
    return absl::InvalidArgumentError("--archive-credentials-file needs an s3:// archive");
  const std::string directory = SettingsDirectoryOf(machine);
  const auto set = [&text](const char* key, const std::string& value) {
    text = WithConfigKey(text, key, YamlText(value));
  };
  set("keyring", directory + "/keyring");
  text = WithConfigKey(text, "api-enabled", given.role == "store" ? "false" : "");
  set("archive", given.archive);
  if (!MeansNoArchive(given.archive) && machine.config.archive.key_file.empty())
    set("archive-key-file", directory + "/archive.key");
  if (!given.archive_credentials_file.empty()) set("archive-credentials-file", directory + "/s3");
  if (!given.tls_san.empty()) set("tls-san", absl::StrJoin(given.tls_san, ","));
  // A certificate then names an etcd user, so that a join needs no password once there are users.
  if (text.find("\nclient-transport-security:") == std::string::npos)
    text += "client-transport-security: {client-cert-auth: true}\n";
  return text;
}

// An empty machine is no evidence that the cluster is new.
absl::Status CheckArchiveIsEmpty(const Installation& machine, const ArchiveConfig& archive,
                                 Plan& plan) {
  if (const auto directory = archive::DirectoryOf(archive.url);
      directory && !(directory->starts_with('/') && IsPresent(*directory))) {
    if (*directory == kPackagedArchive) return absl::OkStatus();
    return Obstacle(*directory + " is not the absolute path of a directory that exists",
                    "Create or mount it on every machine.");
  }
  PINTLE_ASSIGN_OR_RETURN(const std::unique_ptr<archive::Bucket> bucket,
                          archive::OpenBucket({.url = archive.url,
                                               .credentials_file = archive.credentials_file,
                                               .environment = machine.launch.environment,
                                               .retry_time = absl::Seconds(5)}));
  PINTLE_ASSIGN_OR_RETURN(const std::vector<std::string> series, archive::ListSeries(*bucket));
  std::optional<archive::FileName> file;
  for (auto each = series.begin(); !file && each != series.end(); ++each) {
    PINTLE_ASSIGN_OR_RETURN(file, archive::FindNewestFile(*bucket, *each));
  }
  if (!file) return absl::OkStatus();
  plan.losses.push_back({"the archive holds a cluster, and the new one would not have its data",
                         "To bring it back, use `pintle snapshot restore` (docs/disasters.md). For "
                         "another cluster, give another --archive."});
  return absl::OkStatus();
}

}  // namespace

absl::Status CheckSettingsAgree(const Config& config, const ClusterSettings& settings) {
  if (config.keyring.empty()) return absl::OkStatus();
  const char* flag = nullptr;
  if (!settings.role.empty() && (settings.role == "store") == config.api_enabled) flag = "--role";
  const auto location = [](const std::string& url) {
    return MeansNoArchive(url) ? ArchiveConfig::kNone : archive::DirectoryOf(url).value_or(url);
  };
  if (!settings.archive.empty() && location(settings.archive) != location(config.archive.url))
    flag = "--archive";
  if (!settings.tls_san.empty() && settings.tls_san != config.tls_san) flag = "--tls-san";
  const std::string& given = settings.archive_credentials_file;
  const std::string& own = config.archive.credentials_file;
  if (!given.empty() &&
      (own.empty() || (IsPresent(own) && base::ReadOrEmpty(own) != base::ReadOrEmpty(given))))
    flag = "--archive-credentials-file";
  if (flag == nullptr) return absl::OkStatus();
  return Obstacle(
      absl::StrCat("the cluster's configuration differs from ", flag),
      "Leave the flag out, or change the files on every member and restart them in turn.");
}

bool HasDataOfCluster(const Config& config) {
  return IdentityOf(config) &&
         (NotedPeerUrls(config).size() > 1 || !LastCaBundleOf(config).empty());
}

absl::StatusOr<Plan> PlanFilesOfNewCluster(const Installation& machine,
                                           const SetupRequest& request) {
  MachineFiles files;
  PINTLE_ASSIGN_OR_RETURN(files.settings, SettingsOfNewCluster(machine, request.settings));
  PINTLE_ASSIGN_OR_RETURN(Config config, ParseSettings(machine, files.settings));
  PINTLE_ASSIGN_OR_RETURN(const std::optional<JoinRecord> earlier, ReadJoinRecord(machine.config));
  const bool has_keyring = IsPresent(config.keyring);
  PINTLE_ASSIGN_OR_RETURN(const keyring::Keyring keys, has_keyring
                                                           ? keyring::ReadKeyring(config.keyring)
                                                           : keyring::MakeKeyring(absl::Now()));
  if (!keys.is_shared())
    return Obstacle(config.keyring + " lists the members of a cluster",
                    "Start them, or move it away.");
  files.keyring = keyring::ToText(keys);
  Plan plan{.losses = LossesOfNewCluster({.data_dir = machine.config.data_dir,
                                          .settings_directory = SettingsDirectoryOf(machine),
                                          .has_data = HasDataOfCluster(machine.config),
                                          .has_keyring = has_keyring,
                                          .is_unfinished = earlier && earlier->is_unfinished})};
  if (ArchiveConfig& archive = config.archive; archive.is_enabled()) {
    if (archive.key_file.empty())
      return Obstacle("the archive would not be encrypted",
                      "Set archive-key-file. A missing file is created.");
    if (!IsPresent(archive.key_file))
      files.others[archive.key_file] = absl::Base64Escape(crypto::NewSealingKey()) + "\n";
    if (const std::string& given = request.settings.archive_credentials_file; !given.empty()) {
      PINTLE_ASSIGN_OR_RETURN(files.others[archive.credentials_file], base::ReadSmallFile(given));
      archive.credentials_file = given;
    }
    PINTLE_RETURN_IF_ERROR(CheckArchiveIsEmpty(machine, archive, plan));
  }
  const JoinRecord record{.name = request.name.empty() ? request.hosts[0] : request.name,
                          .hosts = request.hosts,
                          .is_unfinished = true};
  PINTLE_RETURN_IF_ERROR(PlanFiles(machine, files, record, plan));
  return plan;
}

absl::StatusOr<Plan> PlanFilesOfOffer(const Installation& machine, const SetupRequest& request,
                                      const keyring::JoinOffer& offer) {
  const std::string directory = SettingsDirectoryOf(machine);
  PINTLE_ASSIGN_OR_RETURN(const std::vector<std::string> lines, OwnSettingLines(machine));
  MachineFiles files{.settings = absl::StrJoin(lines, "\n"), .keyring = offer.keyring};
  if (machine.config.keyring.empty()) {
    files.settings = WithFilesMoved(offer.settings, offer.directory, directory);
    files.settings = WithConfigKey(files.settings, "keyring", YamlText(directory + "/keyring"));
    files.settings = WithConfigKey(files.settings, "data-dir", YamlText(machine.config.data_dir));
    const std::string& name = machine.config.name;
    files.settings =
        WithConfigKey(files.settings, "name", name == Config().name ? "" : YamlText(name));
    if (!machine.config.wal_dir.empty())
      files.settings = WithConfigKey(files.settings, "wal-dir", YamlText(machine.config.wal_dir));
    const std::optional<std::string> lost = FirstLostSetting(lines, files.settings);
    if (lost || offer.settings.empty()) {
      return Obstacle(
          offer.settings.empty() ? "the member has no configuration file to pass on"
                                 : absl::StrCat(machine.config_file, " has `", lost.value_or(""),
                                                "`, which the cluster's settings lack"),
          absl::StrCat("Write that file as this member needs it, with the line `keyring: ",
                       YamlText(directory + "/keyring"), "`. It is then left alone."));
    }
  }
  PINTLE_ASSIGN_OR_RETURN(const keyring::Keyring keys,
                          keyring::ParseKeyring(offer.keyring, "the cluster's keyring"));
  PINTLE_ASSIGN_OR_RETURN(const Config config, ParseSettings(machine, files.settings));
  if (const auto own = keyring::ReadKeyring(config.keyring);
      IsPresent(config.keyring) && (!own.ok() || own->cluster_token != keys.cluster_token)) {
    return Obstacle(config.keyring + " is not this cluster's",
                    "Move it away, and keep it if another cluster needs it.");
  }
  PINTLE_RETURN_IF_ERROR(CheckSettingsAgree(config, request.settings));
  for (const std::string& path : NamedFilesOf(config)) {
    const auto offered = offer.files.find(std::filesystem::path(path).filename());
    if (offered != offer.files.end() && path == absl::StrCat(directory, "/", offered->first) &&
        !absl::Base64Unescape(offered->second, &files.others[path]))
      return absl::DataLossError("the member has sent an invalid file");
  }
  files.keeps_data = std::ranges::any_of(keys.trusted(), [&](const keyring::Secrets* secrets) {
    return LastCaBundleOf(machine.config).find(secrets->etcd_authority.certificate) !=
           std::string::npos;
  });
  Plan plan;
  PINTLE_RETURN_IF_ERROR(PlanFiles(machine, files, std::nullopt, plan));
  return plan;
}

absl::Status CheckFilesExist(const Installation& machine) {
  for (const std::string& path : NamedFilesOf(machine.config)) {
    if (keyring::IsMemberCertificate(path) || IsPresent(path)) continue;
    return Obstacle(absl::StrCat("the settings name ", path, ", which this machine lacks"),
                    "Put it there, and run this command again.");
  }
  return absl::OkStatus();
}

std::string KeepSafeAdvice(const Installation& machine) {
  return absl::StrCat(
      "Keep a copy of ", SettingsDirectoryOf(machine), " away from the machines, and secret. ",
      machine.config.archive.is_enabled() ? "Without its archive key, nobody can read the archive. "
                                          : "",
      "Without its keyring, a restored cluster accepts no earlier certificate.");
}

}  // namespace pintle::server::cli
