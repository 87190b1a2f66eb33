#include "server/process/config/config_file.h"

#include <algorithm>
#include <cmath>
#include <map>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "base/error_list.h"
#include "base/small_file.h"
#include "base/status_macros.h"
#include "base/text_file.h"
#include "object/text.h"
#include "object/yaml.h"
#include "server/process/config/apiserver_flag_table.h"
#include "server/process/config/config_keys.h"
#include "server/process/config/flags.h"

namespace pintle::server {
namespace {

struct TlsKey {
  std::string_view key;
  std::string_view client_flag;  // empty: there is none
  std::string_view peer_flag;
};
constexpr TlsKey kTlsKeys[] = {
    {"cert-file", "cert-file", "peer-cert-file"},
    {"key-file", "key-file", "peer-key-file"},
    {"client-cert-file", "client-cert-file", "peer-client-cert-file"},
    {"client-key-file", "client-key-file", "peer-client-key-file"},
    {"client-cert-auth", "client-cert-auth", "peer-client-cert-auth"},
    {"trusted-ca-file", "trusted-ca-file", "peer-trusted-ca-file"},
    {"ca-file", "trusted-ca-file", "peer-trusted-ca-file"},
    {"auto-tls", "auto-tls", "peer-auto-tls"},
    {"crl-file", "client-crl-file", "peer-crl-file"},
    {"client-crl-file", "client-crl-file", ""},
    {"allowed-cn", "", "peer-cert-allowed-cn"},
    {"allowed-cns", "", "peer-cert-allowed-cn"},
    {"allowed-hostname", "client-cert-allowed-hostname", "peer-cert-allowed-hostname"},
    {"allowed-hostnames", "client-cert-allowed-hostname", "peer-cert-allowed-hostname"},
    {"skip-client-san-verification", "", "peer-skip-client-san-verification"},
};

// Each comparison with all known names takes time, and no real file comes near this.
constexpr size_t kMaxConfigKeys = 1000;

// A number with fewer digits is below a millisecond, and was meant in another unit.
constexpr size_t kNanosecondDigits = 7;

// A key of the file that holds a value, not further keys.
struct FileSetting {
  std::string map;  // that it is in: "", "socket-options", "discovery-config: client"
  const YamlEntry* entry;
  const Flag* flag;  // null: it is unknown

