// pods/binding and bindings: a scheduler's word on where a pod runs. Once only: whoever comes
// second is refused.
#include <utility>

#include "object/model/document/path.h"
#include "object/model/kinds/field_error.h"
#include "object/model/kinds/validation.h"
#include "object/text.h"
#include "object/times.h"
#include "server/kube/meta/object_meta.h"
#include "server/kube/subresources/posted_operation.h"
#include "server/kube/subresources/subresources.h"

namespace pintle::server::kube {
namespace {

Result<Done> CheckBinding(const RequestInfo& info, const Json& binding) {
  if (info.name.empty() && Name(binding).empty()) return BadRequest("Name parameter required.");
  if (!info.name.empty() && !Name(binding).empty() && Name(binding) != info.name)
    return BadRequest("name in URL does not match name in Binding object");
  FieldErrors errors;
  const std::string kind = StringAt(binding, {"target", "kind"});
  if (!kind.empty() && kind != "Node")
    AddNotSupported(errors, "target.kind", kind, {"Node", "<empty>"});
  const std::string node = StringAt(binding, {"target", "name"});
  if (node.empty()) AddRequired(errors, "target.name");
  if (!node.empty()) AddComplaints(errors, "target.name", node, CheckDns1123Subdomain(node));
  // They become the pod's.
  ValidateLabels(At(binding, {"metadata", "labels"}), "metadata.labels", errors);
  if (!errors.empty()) return InvalidKind("", "Binding", info.name, errors);
  return Done{};
}

StatusError BindingConflict(const Resource& pods, std::string_view name, std::string_view why) {
  StatusError error = Conflict(pods, name, why);
  error.message = StrCat("Operation cannot be fulfilled on pods/binding ", Quoted(name), ": ", why);
  error.details["kind"] = "pods/binding";
  return error;
}

void SetScheduled(Json& pod, absl::Time now) {
  Json& status = pod["status"];
  if (!status.is_object()) status = Json::object();
  Json& conditions = status["conditions"];
  if (!conditions.is_array()) conditions = Json::array();
  Json condition = {
      {"type", "PodScheduled"}, {"status", "True"}, {"lastTransitionTime", Rfc3339Seconds(now)}};
  for (Json& each : conditions) {
    if (StringAt(each, {"type"}) != "PodScheduled") continue;
    if (StringAt(each, {"status"}) != "True") each = std::move(condition);
    return;
  }
  conditions.push_back(std::move(condition));
}

Result<Done> PlanBinding(WriteAttempt& attempt) {
  const PlanContext& context = attempt.context;
  const Resource& pods = *FindResource("", "v1", "pods");
  const Json& binding = attempt.object;
  const ObjectKey key{context.info.name_space, attempt.name()};
  const std::string& name = key.name;
  if (context.info.subresource == nullptr) {  // the URL did not name the pod
    KUBE_ASSIGN_OR_RETURN(attempt.stored, ReadObject(attempt.view, pods, key));
  }
  if (!attempt.stored) return NotFound(pods, name);
  Json& pod = attempt.plan.object = attempt.stored->object;
  const std::string uid = Uid(binding);
  if (!uid.empty() && uid != Uid(pod))
    return BindingConflict(pods, name,
                           StrCat("Precondition failed: UID in precondition: ", uid,
                                  ", UID in object meta: ", Uid(pod)));
  const std::string version = StringAt(binding, {"metadata", "resourceVersion"});
  if (!version.empty() && version != StrCat(attempt.stored->mod_revision))
    return BindingConflict(
        pods, name,
        StrCat("Precondition failed: ResourceVersion in precondition: ", version,
               ", ResourceVersion in object meta: ", attempt.stored->mod_revision));
  if (IsBeingDeleted(pod))
    return BindingConflict(pods, name,
                           StrCat("pod ", name, " is being deleted, cannot be assigned to a host"));
  const std::string node = StringAt(pod, {"spec", "nodeName"});
  if (!node.empty())
    return BindingConflict(pods, name,
                           StrCat("pod ", name, " is already assigned to node ", Quoted(node)));
  if (!At(pod, {"spec", "schedulingGates"}).empty())
    return BindingConflict(pods, name,
                           StrCat("pod ", name, " has non-empty .spec.schedulingGates"));
  for (const char* map : {"annotations", "labels"}) {
    for (const auto& [entry, value] : At(binding, {"metadata", map}).items())
      pod["metadata"][map][entry] = value;
  }
  // As in an update, which may not make it a mirror pod or change an AppArmor profile.
  if (!At(binding, {"metadata", "annotations"}).empty()) {
    FieldErrors errors;
    ValidateAnnotations(At(pod, {"metadata", "annotations"}), "metadata.annotations", errors);
    pods.validate(pod, &attempt.stored->object, errors);
    if (!errors.empty()) return InvalidKind("", "Binding", name, errors);
  }
  pod["spec"]["nodeName"] = StringAt(binding, {"target", "name"});
  SetScheduled(pod, context.now);
  pod["status"].erase("nominatedNodeName");
  KUBE_RETURN_IF_ERROR(AddRewrite(pods, *attempt.stored, pod, attempt.plan.txn));
  attempt.effect = WriteAttempt::Effect::kPlanned;
  return Done{};
}

class BindingOperation final : public PostedOperation {
 public:
  using PostedOperation::PostedOperation;

  Result<Done> Validate(WriteAttempt& attempt) override {
    return CheckBinding(attempt.context.info, attempt.object);
  }
  Result<Done> Plan(WriteAttempt& attempt) override { return PlanBinding(attempt); }
};

}  // namespace

Result<OperationPtr> MakeBinding(Call& call) { return MakePosted<BindingOperation>(call); }

}  // namespace pintle::server::kube
