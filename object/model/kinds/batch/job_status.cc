// Rules for a change of a Job's status.
#include <algorithm>
#include <set>
#include <string>
#include <utility>

#include "object/model/document/path.h"
#include "object/model/kinds/batch/job_spec.h"
#include "object/model/kinds/field_error.h"

namespace pintle::model {
namespace {

// Each rule applies only if the update changes a field that it reads.
class JobStatusUpdate {
 public:
  JobStatusUpdate(const Json& job, const Json& old, FieldErrors& errors)
      : job_(job), old_(old), errors_(errors) {}

  void ValidateConditions() {
    if (!Changes({"conditions"})) return;
    for (const char* type : {"Failed", "Complete", "FailureTarget", "SuccessCriteriaMet"}) {
      if (HasCondition(old_, type) && !HasCondition(job_, type))
        Reject("conditions",
               std::string("cannot disable the terminal ") + type + "=True condition");
    }
    if (HasCondition(old_, "Complete") && !HasCondition(old_, "SuccessCriteriaMet") &&
        HasCondition(job_, "SuccessCriteriaMet"))
      Reject("conditions",
             "cannot set SuccessCriteriaMet=True for Job already has Complete=true conditions");
    for (const char* good : {"Complete", "SuccessCriteriaMet"}) {
      for (const char* bad : {"Failed", "FailureTarget"}) {
        if (HasCondition(job_, good) && HasCondition(job_, bad))
          Reject("conditions",
                 std::string("cannot set ") + good + "=True and " + bad + "=true conditions");
      }
    }
  }

  void ValidateEnd() {
    const auto is_finished = [](const Json& job) {
      return HasCondition(job, "Complete") || HasCondition(job, "Failed");
    };
    if (!is_finished(job_)) return;
    for (const auto& [end, interim] :
         {std::pair("Failed", "FailureTarget"), std::pair("Complete", "SuccessCriteriaMet")}) {
      if (HasCondition(job_, end) && !HasCondition(old_, end) && !HasCondition(job_, interim))
        Reject("conditions", std::string("cannot set ") + end + "=True condition without the " +
                                 interim + "=true condition");
    }
    const auto is_new = [&](std::string_view name) {
      return !is_finished(old_) || Changes({name});
    };
    for (const std::string name : {"active", "terminating"}) {
      if (is_new(name) && Count(name) > 0) Reject(name, name + ">0 is invalid for finished job");
    }
    const bool never_starts =
        At(job_, {"spec", "suspend"}) == true && At(job_, {"spec", "completions"}) == 0;
    if (is_new("startTime") && Now("startTime").is_null() && !never_starts)
      AddRequired(errors_, "status.startTime", "startTime is required for finished job");
    const Json& uncounted = Now("uncountedTerminatedPods");
    if (is_new("uncountedTerminatedPods") &&
        !(At(uncounted, {"failed"}).empty() && At(uncounted, {"succeeded"}).empty()))
      Reject("uncountedTerminatedPods", "must be empty for finished job");
  }

  void ValidateTimes() {
    if (!Changes({"conditions", "startTime", "completionTime"})) return;
    const Json& start = Now("startTime");
    const Json& end = Now("completionTime");
    if (const Json& before = At(old_, {"status", "startTime"});
        !before.is_null() && before != start && At(job_, {"spec", "suspend"}) != true && !Resumes())
      Reject("startTime", "field is immutable for unsuspended job once set");
    const bool complete = HasCondition(job_, "Complete");
    if (complete && end.is_null())
      AddRequired(errors_, "status.completionTime", "completionTime is required for Complete jobs");
    if (end.is_null()) return;
    if (!complete)
      Reject("completionTime",
             "cannot set completionTime when there is no Complete=True condition");
    if (!start.is_null() && end < start)
      Reject("completionTime", "must be equal to or after `startTime`");
    if (const Json& before = At(old_, {"status", "completionTime"});
        !before.is_null() && before != end)
      Reject("completionTime", "field is immutable");
  }

