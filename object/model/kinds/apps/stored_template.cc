#include "object/model/kinds/apps/stored_template.h"

#include <utility>

#include "object/model/document/path.h"
#include "object/model/kinds/pod/pod_spec.h"
#include "object/model/kinds/rule_walker.h"

namespace pintle::model {
namespace {

Json DefaultedTemplate(const Json& pod_template) {
  Json spec = {{"template", pod_template}};
  SetFieldDefaults("io.k8s.api.core.v1.PodTemplateSpec", spec["template"]);
  SetPodTemplateDefaults(spec);
  return std::move(spec["template"]);
}

}  // namespace

void KeepStoredTemplate(Json& object, const Json& old) {
  const Json& sent = At(object, {"spec", "template"});
  const Json& stored = At(old, {"spec", "template"});
  if (sent != stored && stored.is_object() && sent == DefaultedTemplate(stored))
    object["spec"]["template"] = stored;
}

void DefaultTemplateOnCollision(Json& deployment, const Json& old) {
  if (IntAt(deployment, {"status", "collisionCount"}) <= IntAt(old, {"status", "collisionCount"}))
    return;
  MakeObject(deployment, "spec")["template"] = DefaultedTemplate(At(old, {"spec", "template"}));
}

}  // namespace pintle::model
