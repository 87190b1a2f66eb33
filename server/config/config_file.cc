#include "server/config/config_file.h"

#include <cmath>
#include <string_view>
#include <system_error>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/advice.h"
#include "base/line_ends.h"
#include "base/small_file.h"
#include "base/status_macros.h"
#include "server/config/flags.h"
#include "yaml-cpp/yaml.h"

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

absl::Status Bad(const std::string& path, std::string_view what) {
  return absl::InvalidArgumentError(absl::StrCat(path, ": ", std::string(what)));
}

absl::Status WithPrefix(const std::string& prefix, const absl::Status& status) {
  if (status.ok()) return status;
  return base::WithAdvice(absl::Status(status.code(), absl::StrCat(prefix, status.message())),
                          base::AdviceOf(status));
}

// "line 3: "
std::string LinePrefix(const YAML::Mark& mark) {
  return mark.is_null() ? std::string() : absl::StrCat("line ", mark.line + 1, ": ");
}

// A key with its value. Errors name the key's line: an empty value has none of its own.
using YamlEntry = std::pair<YAML::Node, YAML::Node>;

std::string Flatten(const YAML::Node& node) {
  if (!node.IsSequence()) return node.as<std::string>();
  std::vector<std::string> pieces;
  for (const auto& piece : node) pieces.push_back(piece.as<std::string>());
  return absl::StrJoin(pieces, ",");
}

// As a flag would have it: the config file gives durations as whole nanoseconds.
std::string FileValue(const Flag& flag, const YAML::Node& node) {
  bool on = false;  // YAML has more words for it than flags: yes, off, …
  if (flag.boolean && node.IsScalar() && YAML::convert<bool>::decode(node, on)) {
    return on ? "true" : "false";
  }
  std::string value = Flatten(node);
  // Templates write large numbers as 8e9.
  double number = 0;
  if (ParseGoNumber(flag.fallback).ok() && !ParseGoNumber(value).ok() &&
      absl::SimpleAtod(value, &number) && std::abs(number) < 9e18 && number == std::trunc(number))
    value = absl::StrCat(static_cast<int64_t>(number));
  const bool digits = !value.empty() && value.find_first_not_of("-0123456789") == std::string::npos;
  return flag.duration && digits ? value + "ns" : value;
}

// The correction of an unknown "key" or "map: key"; empty if there is none.
std::string_view SuggestedKey(std::string_view spelled) {
  constexpr std::string_view kInTlsMap = "-transport-security: ";
  if (const size_t at = spelled.find(kInTlsMap); at != std::string_view::npos) {
    const std::string_view key = spelled.substr(at + kInTlsMap.size());
    std::vector<std::string_view> keys;
    for (const TlsKey& known : kTlsKeys) keys.push_back(known.key);
    const std::string_view nearest = NearestName(key, keys);
    return nearest == key ? std::string_view() : nearest;  // a key of the other TLS map
  }
  if (const Flag* flag = NearestFlag(spelled)) return flag->name;
  return NearestName(spelled,
                     {"client-transport-security", "peer-transport-security", "socket-options"});
}

// As etcd, which takes keys in any case, and passes over those that it does not know or that have
// no value.
absl::Status ApplyKey(Config& config, std::string_view name, const YamlEntry& entry,
                      const std::string& spelled) {
  const auto& [key, node] = entry;
  const std::string line = LinePrefix(key.Mark());
  const Flag* flag = FindFlag(name);
  if (flag == nullptr) {
    std::string warning =
        absl::StrCat("--config-file: ", line, "unknown key '", spelled, "' is ignored");
    if (const std::string_view meant = SuggestedKey(spelled); !meant.empty())
      absl::StrAppend(&warning, "; did you mean ", std::string(meant), "?");
    config.warnings.push_back(std::move(warning));
    config.ignored_keys.push_back(spelled);
    return absl::OkStatus();
  }
  const bool has_default = name == "initial-cluster-state" && node.Scalar().empty();
  if (node.IsNull() || (node.IsScalar() && has_default)) return absl::OkStatus();
  if (node.IsMap())
    return absl::InvalidArgumentError(absl::StrCat(line, spelled, ": expected a value, not a map"));
  return WithPrefix(line, SetFlag(config, *flag, FileValue(*flag, node), spelled));
}