  std::string spelled() const { return StrCat(map, map.empty() ? "" : ": ", entry->key); }
};

absl::Status WithPrefix(const std::string& prefix, const absl::Status& status) {
  return base::RewordErrors(status, status.code(), prefix);
}

absl::Status ErrorInLine(int line, std::string_view what) {
  return absl::InvalidArgumentError(StrCat("line ", line, ": ", what));
}

std::vector<std::string_view> MapsIn(std::string_view map) {
  if (map == "discovery-config") return {"client"};
  if (!map.empty()) return {};
  return {"client-transport-security", "peer-transport-security", "socket-options",
          "discovery-config"};
}

// The keys that a map may have, each with its flag.
std::map<std::string_view, const Flag*> KeysIn(std::string_view map) {
  std::map<std::string_view, const Flag*> keys;
  if (map.ends_with("-transport-security")) {
    for (const TlsKey& known : kTlsKeys) {
      const Flag* flag = FindFlag(map.starts_with("peer") ? known.peer_flag : known.client_flag);
      if (flag != nullptr) keys[known.key] = flag;
    }
    return keys;
  }
  const std::string_view prefix = map.substr(0, map.find('-') + 1);  // "", "socket-", "discovery-"
  for (const Flag& flag : Flags()) {
    std::vector<std::string_view> spellings = flag.older;
    spellings.push_back(flag.name);
    for (const std::string_view name : spellings) {
      if (name.starts_with(prefix)) keys[name.substr(prefix.size())] = FindFlag(name);
    }
  }
  return keys;
}

// As etcd, it takes keys in any case.
absl::Status CollectSettings(const YamlNode& node, const std::string& map,
                             std::vector<FileSetting>& settings) {
  const std::map<std::string_view, const Flag*> keys = KeysIn(map);
  for (const YamlEntry& entry : node.entries()) {
    const std::string key = Lower(entry.key);
    const auto known = keys.find(key);
    settings.push_back({map, &entry, known == keys.end() ? nullptr : known->second});
    if (settings.size() > kMaxConfigKeys) return ErrorInLine(entry.line, "too many keys");
    if (std::ranges::count(MapsIn(map), key) == 0) continue;
    const std::string inner = Lower(settings.back().spelled());
    settings.pop_back();
    if (!entry.value.is_map() && !entry.value.is_null())
      return ErrorInLine(entry.line, inner + ": expected a map");
    if (!entry.value.entries().empty())
      PINTLE_RETURN_IF_ERROR(CollectSettings(entry.value, inner, settings));
  }
  return absl::OkStatus();
}

// The settings of a map that is itself unknown are lost with it.
bool HoldsOwnKey(const YamlNode& node) {
  return std::ranges::any_of(node.entries(), [](const YamlEntry& entry) {
    const Flag* flag = FindFlag(Lower(entry.key));
    return (flag != nullptr && IsOwnFlag(*flag)) || HoldsOwnKey(entry.value);
  });
}

bool IsMeantForPintle(const FileSetting& setting) {
  if (setting.flag != nullptr) return IsOwnFlag(*setting.flag);
  return IsNearOwnFlag(setting.entry->key) || HoldsOwnKey(setting.entry->value);
}

std::string NearestKnownKey(const FileSetting& setting) {
  const std::string key = Lower(setting.entry->key);
  if (!setting.map.empty() && FindFlag(key) != nullptr) return key + ", at the top level";
  std::vector<std::string_view> names = MapsIn(setting.map);
  for (const auto& known : KeysIn(setting.map)) names.push_back(known.first);
  return std::string(NearestKey(setting.entry->key, names));
}

absl::Status ReportUnknown(const FileSetting& setting, bool is_strict, Config& config) {
  const std::string unknown = StrCat("unknown key '", setting.spelled(), "'");
  const std::string nearest = "; the nearest known key is " + NearestKnownKey(setting);
  if (is_strict) return ErrorInLine(setting.entry->line, unknown + nearest);
  config.warnings.push_back(
      StrCat("--config-file: line ", setting.entry->line, ": ", unknown, " is ignored", nearest));
  config.ignored_keys.push_back(setting.spelled());
  return absl::OkStatus();
}

bool AddsUp(const Flag& flag) {
  return flag.name == "api-audiences" ||
         (flag.name.starts_with("api-") && IsApiServerListFlag(flag.name.substr(4)));
}

bool TakesOneValue(const Flag& flag) {
  return IsOwnFlag(flag) && !AddsUp(flag) && flag.name != "api-listen-url" &&
         flag.name != "service-cluster-ip-range" && flag.name != "prefix-budget-bytes" &&
         flag.name != "tls-san";
}

absl::StatusOr<std::string> Flatten(const FileSetting& setting) {
  const YamlNode& node = setting.entry->value;
  if (node.is_map())
    return ErrorInLine(setting.entry->line, setting.spelled() + ": expected a value, not a map");
  if (!node.is_list()) return std::string(node.text());
  if (node.items().size() > 1 && TakesOneValue(*setting.flag))
    return ErrorInLine(setting.entry->line, setting.spelled() + ": expected a value, not a list");
  std::vector<std::string> pieces;
  for (const YamlNode& item : node.items()) {
    if (item.is_list() || item.is_map() || item.is_null())
      return ErrorInLine(item.line, setting.spelled() + ": expected a list of values");
    // An item of a sequence is one name. Split at its comma, "Doe, John" would admit two others.
    const bool is_one_name = setting.flag->name == "api-requestheader-allowed-names" &&
                             item.text().find_first_of(", ';") != std::string_view::npos;
    if (is_one_name && Contains(item.text(), ","))
      return ErrorInLine(item.line, setting.spelled() + ": a name cannot have a comma");
    pieces.push_back(is_one_name ? StrCat("\"", item.text(), "\"") : std::string(item.text()));
  }
  return Join(pieces, ",");
}

// As a flag would have it: etcd's config file gives durations as whole nanoseconds.
std::string FileValue(const Flag& flag, std::string value) {
  // YAML has more words for it than flags: yes, off, …
  if (const YamlScalar word = PlainYamlScalar(value);
      flag.boolean && std::holds_alternative<bool>(word))
    return std::get<bool>(word) ? "true" : "false";
  // Templates write large numbers as 8e9.
  double number = 0;
  if (ParseGoNumber(flag.fallback).ok() && !ParseGoNumber(value).ok() &&
      absl::SimpleAtod(value, &number) && std::abs(number) < 9e18 && number == std::trunc(number))
    value = StrCat(static_cast<int64_t>(number));
  const bool digits = !value.empty() && value.find_first_not_of("-0123456789") == std::string::npos;
  return flag.duration && digits ? value + "ns" : value;
}

using GivenValues = std::map<const Flag*, std::pair<std::string, int>>;  // the value and its line

absl::Status ApplySetting(Config& config, const FileSetting& setting, bool is_strict,
                          GivenValues& given) {
  if (setting.flag == nullptr) return ReportUnknown(setting, is_strict, config);
  const YamlEntry& entry = *setting.entry;
  const Flag& flag = *setting.flag;
  PINTLE_ASSIGN_OR_RETURN(const std::string text, Flatten(setting));
  if (entry.value.is_null() || (flag.name == "initial-cluster-state" && text.empty()))
    return absl::OkStatus();
  const std::string value = FileValue(flag, text);
  if (flag.duration && value != text && text != "0" && text.size() < kNanosecondDigits) {
    config.warnings.push_back(StrCat("--config-file: line ", entry.line, ": as in etcd, ",
                                     setting.spelled(), " without a unit is ", value));
  }
  const auto& [first_value, first_line] = given.try_emplace(&flag, value, entry.line).first->second;
  // etcd lets a later merge key override a written key, and the YAML specification does not.
  if (value != first_value && !AddsUp(flag) && (is_strict || entry.is_merged))
    return ErrorInLine(entry.line,
                       StrCat(setting.spelled(), " has another value in line ", first_line));
  return WithPrefix(StrCat("line ", entry.line, ": "),
                    SetFlag(config, flag, value, Lower(setting.spelled())));
}

absl::Status ApplySettings(Config& config, const std::vector<FileSetting>& settings) {
  const bool is_strict = std::ranges::any_of(settings, IsMeantForPintle);
  GivenValues given;
  absl::Status errors;
  for (const FileSetting& setting : settings)
    base::AddErrors(errors, ApplySetting(config, setting, is_strict, given));
  return errors;
}

absl::Status ApplyBytes(Config& config, const std::string& bytes) {
  if (bytes.size() > kMostConfigFileBytes) return absl::InvalidArgumentError("larger than 1 MiB");
  PINTLE_ASSIGN_OR_RETURN(const std::string text, base::DecodeText(bytes));
  const absl::StatusOr<YamlStream> stream = ReadYaml(text, {.max_bytes = 2 * kMostConfigFileBytes});
  if (!stream.ok()) return absl::InvalidArgumentError(stream.status().message());
  for (size_t i = 1; i < stream->documents.size(); ++i) {
    if (!stream->documents[i].is_null())
      return ErrorInLine(stream->documents[i].line,
                         "a second YAML document would be ignored: remove the --- before it");
  }
  const YamlNode root = stream->FirstDocument();
  if (!root.is_map() && !root.is_null())
    return ErrorInLine(root.line, "expected a YAML map of flag names to values");
  std::vector<FileSetting> settings;
  PINTLE_RETURN_IF_ERROR(CollectSettings(root, "", settings));
  config.is_file_empty = settings.empty();
  return ApplySettings(config, settings);
}

}  // namespace

absl::Status ApplyConfigText(Config& config, const std::string& text, const std::string& path) {
  return WithPrefix(path + ": ", ApplyBytes(config, text));
}

absl::Status ApplyConfigFile(Config& config, const std::string& path) {
  PINTLE_ASSIGN_OR_RETURN(const std::string text, base::ReadSmallFile(path));
  return ApplyConfigText(config, text, path);
}

}  // namespace pintle::server
