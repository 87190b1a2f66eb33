#include "server/cli/salvage/losses.h"

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"

namespace pintle::server::cli {

std::string Losses::Text() const {
  std::string text;
  for (const std::string& other : others) absl::StrAppend(&text, "LOST: ", other, "\n");
  for (const kv::RevisionSpan& span : spans) {
    absl::StrAppend(&text, "LOST: records of unknown keys, in revisions ", span.first.main, " to ",
                    span.last.main, ". Keys that were last written then may be missing.\n");
  }
  const auto list = [&text](const auto& keys, const char* heading, const char* unit) {
    if (!keys.empty()) absl::StrAppend(&text, heading, "\n");
    for (const auto& [key, number] : keys)
      absl::StrAppend(&text, "  \"", absl::CHexEscape(key), "\" (", unit, " ", number, ")\n");
  };
  list(values, "LOST: the values of these keys. The backup does not have the keys:", "revision");
  list(old_versions, "LOST: these earlier versions, which later writes replaced:", "revision");
  list(maybe_outdated,
       "UNCERTAIN: a deletion or change of these keys may be lost. The backup has these versions:",
       "revision");
  list(maybe_missing,
       "UNCERTAIN: these keys are lost, unless they were deleted. The backup does not have them:",
       "revision");
  list(undecided,
       "UNCERTAIN: the outcome of a write to these keys depends on a lost value:", "WAL entry");
  return text;
}

}  // namespace pintle::server::cli
