#include <algorithm>
#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_split.h"
#include "absl/time/time.h"
#include "object/model/document/path.h"
#include "object/model/kinds/apps/workload.h"
#include "object/model/kinds/batch/cron_schedule.h"
#include "object/model/kinds/batch/job_spec.h"
#include "object/model/kinds/field_error.h"
#include "object/model/kinds/kinds.h"
#include "object/model/kinds/pod/pod_warnings.h"
#include "object/model/kinds/row_parts.h"
#include "object/model/kinds/validation.h"
#include "object/text.h"

namespace pintle::model {
namespace {

void SetCronJobDefaults(Json& object) {
  Json& spec = MakeObject(object, "spec");
  Json& jobs = MakeObject(spec, "jobTemplate");
  SetDefault(MakeObject(jobs, "metadata"), "creationTimestamp", nullptr);
  SetJobSpecDefaults(MakeObject(jobs, "spec"));
  MakeObject(object, "status");
}

// As the names of files in the time zone database are.
bool LooksLikeTimeZone(const std::string& zone) {
  const std::vector<std::string> parts = absl::StrSplit(zone, '/');
  return std::all_of(parts.begin(), parts.end(), [](const std::string& part) {
    return !part.empty() && part.size() <= 14 && part != "." && part != ".." && part[0] != '-' &&
           std::all_of(part.begin(), part.end(), [](char c) {
             return absl::ascii_isalnum(c) || c == '.' || c == '-' || c == '_' || c == '+';
           });
  });
}

// A machine without a time zone database knows UTC alone: there, the name's shape must do.
bool IsUnknownTimeZone(const std::string& zone) {
  absl::TimeZone found;
  return !absl::LoadTimeZone(zone, &found) && absl::LoadTimeZone("Europe/London", &found);
}

void ValidateTimeZone(const Json& zone, FieldErrors& errors) {
  if (!zone.is_string()) return;
  const std::string& name = zone.get_ref<const std::string&>();
  if (name.empty()) {
    AddInvalid(errors, "spec.timeZone", zone, "timeZone must be nil or non-empty string");
  } else if (absl::EqualsIgnoreCase(name, "Local")) {
    AddInvalid(errors, "spec.timeZone", zone,
               "timeZone must be an explicit time zone as defined in "
               "https://www.iana.org/time-zones");
  } else if (!LooksLikeTimeZone(name) || IsUnknownTimeZone(name)) {
    AddInvalid(errors, "spec.timeZone", zone, "unknown time zone " + name);
  }
}

void ValidateSchedule(const Json& spec, const Json* old, FieldErrors& errors) {
  const std::string schedule = StringAt(spec, {"schedule"});
  if (schedule.empty()) return;
  const std::string wrong = CheckCronSchedule(schedule);
  if (!wrong.empty()) AddInvalid(errors, "spec.schedule", schedule, wrong);
  if (!Contains(schedule, "TZ")) return;
  if (old == nullptr || !Contains(StringAt(*old, {"spec", "schedule"}), "TZ")) {
    AddInvalid(errors, "spec.schedule", schedule,
               "cannot use TZ or CRON_TZ in schedule, use timeZone field instead");
  } else if (spec.contains("timeZone")) {
    AddInvalid(errors, "spec.schedule", schedule,
               "cannot use both timeZone field and TZ or CRON_TZ in schedule");
  }
}

void ValidateCronJob(const Json& object, const Json* old, FieldErrors& errors) {
  const Json& spec = At(object, {"spec"});
  ValidateSchedule(spec, old, errors);
  ValidateTimeZone(At(spec, {"timeZone"}), errors);
  const Json& job = At(spec, {"jobTemplate", "spec"});
  ValidateJobSpec(job, "spec.jobTemplate.spec", errors);
  const Json& selector = At(job, {"selector"});
  if (!selector.is_null()) {
    AddInvalid(errors, "spec.jobTemplate.spec.selector", selector,
               "`selector` will be auto-generated");
  }
  if (At(job, {"manualSelector"}) == true) {
    AddNotSupported(errors, "spec.jobTemplate.spec.manualSelector", true, {"nil", "false"});
  }
  // The jobs have the time behind the name, and names of 63 characters at most.
  const std::string name = StringAt(object, {"metadata", "name"});
  if (old == nullptr && name.size() > 52) {
    AddInvalid(errors, "metadata.name", name, "must be no more than 52 characters");
  }
}

std::vector<Json> CronJobCells(const Json& object) {
  const Json& spec = At(object, {"spec"});
  const Json& last = At(object, {"status", "lastScheduleTime"});
  std::vector<Json> cells = {StringAt(object, {"metadata", "name"}),
                             StringAt(spec, {"schedule"}),
                             OrNone(StringAt(spec, {"timeZone"})),
                             At(spec, {"suspend"}) == true ? "True" : "False",
                             At(object, {"status", "active"}).size(),
                             last.is_null() ? Json("<none>") : TimeSince(last),
                             ObjectAge(object)};
  AppendTemplateCells(At(spec, {"jobTemplate"}), /*with_selector=*/true, cells);
  return cells;
}

}  // namespace

Resource CronJobRow() {
  Resource row = PlainRow("batch", "io.k8s.api.batch.v1", "CronJob", "cronjobs");
  row.short_names = {"cj"};
  row.categories = {"all"};
  row.has_generation = true;
  row.unobeyed = "Pintle stores CronJobs, but its controllers do not run them";
  row.reconciler = Reconciler::kControllerManager;
  GiveStatus(row);
  row.set_defaults = SetCronJobDefaults;
  row.validate = ValidateCronJob;
  row.warn = [](const Json& object, const Json* old, Warnings& warnings) {
    WarnOfJob(object, old, At(object, {"spec", "jobTemplate", "spec"}), "spec.jobTemplate.spec",
              warnings);
    if (Contains(StringAt(object, {"spec", "schedule"}), "TZ"))
      AddWarning(
          warnings, "",
          "cannot use TZ or CRON_TZ in spec.spec.schedule, use timeZone instead, see "
          "https://kubernetes.io/docs/concepts/workloads/controllers/cron-jobs/ for more details");
  };
  row.columns = {NameColumn(),
                 TextColumn("Schedule", "Schedule in cron format."),
                 TextColumn("Timezone", "The time zone of the schedule."),
                 {"Suspend", "boolean", "", "Whether new Jobs are suspended.", 0},
                 {"Active", "integer", "", "Number of running Jobs.", 0},
                 TextColumn("Last Schedule", "Time since the last Job was scheduled."),
                 AgeColumn(),
                 ContainersColumn(),
                 ImagesColumn(),
                 SelectorColumn()};
  row.row = CronJobCells;
  return row;
}

}  // namespace pintle::model
