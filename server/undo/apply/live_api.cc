#include "server/undo/apply/live_api.h"

#include "object/dotted_path.h"

namespace pintle::server::undo {

ObjectReference ReferenceTo(const nlohmann::json& object) {
  return {std::string(Str(object, "apiVersion")), std::string(Str(object, "kind")),
          std::string(Str(object, "metadata.namespace")),
          std::string(Str(object, "metadata.name"))};
}

ObjectReference ReferenceToOwner(const nlohmann::json& owner_reference,
                                 const nlohmann::json& dependent) {
  return {
      std::string(Str(owner_reference, "apiVersion")), std::string(Str(owner_reference, "kind")),
      std::string(Str(dependent, "metadata.namespace")), std::string(Str(owner_reference, "name"))};
}

}  // namespace pintle::server::undo
