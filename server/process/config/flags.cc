#include "server/process/config/flags.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "base/edit_distance.h"
#include "base/status_macros.h"
#include "server/process/config/config_keys.h"
#include "server/process/config/doubts.h"

namespace pintle::server {
namespace {

std::vector<Flag> MakeFlags() {
  std::vector<Flag> all;
  const auto add = [&all](std::string_view section, std::vector<Flag> rows) {
    for (Flag& row : rows) {
      row.section = section;
      all.push_back(std::move(row));
    }
  };
  add("Member", MemberFlags());
  add("Cluster", ClusterFlags());
  add("Security", SecurityFlags());
  add("Transport", TransportFlags());
  add("Logging", LoggingFlags());
  add("Store maintenance", UpkeepFlags());
  add("Kubernetes API", ApiFlags());
  add("Pintle-specific", OwnFlags());
  add("", OtherFlags());
  return all;
}

std::map<std::string_view, const Flag*> MakeIndex() {
  std::map<std::string_view, const Flag*> index;
  for (const Flag& flag : Flags()) {
    index.emplace(flag.name, &flag);
    for (const std::string_view older : flag.older) index.emplace(older, &flag);
  }
  return index;
}

bool IsDefault(const Flag& flag, std::string_view value) {
  if (value == flag.fallback || value.empty()) return true;
  if (!flag.boolean) return false;
  const absl::StatusOr<bool> on = ParseGoTruth(value);
  return on.ok() && *on == (flag.fallback == "true");
}

absl::Status RunSetter(Config& config, const Flag& flag, std::string_view value,
                       const std::string& where, bool is_upstreams) {
  absl::Status status = flag.set == nullptr ? absl::OkStatus() : flag.set(config, value);
  if (status.ok()) return status;
  const std::string what =
      absl::StrCat("value ", Quoted(value), " for ", where, ": ", status.message());
  if (IsDoubt(status) && is_upstreams) {
    config.warnings.push_back("doubtful " + what);
    return absl::OkStatus();
  }
  const bool switched = flag.boolean && where.starts_with('-');
  return {IsDoubt(status) ? absl::StatusCode::kInvalidArgument : status.code(),
          absl::StrCat("invalid ", switched ? "boolean " : "", what)};
}

}  // namespace

const std::vector<Flag>& Flags() {
  static const std::vector<Flag>& flags = *new std::vector<Flag>(MakeFlags());
  return flags;
}

const Flag* FindFlag(std::string_view name) {
  static const auto& index = *new std::map<std::string_view, const Flag*>(MakeIndex());
  const auto found = index.find(name);
  return found == index.end() ? nullptr : found->second;
}

std::string_view NearestName(std::string_view name, const std::vector<std::string_view>& names) {
  // A letter that is missing, too many or wrong, or two.
  const size_t most = name.size() < 8 ? 1 : 2;
  std::string_view nearest;
  size_t least = most + 1;
  for (const std::string_view candidate : names) {
    const size_t steps = base::EditDistance(name, candidate, least);
    if (steps >= least) continue;
    least = steps;
    nearest = candidate;
  }
  return nearest;
}

absl::Status SetApiServerFlag(Config& config, const Flag& flag, std::string_view value,
                              std::string_view spelled) {
  return RunSetter(config, flag, value, std::string(spelled), /*is_upstreams=*/true);
}

absl::Status SetFlag(Config& config, const Flag& flag, std::string_view value,
                     std::string_view spelled) {
  const std::string where(spelled);
  config.given[std::string(flag.name)] = value;
  PINTLE_RETURN_IF_ERROR(RunSetter(config, flag, value, where, !IsOwnFlag(flag)));
  if (flag.standing == FlagStanding::kNoEffect && !IsDefault(flag, value))
    config.warnings.push_back(
        absl::StrCat(where, " has no effect in Pintle: ", std::string(flag.help)));
  if (flag.standing == FlagStanding::kObsolete)
    config.warnings.push_back(absl::StrCat(where, " is obsolete and is ignored"));
  return absl::OkStatus();
}

std::string Quoted(std::string_view text) {
  return absl::StrCat("\"", absl::Utf8SafeCEscape({text.data(), text.size()}), "\"");
}

std::string EnvironmentName(std::string_view flag) {
  return "ETCD_" + absl::AsciiStrToUpper(absl::StrReplaceAll(std::string(flag), {{"-", "_"}}));
}

}  // namespace pintle::server
