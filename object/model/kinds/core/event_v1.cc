// events.k8s.io/v1: the events of the core group with other field names, and stricter rules.
#include <string>

#include "object/model/document/path.h"
#include "object/model/kinds/field_error.h"
#include "object/model/kinds/kinds.h"
#include "object/model/kinds/other_version.h"
#include "object/model/kinds/typed_equal.h"
#include "object/model/kinds/validation.h"
#include "object/names.h"

namespace pintle::model {
namespace {

struct EventMember {
  const char* core;
  const char* newer;
};
constexpr EventMember kEventMembers[] = {{"involvedObject", "regarding"},
                                         {"message", "note"},
                                         {"source", "deprecatedSource"},
                                         {"firstTimestamp", "deprecatedFirstTimestamp"},
                                         {"lastTimestamp", "deprecatedLastTimestamp"},
                                         {"count", "deprecatedCount"},
                                         {"reportingComponent", "reportingController"}};

void EventFromStored(Json& event) {
  for (const EventMember& member : kEventMembers) RenameMember(event, member.core, member.newer);
  // Only the core version prints these when they are empty.
  for (const char* name : {"reportingController", "reportingInstance"}) {
    if (StringAt(event, {name}).empty()) event.erase(name);
  }
}

void EventToStored(Json& event) {
  for (const EventMember& member : kEventMembers) RenameMember(event, member.newer, member.core);
}

void ValidateSeries(const Json& event, FieldErrors& errors) {
  const Json& series = At(event, {"series"});
  if (series.is_null()) return;
  if (IntAt(series, {"count"}) < 2) AddInvalid(errors, "series.count", "", "should be at least 2");
  if (!At(series, {"lastObservedTime"}).is_string()) {
    AddRequired(errors, "series.lastObservedTime");
  }
}

// Errors name the fields of the core group, as upstream's do.
void ValidateNewEvent(const Json& event, FieldErrors& errors) {
  const std::string name = StringAt(event, {"metadata", "name"});
  AddComplaints(errors, "metadata.name", name, CheckDns1123Subdomain(name));
  const Json& finalizers = At(event, {"metadata", "finalizers"});
  for (size_t i = 0; i < finalizers.size(); ++i)
    ValidateFinalizerOwner(StringAt(finalizers[i], {}), Indexed("metadata.finalizers", i), errors);
  ValidateSeries(event, errors);
  if (!At(event, {"eventTime"}).is_string()) AddRequired(errors, "eventTime");
  const std::string type = StringAt(event, {"type"});
  if (type != "Normal" && type != "Warning") {
    AddInvalid(errors, "type", "", "has invalid value: " + type);
  }
  for (const EventMember& member : kEventMembers) {
    const bool is_old = std::string_view(member.newer).starts_with("deprecated");
    if (is_old && !SemanticEqual(At(event, {member.newer}), Json())) {
      AddInvalid(errors, member.core, "", "needs to be unset");
    }
  }
}

// Only the series goes on.
void ValidateChangedEvent(const Json& event, const Json& old, FieldErrors& errors) {
  if (At(event, {"series"}) != At(old, {"series"})) ValidateSeries(event, errors);
  for (const EventMember& member : kEventMembers) {
    const bool is_reporter = std::string_view(member.newer) == "reportingController";
    ValidateImmutable(At(event, {member.newer}), At(old, {member.newer}),
                      is_reporter ? member.newer : member.core, errors);
  }
  for (const char* name :
       {"reason", "type", "eventTime", "action", "related", "reportingInstance"}) {
    ValidateImmutableField("events.v1.Event", name, event, old, "", errors);
  }
}

}  // namespace

Resource EventV1Row(const Resource& stored) {
  Resource row = OtherVersion(stored, "io.k8s.api.events.v1", EventFromStored, EventToStored);
  row.group = "events.k8s.io";
  row.validate = [core = row.validate](const Json& object, const Json* old, FieldErrors& errors) {
    FieldErrors found;
    core(object, old, found);
    for (FieldError error : found) {
      if (error.field == "reportingComponent") error.field = "reportingController";
      errors.Add(std::move(error));
    }
    if (old == nullptr) return ValidateNewEvent(object, errors);
    ValidateChangedEvent(object, *old, errors);
  };
  for (FieldLabel& label : row.field_labels) {
    label.reads = {label.path};
    if (label.path.starts_with("involvedObject.")) {
      label.path.replace(0, std::string_view("involvedObject").size(), "regarding");
    } else if (label.path == "reportingComponent") {
      label.path = "reportingController";
    }
  }
  std::erase_if(row.field_labels, [](const FieldLabel& label) { return label.path == "source"; });
  return row;
}

}  // namespace pintle::model
