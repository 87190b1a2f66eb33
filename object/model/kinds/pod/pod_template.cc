#include <string>

#include "object/model/document/path.h"
#include "object/model/kinds/kinds.h"
#include "object/model/kinds/pod/pod_spec.h"
#include "object/model/kinds/pod/pod_warnings.h"
#include "object/model/kinds/row_parts.h"
#include "object/model/kinds/validation.h"

namespace pintle::model {

Resource PodTemplateRow() {
  Resource row = PlainRow("", "io.k8s.api.core.v1", "PodTemplate", "podtemplates");
  row.has_generation = true;
  row.answers_deleted = true;
  row.unobeyed = "Pintle stores PodTemplates, but does not create pods from them";
  row.set_defaults = SetPodTemplateDefaults;
  row.validate = [](const Json& object, const Json*, FieldErrors& errors) {
    ValidatePodTemplate(At(object, {"template"}), "template", errors);
  };
  row.warn = [](const Json& object, const Json* old, Warnings& warnings) {
    if (IsNewGeneration(object, old)) WarnOfPod(At(object, {"template"}), "template.", warnings);
  };
  row.columns = {NameColumn(), TextColumn("Containers", "Container names."),
                 TextColumn("Images", "Container images."),
                 TextColumn("Pod Labels", "Labels of the pods.")};
  row.row = [](const Json& object) -> std::vector<Json> {
    const Json& spec = At(object, {"template", "spec"});
    return {StringAt(object, {"metadata", "name"}), ContainerNames(spec), ContainerImages(spec),
            FormatLabels(At(object, {"template", "metadata", "labels"}))};
  };
  return row;
}

}  // namespace pintle::model
