#include "absl/strings/ascii.h"
#include "object/model/document/path.h"
#include "object/model/kinds/field_error.h"
#include "object/model/kinds/kinds.h"
#include "object/model/kinds/row_parts.h"
#include "object/model/kinds/validation.h"
#include "object/names.h"

namespace pintle::model {
namespace {

// Always printed, empty or not.
void SetEventDefaults(Json& object) {
  MakeObject(object, "involvedObject");
  MakeObject(object, "source");
  for (const char* name : {"firstTimestamp", "lastTimestamp", "eventTime"}) {
    SetDefault(object, name, nullptr);
  }
  SetDefault(object, "reportingComponent", "");
  SetDefault(object, "reportingInstance", "");
}

// The events of cluster-wide objects live in "default", as do those of the newer style in
// "kube-system".
void ValidateEventNamespace(const Json& object, bool newer, FieldErrors& errors) {
  const std::string own = StringAt(object, {"metadata", "namespace"});
  const std::string involved = StringAt(object, {"involvedObject", "namespace"});
  const bool fits = involved.empty()
                        ? own.empty() || own == "default" || (newer && own == "kube-system")
                        : newer || own == involved;
  if (!fits) {
    AddInvalid(errors, "involvedObject.namespace", involved, "does not match event.namespace");
  }
}

// Events with eventTime are of the newer style, which asks for more.
void ValidateNewer(const Json& object, FieldErrors& errors) {
  const std::string reporter = StringAt(object, {"reportingComponent"});
  if (reporter.empty()) AddRequired(errors, "reportingComponent");
  AddComplaints(errors, "reportingComponent", reporter, CheckQualifiedName(reporter));
  const std::string instance = StringAt(object, {"reportingInstance"});
  if (instance.empty()) AddRequired(errors, "reportingInstance");
  if (instance.size() > 128) {
    AddInvalid(errors, "reportingInstance", "", "can have at most 128 characters");
  }
  for (const char* name : {"action", "reason"}) {
    const std::string text = StringAt(object, {name});
    if (text.empty()) AddRequired(errors, name);
    if (text.size() > 128) AddInvalid(errors, name, "", "can have at most 128 characters");
  }
  if (StringAt(object, {"message"}).size() > 1024) {
    AddInvalid(errors, "message", "", "can have at most 1024 characters");
  }
}

void ValidateEvent(const Json& object, const Json*, FieldErrors& errors) {
  const bool newer = At(object, {"eventTime"}).is_string();
  ValidateEventNamespace(object, newer, errors);
  if (newer) ValidateNewer(object, errors);
}

const Json& FirstOf(const Json& object, const char* preferred, const char* other) {
  const Json& first = At(object, {preferred});
  return first.is_null() ? At(object, {other}) : first;
}

std::string Target(const Json& event) {
  const std::string kind = absl::AsciiStrToLower(StringAt(event, {"involvedObject", "kind"}));
  const std::string name = StringAt(event, {"involvedObject", "name"});
  return name.empty() ? kind : kind + "/" + name;
}

std::string Source(const Json& event) {
  std::string source = StringAt(event, {"source", "component"});
  std::string host = StringAt(event, {"source", "host"});
  if (source.empty()) {
    source = StringAt(event, {"reportingComponent"});
    host = StringAt(event, {"reportingInstance"});
  }
  return host.empty() ? source : source + ", " + host;
}

std::string SourceLabel(const Json& event) {
  const std::string component = StringAt(event, {"source", "component"});
  return component.empty() ? StringAt(event, {"reportingComponent"}) : component;
}

std::vector<Column> EventColumns() {
  return {{"Last Seen", "string", "", "Time since the last occurrence.", 0},
          {"Type", "string", "", "Normal or Warning.", 0},
          {"Reason", "string", "", "Short, machine-readable reason.", 0},
          {"Object", "string", "", "Object that the event is about.", 0},
          WideColumn("Subobject", "string", "Field path within the object."),
          WideColumn("Source", "string", "Component that reported the event."),
          {"Message", "string", "", "Human-readable description.", 0},
          WideColumn("First Seen", "string", "Time since the first occurrence."),
          WideColumn("Count", "string", "Number of occurrences."),
          {"Name", "string", "name", "Name of the event.", 1}};
}

std::vector<Json> EventCells(const Json& event) {
  Json last = TimeSince(FirstOf(event, "lastTimestamp", "eventTime"));
  int64_t count = IntAt(event, {"count"});
  const Json& series = At(event, {"series"});
  if (series.is_object()) {
    last = TimeSince(At(series, {"lastObservedTime"}));
    count = IntAt(series, {"count"});
  } else if (count == 0) {
    count = 1;
  }
  std::string message = StringAt(event, {"message"});
  absl::StripTrailingAsciiWhitespace(&message);
  return {last,
          StringAt(event, {"type"}),
          StringAt(event, {"reason"}),
          Target(event),
          StringAt(event, {"involvedObject", "fieldPath"}),
          Source(event),
          message,
          TimeSince(FirstOf(event, "firstTimestamp", "eventTime")),
          count,
          StringAt(event, {"metadata", "name"})};
}

std::vector<FieldLabel> FieldLabels() {
  std::vector<FieldLabel> labels;
  for (const char* name :
       {"kind", "namespace", "name", "uid", "apiVersion", "resourceVersion", "fieldPath"}) {
    labels.push_back({std::string("involvedObject.") + name, [name](const Json& event) {
                        return StringAt(event, {"involvedObject", name});
                      }});
  }
  for (const char* name : {"reason", "reportingComponent", "type"}) {
    labels.push_back({name, [name](const Json& event) { return StringAt(event, {name}); }});
  }
  labels.push_back({"source", SourceLabel, {"source", "reportingComponent"}});
  return labels;
}

}  // namespace

Resource EventRow() {
  Resource row = PlainRow("", "io.k8s.api.core.v1", "Event", "events");
  row.short_names = {"ev"};
  row.name_rule = NameRule::kPathSegment;
  row.create_on_update = true;
  row.expires = true;
  row.has_dependents = false;
  row.set_defaults = SetEventDefaults;
  row.validate = ValidateEvent;
  row.columns = EventColumns();
  row.row = EventCells;
  row.field_labels = FieldLabels();
  return row;
}

}  // namespace pintle::model
