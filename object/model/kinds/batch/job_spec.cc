#include "object/model/kinds/batch/job_spec.h"

#include "object/model/document/path.h"
#include "object/model/kinds/field_error.h"
#include "object/model/kinds/pod/pod_spec.h"
#include "object/model/kinds/pod/pod_warnings.h"

namespace pintle::model {
namespace {

constexpr int64_t kMostIndexes = 100'000;  // running or failed at a time
constexpr int64_t kMostOfMany = 10'000;    // the same, when there are more completions than that

void ValidateAtMost(const Json& spec, const char* name, int64_t most, const std::string& why,
                    const std::string& field, FieldErrors& errors) {
  const Json& value = At(spec, {name});
  if (value.is_number() && value > most) {
    AddInvalid(errors, field + "." + name, value,
               "must be less than or equal to " + std::to_string(most) + why);
  }
}

void ValidateIndexedJob(const Json& spec, const std::string& field, FieldErrors& errors) {
  const Json& completions = At(spec, {"completions"});
  const Json& max_failed = At(spec, {"maxFailedIndexes"});
  if (completions.is_null()) {
    AddRequired(errors, field + ".completions", "when completion mode is Indexed");
  }
  ValidateAtMost(spec, "parallelism", kMostIndexes, " when completion mode is Indexed", field,
                 errors);
  if (completions.is_number() && max_failed.is_number() && max_failed > completions) {
    AddInvalid(errors, field + ".maxFailedIndexes", max_failed,
               "must be less than or equal to completions");
  }
  ValidateAtMost(spec, "maxFailedIndexes", kMostIndexes, "", field, errors);
  if (!completions.is_number() || completions <= kMostIndexes ||
      At(spec, {"backoffLimitPerIndex"}).is_null()) {
    return;
  }
  const std::string many = std::to_string(kMostIndexes);
  if (max_failed.is_null()) {
    AddRequired(errors, field + ".maxFailedIndexes",
                "must be specified when completions is above " + many);
  }
  const std::string why =
      " when completions are above " + many + " and used with backoff limit per index";
  ValidateAtMost(spec, "parallelism", kMostOfMany, why, field, errors);
  ValidateAtMost(spec, "maxFailedIndexes", kMostOfMany, why, field, errors);
}

void ValidateCompletion(const Json& spec, const std::string& field, FieldErrors& errors) {
  const bool indexed = StringAt(spec, {"completionMode"}) == "Indexed";
  if (indexed) {
    ValidateIndexedJob(spec, field, errors);
  } else {
    for (const char* name : {"backoffLimitPerIndex", "maxFailedIndexes"}) {
      const Json& value = At(spec, {name});
      if (value.is_null()) continue;
      AddInvalid(errors, field + "." + name, value, "requires indexed completion mode");
    }
  }
  if (!At(spec, {"podFailurePolicy"}).is_null()) {
    ValidatePodFailurePolicy(spec, field + ".podFailurePolicy", errors);
    if (At(spec, {"podReplacementPolicy"}) == "TerminatingOrFailed")
      AddNotSupported(errors, field + ".podReplacementPolicy", "TerminatingOrFailed", {"Failed"});
  }
  const Json& success = At(spec, {"successPolicy"});
  if (success.is_null()) return;
  if (indexed) {
    ValidateSuccessPolicy(spec, field + ".successPolicy", errors);
  } else {
    AddInvalid(errors, field + ".successPolicy", success, "requires indexed completion mode");
  }
}

void ValidateJobRestart(const Json& spec, const std::string& field, FieldErrors& errors) {
  const std::string at = field + ".template.spec.restartPolicy";
  const std::string restart = StringAt(spec, {"template", "spec", "restartPolicy"});
  if (restart.empty() || restart == "Always") {
    AddRequired(errors, at, "valid values: \"OnFailure\", \"Never\"");
  } else if (restart != "OnFailure" && restart != "Never") {
    AddNotSupported(errors, at, restart, {"OnFailure", "Never"});
  } else if (restart != "Never" && !At(spec, {"podFailurePolicy"}).is_null()) {
    AddInvalid(errors, at, restart,
               "only \"Never\" is supported when podFailurePolicy is specified");
  }
}

}  // namespace

void SetJobSpecDefaults(Json& spec) {
  SetPodTemplateDefaults(spec);
  const auto policy = spec.find("podFailurePolicy");
  if (policy == spec.end() || !policy->is_object()) return;
  ForEach(*policy, "rules", [](Json& rule) {
    ForEach(rule, "onPodConditions", [](Json& pattern) {
      if (StringAt(pattern, {"status"}).empty()) pattern["status"] = "True";
    });
  });
}

void ValidateJobSpec(const Json& spec, const std::string& field, FieldErrors& errors) {
  if (!At(spec, {"maxFailedIndexes"}).is_null() && At(spec, {"backoffLimitPerIndex"}).is_null()) {
    AddRequired(errors, field + ".backoffLimitPerIndex", "when maxFailedIndexes is specified");
  }
  ValidateCompletion(spec, field, errors);
  ValidatePodTemplate(At(spec, {"template"}), field + ".template", errors);
  ValidateJobRestart(spec, field, errors);
}

void WarnOfJob(const Json& object, const Json* old, const Json& spec, const std::string& field,
               Warnings& warnings) {
  if (!IsNewGeneration(object, old)) return;
  if (old == nullptr) WarnOfHostName(object, warnings);
  if (At(spec, {"completionMode"}) == "Indexed" && IntAt(spec, {"completions"}) > kMostIndexes &&
      IntAt(spec, {"parallelism"}) > kMostOfMany)
    AddWarning(warnings, field,
               "In Indexed Jobs with a number of completions higher than 10^5 and a parallelism "
               "higher than 10^4, Kubernetes might not be able to track completedIndexes when a "
               "big number of indexes fail");
  WarnOfPod(At(spec, {"template"}), field + ".template.", warnings);
}

}  // namespace pintle::model
