#include "server/kube/handlers/request_body.h"

#include <utility>

#include "server/kube/request/object_body.h"

namespace pintle::server::kube {

Result<Json> DecodeRequestObject(Call& call) {
  Result<Json> object = DecodeBody(call.info, call.request, call.reply.warnings);
  if (!object.ok() || !WantsRequestObject(call.audit.get())) return object;
  const Resource& resource = call.resource();
  Json logged = *object;
  if (BodyTypeOf(call.info).kind == resource.kind &&
      CheckListedObjects(resource, logged, nullptr).ok())
    resource.set_defaults(logged);
  AuditRequestObject(call, logged);
  return object;
}

void AuditRequestObject(const Call& call, const Json& object) {
  if (WantsRequestObject(call.audit.get()))
    call.ticket->Add(NoteRequestObject(*call.audit, object));
}

}  // namespace pintle::server::kube
