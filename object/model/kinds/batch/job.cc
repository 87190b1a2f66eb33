#include <optional>
#include <string>

#include "object/durations.h"
#include "object/json_selectors.h"
#include "object/model/document/json_write.h"
#include "object/model/document/path.h"
#include "object/model/kinds/apps/workload.h"
#include "object/model/kinds/batch/job_spec.h"
#include "object/model/kinds/cells.h"
#include "object/model/kinds/field_error.h"
#include "object/model/kinds/kinds.h"
#include "object/model/kinds/pod/pod_spec.h"
#include "object/model/kinds/row_parts.h"
#include "object/model/kinds/typed_equal.h"
#include "object/model/kinds/validation.h"
#include "object/names.h"
#include "object/times.h"

namespace pintle::model {
namespace {

constexpr const char* kUidLabel = "batch.kubernetes.io/controller-uid";
// Each has an old name, too.
constexpr const char* kUidLabels[] = {"controller-uid", kUidLabel};
constexpr const char* kNameLabels[] = {"job-name", "batch.kubernetes.io/job-name"};

bool HasManualSelector(const Json& job) { return At(job, {"spec", "manualSelector"}) == true; }

// A job without labels has those of its pods.
void CopyPodLabels(Json& job) {
  const Json labels = At(job, {"spec", "template", "metadata", "labels"});
  if (!labels.empty() && At(job, {"metadata", "labels"}).empty()) {
    MakeObject(job, "metadata")["labels"] = labels;
  }
}

void SetJobDefaults(Json& object) {
  Json& spec = MakeObject(object, "spec");
  if (At(spec, {"parallelism"}).is_null()) SetDefault(spec, "completions", 1);
  SetDefault(spec, "parallelism", 1);
  const bool per_index = !At(spec, {"backoffLimitPerIndex"}).is_null();
  SetDefault(spec, "backoffLimit", per_index ? 2147483647 : 6);
  SetDefault(spec, "completionMode", "NonIndexed");
  SetDefault(spec, "suspend", false);
  const bool has_policy = !At(spec, {"podFailurePolicy"}).is_null();
  SetDefault(spec, "podReplacementPolicy", has_policy ? "Failed" : "TerminatingOrFailed");
  SetDefault(spec, "manualSelector", false);
  SetJobSpecDefaults(spec);
  MakeObject(object, "status");
  // A new one waits for the labels that it is about to get.
  if (!At(spec, {"selector"}).is_null()) CopyPodLabels(object);
}

// Labels that no other job's pods have, and a selector for them.
void PrepareJob(Json& object, absl::Time) {
  object["status"] = Json::object();
  Json& spec = object["spec"];
  if (!HasManualSelector(object)) {
    Json& labels = MakeObject(MakeObject(MakeObject(spec, "template"), "metadata"), "labels");
    const std::string uid = StringAt(object, {"metadata", "uid"});
    for (const char* label : kNameLabels) {
      SetDefault(labels, label, StringAt(object, {"metadata", "name"}));
    }
    for (const char* label : kUidLabels) SetDefault(labels, label, uid);
    SetDefault(MakeObject(MakeObject(spec, "selector"), "matchLabels"), kUidLabel, uid);
  }
  CopyPodLabels(object);
}

void ValidateGeneratedLabels(const Json& object, FieldErrors& errors) {
  const Json& labels = At(object, {"spec", "template", "metadata", "labels"});
  Json expected = Json::object();
  for (const char* label : kUidLabels) expected[label] = StringAt(object, {"metadata", "uid"});
  for (const char* label : kNameLabels) expected[label] = StringAt(object, {"metadata", "name"});
  for (const auto& [label, value] : expected.items()) {
    if (At(labels, {label}) == value) continue;
    AddInvalid(errors, Keyed("spec.template.metadata.labels", label), labels,
               "must be '" + value.get<std::string>() + "'");
  }
  const Json& selector = At(object, {"spec", "selector"});
  if (!SelectorMatches(selector, expected)) {
    AddInvalid(errors, "spec.selector", selector, "`selector` not auto-generated");
  }
}

void ValidateJobSelector(const Json& object, FieldErrors& errors) {
  const Json& selector = At(object, {"spec", "selector"});
  ValidateSelectsTemplate(selector, object, errors);
  if (selector.is_null()) return AddRequired(errors, "spec.selector");
  if (!HasManualSelector(object)) ValidateGeneratedLabels(object, errors);
}

void AllowContainerResources(const Json& wanted, Json& allowed) {
  for (const char* list : {"containers", "initContainers"}) {
    const Json& containers = At(wanted, {list});
    if (containers.size() != At(allowed, {list}).size()) continue;
    for (size_t i = 0; i < containers.size(); ++i)
      allowed[list][i]["resources"] = At(containers[i], {"resources"});
  }
}

// Where pods run and what they ask for may change while the Job is suspended and has none.
void ValidateJobTemplateUpdate(const Json& object, const Json& old, FieldErrors& errors) {
  const Json& wanted = At(object, {"spec", "template"});
  Json allowed = At(old, {"spec", "template"});
  const bool is_idle =
      At(old, {"spec", "suspend"}) == true && IntAt(old, {"status", "active"}) == 0 &&
      (At(old, {"status", "startTime"}).is_null() || HasCondition(old, "Suspended"));
  if (is_idle) {
    AllowContainerResources(At(wanted, {"spec"}), allowed["spec"]);
    allowed["metadata"] = At(wanted, {"metadata"});
    for (const char* name : {"nodeSelector", "tolerations", "schedulingGates"}) {
      allowed["spec"][name] = At(wanted, {"spec", name});
    }
    AllowNodeAffinity(At(wanted, {"spec"}), allowed["spec"]);
  }
  if (!TypedEqual("core.v1.PodTemplateSpec", wanted, allowed))
    AddInvalid(errors, is_idle ? "spec.template.spec" : "spec.template",
               is_idle ? At(wanted, {"spec"}) : wanted, "field is immutable");
}

void ValidateJobUpdate(const Json& object, const Json& old, FieldErrors& errors) {
  const Json& spec = At(object, {"spec"});
  const Json& completions = At(spec, {"completions"});
  if (StringAt(spec, {"completionMode"}) != "Indexed") {
    ValidateImmutableField("batch.v1.JobSpec", "completions", spec, At(old, {"spec"}), "spec.",
                           errors);
  } else if (completions != At(old, {"spec", "completions"}) &&
             completions != At(spec, {"parallelism"})) {
    AddInvalid(errors, "spec.completions", completions,
               "can only be modified in tandem with spec.parallelism");
  }
  ValidateJobTemplateUpdate(object, old, errors);
}

void ValidateJob(const Json& object, const Json* old, FieldErrors& errors) {
  const Json& spec = At(object, {"spec"});
  ValidateJobSelector(object, errors);
  ValidateJobSpec(spec, "spec", errors);
  const int64_t completions = IntAt(spec, {"completions"});
  const std::string name = StringAt(object, {"metadata", "name"});
  if (StringAt(spec, {"completionMode"}) == "Indexed" && completions > 0) {
    const std::string host = name + "-" + std::to_string(completions - 1);
    if (!CheckDns1123Label(host).empty()) {
      AddInvalid(errors, "metadata.name", name,
                 "will not able to create pod with invalid DNS label: " + host);
    }
  }
  if (old != nullptr) ValidateJobUpdate(object, *old, errors);
}

std::string JobState(const Json& object) {
  if (HasCondition(object, "Complete")) return "Complete";
  if (HasCondition(object, "Failed")) return "Failed";
  if (!At(object, {"metadata", "deletionTimestamp"}).is_null()) return "Terminating";
  for (const char* type : {"Suspended", "FailureTarget", "SuccessCriteriaMet"}) {
    if (HasCondition(object, type)) return type;
  }
  return "Running";
}

std::string JobCompletions(const Json& object) {
  const std::string done = std::to_string(IntAt(object, {"status", "succeeded"}));
  const Json& wanted = At(object, {"spec", "completions"});
  if (wanted.is_number()) return done + "/" + Dump(wanted);
  const int64_t parallelism = IntAt(object, {"spec", "parallelism"});
  return done + "/1" + (parallelism > 1 ? " of " + std::to_string(parallelism) : "");
}

Json JobDuration(const Json& object) {
  const std::optional<absl::Time> start = TimeOf(At(object, {"status", "startTime"}));
  if (!start) return "";
  const std::optional<absl::Time> end = TimeOf(At(object, {"status", "completionTime"}));
  return end ? Json(HumanDuration(*end - *start)) : AgeCell(*start);
}

std::vector<Json> JobCells(const Json& object) {
  std::vector<Json> cells = {StringAt(object, {"metadata", "name"}), JobState(object),
                             JobCompletions(object), JobDuration(object), ObjectAge(object)};
  AppendTemplateCells(object, /*with_selector=*/true, cells);
  return cells;
}

}  // namespace

Resource JobRow() {
  Resource row = PlainRow("batch", "io.k8s.api.batch.v1", "Job", "jobs");
  row.orphans_dependents = true;
  row.categories = {"all"};
  row.has_generation = true;
  row.unobeyed = "Pintle stores Jobs, but its controllers do not run them";
  row.reconciler = Reconciler::kControllerManager;
  GiveStatus(row);
  row.subresources.back().validate = ValidateJobStatusUpdate;
  row.set_defaults = SetJobDefaults;
  row.prepare_for_create = PrepareJob;
  row.validate = ValidateJob;
  row.warn = [](const Json& job, const Json* old, Warnings& warnings) {
    WarnOfJob(job, old, At(job, {"spec"}), "spec", warnings);
  };
  row.columns = {NameColumn(),
                 TextColumn("Status", "Status of the Job."),
                 TextColumn("Completions", "Succeeded pods out of desired completions."),
                 TextColumn("Duration", "Running time of the Job."),
                 AgeColumn(),
                 ContainersColumn(),
                 ImagesColumn(),
                 SelectorColumn()};
  row.row = JobCells;
  row.field_labels = {{"status.successful",
                       [](const Json& object) {
                         return std::to_string(IntAt(object, {"status", "succeeded"}));
                       },
                       {"status.succeeded"}}};
  return row;
}

}  // namespace pintle::model
