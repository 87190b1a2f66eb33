#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/str_split.h"
#include "object/model/document/path.h"
#include "object/model/kinds/batch/job_spec.h"
#include "object/model/kinds/field_error.h"
#include "object/model/kinds/rule_walker.h"
#include "object/model/kinds/validation.h"
#include "object/names.h"
#include "object/text.h"

namespace pintle::model {
namespace {

// One of `allowed`, and there at all.
void ValidateChoice(const Json& object, const char* name, const std::string& field,
                    std::initializer_list<std::string_view> allowed, FieldErrors& errors) {
  if (!StringAt(object, {name}).empty()) return ValidateOneOf(object, name, field, allowed, errors);
  std::string choices;
  for (std::string_view each : allowed) {
    choices += (choices.empty() ? "\"" : " \"") + std::string(each) + "\"";
  }
  AddRequired(errors, field + "." + name, "valid values: [" + choices + "]");
}

void ValidateExitCodes(const Json& rule, const std::set<std::string>& containers,
                       const std::string& field, FieldErrors& errors) {
  ValidateChoice(rule, "operator", field, {"In", "NotIn"}, errors);
  const Json& container = At(rule, {"containerName"});
  if (container.is_string() && !containers.contains(container.get<std::string>())) {
    AddInvalid(errors, field + ".containerName", container,
               "must be one of the container or initContainer names in the pod template");
  }
  const Json& values = At(rule, {"values"});
  const std::string at = field + ".values";
  if (values.empty()) AddInvalid(errors, at, values, "at least one value is required");
  bool ordered = true;
  for (size_t i = 0; i < values.size(); ++i) {
    if (values[i] == 0 && StringAt(rule, {"operator"}) == "In") {
      AddInvalid(errors, Indexed(at, i), values[i], "must not be 0 for the In operator");
    }
    ordered = ordered && (i == 0 || values[i - 1] <= values[i]);
  }
  if (!ordered) AddInvalid(errors, at, values, "must be ordered");
}

void ValidateFailureRule(const Json& spec, const Json& rule,
                         const std::set<std::string>& containers, const std::string& field,
                         FieldErrors& errors) {
  ValidateChoice(rule, "action", field, {"Count", "FailIndex", "FailJob", "Ignore"}, errors);
  if (StringAt(rule, {"action"}) == "FailIndex" && At(spec, {"backoffLimitPerIndex"}).is_null()) {
    AddInvalid(errors, field + ".action", "FailIndex",
               "requires the backoffLimitPerIndex to be set");
  }
  const Json& codes = At(rule, {"onExitCodes"});
  const Json& conditions = At(rule, {"onPodConditions"});
  if (!codes.is_null()) ValidateExitCodes(codes, containers, field + ".onExitCodes", errors);
  for (size_t i = 0; i < conditions.size(); ++i) {
    const std::string at = Indexed(field + ".onPodConditions", i);
    ValidateChoice(conditions[i], "status", at, {"False", "True", "Unknown"}, errors);
  }
  if (codes.is_null() == conditions.empty()) {
    AddInvalidText(errors, field,
                   codes.is_null()
                       ? "specifying one of OnExitCodes and OnPodConditions is required"
                       : "specifying both OnExitCodes and OnPodConditions is not supported",
                   {});
  }
}

// "3" or "3-5" behind `previous`: its first index.
absl::StatusOr<int64_t> ParseIndexInterval(const std::string& text, int64_t completions,
                                           int64_t& previous) {
  const std::vector<std::string> ends = absl::StrSplit(text, '-');
  if (ends.size() > 2) {
    return absl::InvalidArgumentError(
        "the fragment \"" + text +
        "\" violates the requirement that an index interval can have at most two parts separated "
        "by '-'");
  }
  int64_t first = 0;
  for (size_t i = 0; i < ends.size(); ++i) {
    int64_t index = 0;
    if (!ParseInteger(ends[i], index)) {
      return absl::InvalidArgumentError("cannot convert string to integer for index: \"" + ends[i] +
                                        "\"");
    }
    if (index >= completions) {
      return absl::InvalidArgumentError("too large index: \"" + ends[i] + "\"");
    }
    if (index <= previous) {
      return absl::InvalidArgumentError(
          "non-increasing order, previous: " + std::to_string(previous) +
          ", current: " + std::to_string(index));
    }
    if (i == 0) first = index;
    previous = index;
  }
  return first;
}

void ValidateSuccessRule(const Json& rule, int64_t completions, const std::string& field,
                         FieldErrors& errors) {
  const Json& indexes = At(rule, {"succeededIndexes"});
  const Json& count = At(rule, {"succeededCount"});
  if (indexes.is_null() && count.is_null()) {
    AddRequired(errors, field,
                "at least one of succeededCount or succeededIndexes must be specified");
  }
  if (count.is_number() && count > completions) {
    AddInvalid(errors, field + ".succeededCount", count,
               "must be less than or equal to " + std::to_string(completions) +
                   " (the number of specified completions)");
  }
  if (!indexes.is_string()) return;
  const auto intervals = ParseIndexes(indexes.get<std::string>(), completions);
  if (!intervals.ok())
    AddInvalid(errors, field + ".succeededIndexes", indexes,
               "error parsing succeededIndexes: " + std::string(intervals.status().message()));
  int64_t total = 0;
  for (const auto& [last, first] : intervals.value_or(IndexIntervals())) total += last - first + 1;
  if (count.is_number() && count > total) {
    AddInvalid(errors, field + ".succeededCount", count,
               "must be less than or equal to " + std::to_string(total) +
                   " (the number of indexes in the specified succeededIndexes field)");
  }
}

}  // namespace

absl::StatusOr<IndexIntervals> ParseIndexes(const std::string& text, int64_t completions) {
  IndexIntervals intervals;
  if (text.empty()) return intervals;
  int64_t last = -1;
  for (const absl::string_view interval : absl::StrSplit(text, ',')) {
    const auto first = ParseIndexInterval(std::string(interval), completions, last);
    if (!first.ok()) return first.status();
    intervals.emplace_hint(intervals.end(), last, *first);
  }
  return intervals;
}

void ValidatePodFailurePolicy(const Json& spec, const std::string& field, FieldErrors& errors) {
  const Json& rules = At(spec, {"podFailurePolicy", "rules"});
  std::set<std::string> containers;
  for (const char* list : {"containers", "initContainers"}) {
    for (const Json& container : At(spec, {"template", "spec", list})) {
      containers.insert(StringAt(container, {"name"}));
    }
  }
  for (size_t i = 0; i < rules.size(); ++i) {
    ValidateFailureRule(spec, rules[i], containers, Indexed(field + ".rules", i), errors);
  }
}

void ValidateSuccessPolicy(const Json& spec, const std::string& field, FieldErrors& errors) {
  ValidateFields("io.k8s.api.batch.v1.SuccessPolicy", At(spec, {"successPolicy"}), field, errors);
  const Json& rules = At(spec, {"successPolicy", "rules"});
  for (size_t i = 0; i < rules.size(); ++i) {
    ValidateSuccessRule(rules[i], IntAt(spec, {"completions"}), Indexed(field + ".rules", i),
                        errors);
  }
}

}  // namespace pintle::model
