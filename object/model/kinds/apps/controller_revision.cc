#include "absl/strings/ascii.h"
#include "object/model/document/path.h"
#include "object/model/kinds/field_error.h"
#include "object/model/kinds/kinds.h"
#include "object/model/kinds/row_parts.h"

namespace pintle::model {
namespace {

void ValidateControllerRevision(const Json& object, const Json* old, FieldErrors& errors) {
  if (const Json& data = At(object, {"data"}); !data.is_null() && !data.is_object())
    AddRequired(errors, "data", "data must be a valid JSON object");
  if (old != nullptr && At(object, {"data"}) != At(*old, {"data"})) {
    AddInvalid(errors, "data", At(object, {"data"}), "field is immutable");
  }
}

// "statefulset.apps/web", of the owner that controls it.
std::string Controller(const Json& object) {
  for (const Json& owner : At(object, {"metadata", "ownerReferences"})) {
    if (At(owner, {"controller"}) != true) continue;
    const std::string version = StringAt(owner, {"apiVersion"});
    const size_t slash = version.find('/');
    const std::string group = slash == std::string::npos ? "" : "." + version.substr(0, slash);
    return absl::AsciiStrToLower(StringAt(owner, {"kind"})) + group + "/" +
           StringAt(owner, {"name"});
  }
  return "<none>";
}

std::vector<Json> ControllerRevisionCells(const Json& object) {
  return {StringAt(object, {"metadata", "name"}), Controller(object), IntAt(object, {"revision"}),
          ObjectAge(object)};
}

}  // namespace

Resource ControllerRevisionRow() {
  Resource row =
      PlainRow("apps", "io.k8s.api.apps.v1", "ControllerRevision", "controllerrevisions");
  row.validate = ValidateControllerRevision;
  row.columns = {NameColumn(),
                 {"Controller", "string", "", "Controller that owns this revision.", 0},
                 {"Revision", "string", "", "Revision number.", 0},
                 AgeColumn()};
  row.row = ControllerRevisionCells;
  return row;
}

}  // namespace pintle::model