// A key that holds a map of keys. `flag_of`: which flag a key inside is; empty: none.
template <typename FlagOf>
absl::Status ApplyMap(Config& config, const std::string& name, const YAML::Node& map,
                      FlagOf flag_of) {
  if (map.IsNull()) return absl::OkStatus();
  if (!map.IsMap())
    return absl::InvalidArgumentError(LinePrefix(map.Mark()) + name + ": expected a map");
  for (const auto& item : map) {
    const std::string key = absl::AsciiStrToLower(item.first.as<std::string>());
    PINTLE_RETURN_IF_ERROR(ApplyKey(config, flag_of(key), item, absl::StrCat(name, ": ", key)));
  }
  return absl::OkStatus();
}

absl::Status ApplyTls(Config& config, const std::string& name, const YAML::Node& map) {
  return ApplyMap(config, name, map, [peer = name[0] == 'p'](const std::string& key) {
    std::string_view flag;
    for (const TlsKey& known : kTlsKeys) {
      if (known.key == key) flag = peer ? known.peer_flag : known.client_flag;
    }
    return flag;
  });
}

// Where whom to ask stands in a map of its own, "client".
absl::Status ApplyDiscovery(Config& config, const std::string& name, const YAML::Node& map) {
  const auto flag_of = [](const std::string& key) { return "discovery-" + key; };
  if (!map.IsMap()) return ApplyMap(config, name, map, flag_of);
  for (const auto& item : map) {
    const std::string key = absl::AsciiStrToLower(item.first.as<std::string>());
    PINTLE_RETURN_IF_ERROR(key == "client"
                               ? ApplyMap(config, name + ": client", item.second, flag_of)
                               : ApplyKey(config, flag_of(key), item, name + ": " + key));
  }
  return absl::OkStatus();
}

// Release d854916 ignored these keys whatever their value, and its files must keep working.
bool IsLenient(std::string_view key) {
  return key == "socket-options" || key == "discovery-config";
}

absl::Status ApplyTopLevelKey(Config& config, const std::string& key, const YamlEntry& entry) {
  const YAML::Node& node = entry.second;
  try {
    if (key == "client-transport-security" || key == "peer-transport-security")
      return ApplyTls(config, key, node);
    if (key == "socket-options")
      return ApplyMap(config, key, node, [](const auto& option) { return "socket-" + option; });
    if (key == "discovery-config") {
      const bool by_flags = config.discovery;
      absl::Status applied = ApplyDiscovery(config, key, node);
      config.discovery = by_flags;  // see IsLenient
      return applied;
    }
    return ApplyKey(config, key, entry, key);
  } catch (const YAML::Exception& error) {
    return absl::InvalidArgumentError(absl::StrCat(LinePrefix(error.mark), key, ": ", error.msg));
  }
}

absl::Status ApplyRoot(Config& config, const YAML::Node& root) {
  if (root.IsNull()) return absl::OkStatus();
  if (!root.IsMap()) {
    return absl::InvalidArgumentError(LinePrefix(root.Mark()) +
                                      "expected a YAML map of flag names to values");
  }
  for (const auto& item : root) {
    const std::string key = absl::AsciiStrToLower(item.first.as<std::string>());
    if (!IsLenient(key)) {
      PINTLE_RETURN_IF_ERROR(ApplyTopLevelKey(config, key, item));
      continue;
    }
    Config before = config;
    if (const absl::Status status = ApplyTopLevelKey(config, key, item); !status.ok()) {
      config = std::move(before);
      config.warnings.push_back(
          absl::StrCat("--config-file: key '", key, "' is ignored: ", status.message()));
      config.ignored_keys.emplace_back(key);
    }
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status ApplyConfigText(Config& config, const std::string& text, const std::string& path) {
  if (text.size() > kMostConfigFileBytes) return Bad(path, "larger than 1 MiB");
  try {
    // yaml-cpp does not end a line at a lone CR. Text with NULs is UTF-16, which it decodes itself.
    const bool is_utf8 = text.find('\0') == std::string::npos;
    const YAML::Node root = YAML::Load(is_utf8 ? base::NormalizeLineEnds(text) : text);
    return WithPrefix(path + ": ", ApplyRoot(config, root));
  } catch (const YAML::Exception& error) {
    return Bad(path, LinePrefix(error.mark) + error.msg);
  }
}

absl::Status ApplyConfigFile(Config& config, const std::string& path) {
  PINTLE_ASSIGN_OR_RETURN(const std::string text, base::ReadSmallFile(path));
  return ApplyConfigText(config, text, path);
}

}  // namespace pintle::server
