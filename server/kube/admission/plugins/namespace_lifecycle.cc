// NamespaceLifecycle: nothing is created in a namespace that is absent or being deleted, and the
// system namespaces stay.
#include <string>
#include <utility>

#include "object/model/document/path.h"
#include "object/text.h"
#include "server/kube/admission/steps.h"
#include "server/kube/meta/object_meta.h"

namespace pintle::server::kube {
namespace {

// A text in which neither word stands needs no document to say so.
Result<bool> IsTerminating(const Resource& namespaces, const kv::KeyValueView& pair) {
  const std::string_view text = pair.value;
  if (text.starts_with('{') && !Contains(text, "Terminating") &&
      !Contains(text, "deletionTimestamp"))
    return false;
  KUBE_ASSIGN_OR_RETURN(Json object, DecodeStored(namespaces, pair));
  return StringAt(object, {"status", "phase"}) == "Terminating" || IsBeingDeleted(object);
}

StatusError NamespaceIsTerminating(const AdmissionRequest& request, const Json& object) {
  const std::string& name_space = request.context.info.name_space;
  StatusError error = RefusedByAdmission(request, object,
                                         StrCat("unable to create new content in namespace ",
                                                name_space, " because it is being terminated"));
  error.details["causes"] =
      Json::array({{{"reason", "NamespaceTerminating"},
                    {"message", StrCat("namespace ", name_space, " is being terminated")},
                    {"field", "metadata.namespace"}}});
  return error;
}

}  // namespace

Result<Done> CheckNamespaceLifecycle(AdmissionRequest& request) {
  static const Resource* const namespaces = FindResource("", "v1", "namespaces");
  const RequestInfo& info = request.context.info;
  if (info.resource == namespaces && request.operation == Operation::kDelete &&
      (info.name == "default" || info.name == "kube-system" || info.name == "kube-public"))
    return Forbidden(*namespaces, info.name, "this namespace may not be deleted");
  if (!info.resource->namespaced || !request.is_create()) return Done{};
  KUBE_RETURN_IF_ERROR(KnowNamespace(request));
  const StoredPair& pair = request.name_space;
  if (!pair) return NotFound(*namespaces, info.name_space);
  KUBE_ASSIGN_OR_RETURN(const bool terminating, IsTerminating(*namespaces, pair));
  if (terminating) return NamespaceIsTerminating(request, request.object);
  request.plan.txn.guards.push_back({std::string(pair.key), pair.mod_revision});
  return Done{};
}

}  // namespace pintle::server::kube
