#include "server/process/config/doubts.h"

#include <algorithm>
#include <initializer_list>

#include "object/text.h"
#include "re2/re2.h"

namespace pintle::server {
namespace {

bool IsAnyWordOf(std::string_view value, std::initializer_list<std::string_view> words) {
  return std::ranges::count(words, Lower(Trim(value))) > 0;
}

bool MeansOff(std::string_view value) {
  return IsAnyWordOf(value, {"none", "off", "false", "no", "never", "disable", "disabled"});
}

// Templates write these for a variable that is not set.
bool IsUnsetVariable(std::string_view value) {
  return IsAnyWordOf(value, {"null", "nil", "~", "undefined", "unset", "n/a", "<nil>", "<none>",
                             "<no value>", "(null)", "\"\"", "''", "[]", "{}"});
}

}  // namespace

absl::Status Doubt(const std::string& why) { return absl::AbortedError(why); }

bool IsDoubt(const absl::Status& status) { return absl::IsAborted(status); }

bool MeansNoArchive(std::string_view value) { return MeansOff(value) || value == "0"; }

absl::Status DoubtOfText(std::string_view value) {
  if (!MeansOff(value) && !IsUnsetVariable(value)) return absl::OkStatus();
  return Doubt("this word is a name here, and switches nothing off; leave the setting out");
}

absl::Status DoubtOfPath(std::string_view value) {
  static const LazyRE2 kUnexpanded = {
      R"((?s)[~$"'\s].*|.*["\s]|.*(\$[{(]|\{\{).*|.*/\$[A-Z_]+(/.*)?)"};
  static const LazyRE2 kSeveral = {R"([,;\s](/|s3://)|\n)"};
  const std::string path(value);
  if (!DoubtOfText(value).ok() ||
      IsAnyWordOf(value, {"0", "1", "n", "y", "true", "yes", "on", "enable", "enabled", "auto"})) {
    return Doubt(
        StrCat("this is a path, not a switch; for a path of that name, write ./", Trim(value)));
  }
  if (RE2::FullMatch(path, *kUnexpanded))
    return Doubt("~, variables, quotes and surrounding spaces are part of the path; write it out");
  if (RE2::PartialMatch(path, *kSeveral)) return Doubt("this is one path, not a list");
  return absl::OkStatus();
}

absl::Status DoubtOfItem(std::string_view item) {
  // Templates write a list as ['a', 'b'].
  const bool has_quote = item.find_first_of("'\"") != std::string_view::npos;
  if (has_quote || item.find_first_of(" \t\r\n;") != std::string_view::npos)
    return DoubtOfSeparator();
  // Go's templates write a list of one item as [a].
  static const LazyRE2 kIpv6 = {R"(^\[[[:xdigit:]]*:[[:xdigit:]]*:)"};
  if (item.starts_with('[') && !RE2::PartialMatch(std::string(item), *kIpv6))
    return Doubt("brackets are part of an item here; leave them out");
  return DoubtOfText(item);
}

absl::Status DoubtOfSeparator() { return Doubt("only commas separate the items of a list"); }

}  // namespace pintle::server
