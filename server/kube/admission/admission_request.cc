#include "server/kube/admission/admission_request.h"

#include <utility>

#include "server/kube/meta/object_meta.h"

namespace pintle::server::kube {

std::string_view OperationName(Operation operation) {
  switch (operation) {
    case Operation::kCreate:
      return "CREATE";
    case Operation::kUpdate:
      return "UPDATE";
    case Operation::kDelete:
      return "DELETE";
    case Operation::kConnect:
      return "CONNECT";
  }
  return "";
}

bool Reinvocation::BeginSecondPass() { return changes_ > 0 && !std::exchange(second_pass_, true); }

bool Reinvocation::ShouldInvoke(const void* mutator, size_t param) const {
  if (!second_pass_) return true;
  const auto seen = seen_.find({mutator, param});
  return seen != seen_.end() && seen->second != changes_;
}

std::string AdmissionRequest::name() const {
  return context.info.name.empty() ? Name(object) : context.info.name;
}

Result<Done> KnowNamespace(AdmissionRequest& request) {
  static const Resource* const namespaces = FindResource("", "v1", "namespaces");
  if (request.name_space) return Done{};
  KUBE_ASSIGN_OR_RETURN(
      request.name_space,
      ReadPair(request.view, StorageKey(*namespaces, {"", request.context.info.name_space})));
  return Done{};
}

Result<Done> DecodeNamespace(AdmissionRequest& request) {
  static const Resource* const namespaces = FindResource("", "v1", "namespaces");
  if (!request.context.info.resource->namespaced || !request.namespace_object.is_null())
    return Done{};
  KUBE_RETURN_IF_ERROR(KnowNamespace(request));
  if (!request.name_space) return Done{};
  KUBE_ASSIGN_OR_RETURN(request.namespace_object, DecodeStored(*namespaces, request.name_space));
  return Done{};
}

}  // namespace pintle::server::kube