  void ValidateCounts() {
    if (Changes({"ready", "active"}) && !Now("ready").is_null() && Count("ready") > Count("active"))
      Reject("ready", "cannot set more ready pods than active");
    if (Count("failed") < IntAt(old_, {"status", "failed"}))
      Reject("failed", "cannot decrease the failed counter");
    // An indexed Job can be scaled down.
    const bool is_elastic =
        IsIndexed() && At(job_, {"spec", "completions"}) == At(job_, {"spec", "parallelism"});
    if (!is_elastic && Count("succeeded") < IntAt(old_, {"status", "succeeded"}))
      Reject("succeeded", "cannot decrease the succeeded counter");
    const Json& succeeded = At(Now("uncountedTerminatedPods"), {"succeeded"});
    const Json& failed = At(Now("uncountedTerminatedPods"), {"failed"});
    const std::set<Json> counted(succeeded.begin(), succeeded.end());
    for (size_t i = 0; i < failed.size(); ++i) {
      if (counted.contains(failed[i]))
        AddDuplicate(errors_, Indexed("status.uncountedTerminatedPods.failed", i), failed[i]);
    }
  }

  void ValidateIndexes() {
    if (Changes({"completedIndexes"}) && !Now("completedIndexes").is_null() && !IsIndexed())
      Reject("completedIndexes",
             "cannot set non-empty completedIndexes when non-indexed completion mode");
    if (Changes({"failedIndexes"}) && !Now("failedIndexes").is_null() &&
        At(job_, {"spec", "backoffLimitPerIndex"}).is_null())
      Reject("failedIndexes",
             "cannot set non-null failedIndexes when backoffLimitPerIndex is null");
    const Json& completions = At(job_, {"spec", "completions"});
    if (!completions.is_number() || !Changes({"completedIndexes", "failedIndexes"})) return;
    const auto parse = [&](const std::string& name) {
      // After a Job is scaled down, an unchanged list may have larger indexes.
      auto intervals = ParseIndexes(StringAt(job_, {"status", name}), completions.get<int64_t>());
      if (!intervals.ok() && Changes({name}))
        Reject(name, "error parsing " + name + ": " + std::string(intervals.status().message()));
      return std::move(intervals).value_or(IndexIntervals());
    };
    const IndexIntervals completed = parse("completedIndexes");
    for (const auto& [last, first] : parse("failedIndexes")) {
      if (const auto other = completed.lower_bound(first);
          other != completed.end() && other->second <= last)
        return Reject("failedIndexes", "failedIndexes and completedIndexes overlap at index: " +
                                           std::to_string(std::max(first, other->second)));
    }
  }

 private:
  const Json& Now(std::string_view name) const { return At(job_, {"status", name}); }
  int64_t Count(std::string_view name) const { return IntAt(job_, {"status", name}); }
  bool Resumes() const {
    for (const Json& each : Now("conditions")) {
      if (At(each, {"type"}) == "Suspended" && At(each, {"status"}) == "False")
        return HasCondition(old_, "Suspended");
    }
    return false;
  }
  bool IsIndexed() const { return At(job_, {"spec", "completionMode"}) == "Indexed"; }
  bool Changes(std::initializer_list<std::string_view> names) const {
    return std::ranges::any_of(names, [&](std::string_view name) {
      return Now(name) != At(old_, {"status", name});
    });
  }
  void Reject(const std::string& name, const std::string& detail) {
    if (name == "conditions") return AddInvalidText(errors_, "status.conditions", detail, {});
    AddInvalid(errors_, "status." + name, Now(name), detail);
  }

  const Json& job_;
  const Json& old_;
  FieldErrors& errors_;
};

}  // namespace

void ValidateJobStatusUpdate(const Json& job, const Json& old, FieldErrors& errors) {
  JobStatusUpdate update(job, old, errors);
  update.ValidateConditions();
  update.ValidateEnd();
  update.ValidateTimes();
  update.ValidateCounts();
  update.ValidateIndexes();
}

}  // namespace pintle::model
