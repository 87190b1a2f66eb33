#include "object/model/schema/field_rules.h"

#include <string_view>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "base/status_macros.h"

namespace pintle::model {
namespace {

absl::StatusOr<int64_t> ParseRuleNumber(const std::string& text) {
  int64_t number = 0;
  if (absl::SimpleAtoi(text, &number)) return number;
  return absl::InvalidArgumentError("not a number: " + text);
}

absl::StatusOr<FieldRules::Bound> ParseBound(const std::string& number,
                                             const std::string& usual_detail,
                                             const std::string& detail) {
  PINTLE_ASSIGN_OR_RETURN(const int64_t value, ParseRuleNumber(number));
  return FieldRules::Bound{value, detail.empty() ? usual_detail : detail};
}

// False: no such rule.
absl::StatusOr<bool> ParseRuleWithDetail(const std::string& name, const std::string& value,
                                         const std::string& detail, FieldRules& rules) {
  if (name == "nonempty") {
    rules.nonempty = true;
    rules.nonempty_detail = detail;
  } else if (name == "warn" && value.empty() != detail.empty()) {
    rules.warning = detail;
    rules.warning_check = value;
  } else if (name == "min") {
    PINTLE_ASSIGN_OR_RETURN(rules.min,
                            ParseBound(value, "must be greater than or equal to " + value, detail));
  } else if (name == "max") {
    PINTLE_ASSIGN_OR_RETURN(rules.max,
                            ParseBound(value, "must be less than or equal to " + value, detail));
  } else if (name == "range") {
    const std::pair<std::string, std::string> ends = absl::StrSplit(value, "..");
    const std::string usual =
        "must be between " + ends.first + " and " + ends.second + ", inclusive";
    PINTLE_ASSIGN_OR_RETURN(rules.min, ParseBound(ends.first, usual, detail));
    PINTLE_ASSIGN_OR_RETURN(rules.max, ParseBound(ends.second, usual, detail));
  } else {
    return false;
  }
  return true;
}

bool* FindRuleFlag(std::string_view name, FieldRules& rules) {
  if (name == "immutable") return &rules.immutable;
  if (name == "mutable") return &rules.is_mutable;
  if (name == "orempty") return &rules.or_empty;
  if (name == "nowarn") return &rules.no_warnings;
  if (name == "always") return &rules.always;
  return name == "unchecked" ? &rules.unchecked : nullptr;
}

absl::StatusOr<size_t> ParseEnforcedRule(std::span<const std::string> words,
                                         const std::string& name, const std::string& value,
                                         FieldRules& rules) {
  const bool has_detail = words.size() > 1 && words[1].starts_with('"');
  const std::string detail = has_detail ? words[1].substr(1, words[1].size() - 2) : "";
  PINTLE_ASSIGN_OR_RETURN(const bool known, ParseRuleWithDetail(name, value, detail, rules));
  if (known) return has_detail ? 2 : 1;
  if (bool* flag = FindRuleFlag(words[0], rules)) {
    *flag = true;
  } else if (name == "oneof") {
    rules.one_of = absl::StrSplit(value, ',');
  } else if (name == "format") {
    rules.format = value;
  } else if (name == "unique") {
    rules.unique_by = value;
  } else if (name == "maxsize") {
    PINTLE_ASSIGN_OR_RETURN(rules.max_size, ParseRuleNumber(value));
  } else {
    return 0;
  }
  return 1;
}

}  // namespace

absl::StatusOr<size_t> ParseFieldRule(std::span<const std::string> words, FieldRules& rules) {
  const std::pair<std::string, std::string> rule =
      absl::StrSplit(words[0], absl::MaxSplits('=', 1));
  const auto& [name, value] = rule;
  if (name == "enum") {
    rules.is_enum = true;
    if (!value.empty())
      rules.enum_values = absl::StrSplit(absl::StrReplaceAll(value, {{"_", " "}}), ',');
    return 1;
  }
  if (name == "required" && (value == "yes" || value == "no")) {
    rules.published_as_required = value == "yes";
    return 1;
  }
  PINTLE_ASSIGN_OR_RETURN(const size_t taken, ParseEnforcedRule(words, name, value, rules));
  if (taken > 0) rules.is_enforced = true;
  return taken;
}

}  // namespace pintle::model
