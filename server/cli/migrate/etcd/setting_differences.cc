// The releases are from the source of etcd's tags, 3.4.0 to 3.7.1.
#include "server/cli/migrate/etcd/setting_differences.h"

#include <algorithm>
#include <string_view>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "base/text_file.h"
#include "object/text.h"
#include "object/yaml.h"
#include "server/process/config/config_keys.h"
#include "server/process/config/flags.h"

namespace pintle::server::cli {
namespace {

using takeover::EtcdVersion;

// The first release that reads a setting: in the series 3.4, and after it.
struct FirstRead {
  std::string_view name;
  EtcdVersion since;
  int since_patch_of_3_4 = INT32_MAX;
};
constexpr EtcdVersion kNever{4};

// As a variable and as a top-level key.
constexpr FirstRead kLateSettings[] = {
    {"ca-file", kNever},
    {"peer-ca-file", kNever},
    {"experimental-max-learners", kNever},
    {"unsafe-no-fsync", {3, 5}, 10},
    {"auth-token-ttl", {3, 5}, 10},
    {"experimental-watch-progress-notify-interval", {3, 5}, 11},
    {"max-concurrent-streams", {3, 5, 5}, 20},
    {"listen-client-http-urls", {3, 5, 8}, 25},
    {"tls-min-version", {3, 5, 8}, 25},
    {"tls-max-version", {3, 5, 8}, 25},
    {"client-cert-file", {3, 5}},
    {"client-key-file", {3, 5}},
    {"peer-client-cert-file", {3, 5}},
    {"peer-client-key-file", {3, 5}},
    {"enable-log-rotation", {3, 5}},
    {"self-signed-cert-validity", {3, 5, 1}},
    {"socket-options", {3, 5, 10}},
    {"snapshot-catchup-entries", {3, 6}},
    {"watch-progress-notify-interval", {3, 6}},
    {"max-learners", {3, 6}},
    {"log-format", {3, 6}},
    {"compaction-batch-limit", {3, 6}},
    {"corrupt-check-time", {3, 6}},
    {"peer-skip-client-san-verification", {3, 6}},
};

// In client-transport-security and peer-transport-security.
constexpr FirstRead kLateTlsKeys[] = {
    {"ca-file", kNever},
    {"crl-file", kNever},
    {"client-crl-file", kNever},
    {"allowed-cns", kNever},
    {"allowed-hostnames", kNever},
    {"client-cert-file", {3, 5}},
    {"client-key-file", {3, 5}},
    {"allowed-cn", {3, 5, 14}},
    {"allowed-hostname", {3, 5, 14}},
    {"skip-client-san-verification", {3, 6}},
};

template <size_t kRows>
bool IsReadLater(const FirstRead (&table)[kRows], const std::string& name, EtcdVersion version) {
  const FirstRead* row = std::ranges::find(table, name, &FirstRead::name);
  if (row == std::end(table)) return false;
  return version.minor == 4 ? version.patch < row->since_patch_of_3_4 : version < row->since;
}

bool IsIgnoredByEtcd(const std::string& name, EtcdVersion version) {
  const Flag* flag = FindFlag(name);
  if (flag != nullptr && flag->standing != FlagStanding::kBuilt) return false;
  const bool is_pintles = flag != nullptr && IsOwnFlag(*flag);
  const bool is_dropped =
      flag != nullptr && name.starts_with("experimental-") && version.minor >= 7;
  return is_pintles || is_dropped || IsReadLater(kLateSettings, name, version);
}

bool IsAboutTls(const std::string& name) {
  return std::ranges::any_of(
      std::initializer_list<const char*>{"-file", "-cert-", "auto-tls", "-san-"},
      [&name](const char* part) { return absl::StrContains(name, part); });
}

health::Finding IgnoredByEtcd(const std::string& spelled, const std::string& name) {
  const bool is_risky = IsAboutTls(name) || name.starts_with("tls-") ||
                        name.starts_with("allowed-") || name.starts_with("listen-") ||
                        name == "unsafe-no-fsync" || name == "keyring";
  return {is_risky ? health::Finding::Level::kProblem : health::Finding::Level::kWarning,
          health::kinds::kFlagsCheck,
          absl::StrCat("this etcd ignores ", spelled, ", and Pintle would obey it",
                       is_risky ? ": remove it, which changes nothing for etcd" : "")};
}

bool IsUnset(const YamlNode& value) {
  return !value.is_list() && !value.is_map() && (value.text().empty() || value.text() == "false");
}

void ExamineConfigMap(const YamlNode& map, const std::string& parent, EtcdVersion version,
                      std::vector<health::Finding>& found) {
  for (const YamlEntry& entry : map.entries()) {
    const std::string key = Lower(entry.key);
    if (IsUnset(entry.value)) {
      continue;
    } else if (!parent.empty()) {
      if (IsReadLater(kLateTlsKeys, key, version))
        found.push_back(IgnoredByEtcd(absl::StrCat("the key ", parent, ": ", key), key));
    } else if (key.ends_with("-transport-security") && entry.value.is_map()) {
      ExamineConfigMap(entry.value, key, version, found);
    } else {
      // etcd's file has these only inside the two maps, and in socket-options.
      const bool is_nested = (IsAboutTls(key) || key.starts_with("socket-reuse-")) &&
                             !key.starts_with("experimental-") && !key.starts_with("self-signed") &&
                             FindFlag(key) != nullptr;
      if (is_nested || IsIgnoredByEtcd(key, version))
        found.push_back(IgnoredByEtcd("the key " + key, key));
    }
  }
}

}  // namespace

std::vector<health::Finding> SettingsReadDifferently(EtcdVersion version,
                                                     const std::string& config_text,
                                                     const std::vector<std::string>& environment) {
  std::vector<health::Finding> found;
  if (!config_text.empty()) {
    // The member's configuration was read from this text, so it is valid.
    const absl::StatusOr<YamlStream> stream = ReadYaml(base::DecodeText(config_text).value_or(""));
    if (stream.ok()) ExamineConfigMap(stream->FirstDocument(), "", version, found);
    return found;
  }
  for (const std::string& variable : environment) {
    const std::string spelled = variable.substr(0, variable.find('='));
    if (!spelled.starts_with("ETCD_") || variable.size() <= spelled.size() + 1) continue;
    const std::string name =
        absl::StrReplaceAll(absl::AsciiStrToLower(spelled.substr(5)), {{"_", "-"}});
    if (IsIgnoredByEtcd(name, version)) found.push_back(IgnoredByEtcd(spelled, name));
  }
  return found;
}

}  // namespace pintle::server::cli
