#include "server/kube/handlers/request_body.h"

#include <utility>

#include "server/kube/request/object_body.h"

namespace pintle::server::kube {

namespace {

void AuditBody(const Call& call, BodyKind kind, const Json& body) {
  call.ticket->Add(NoteRequestObject(*call.audit, kind, body));
}

}  // namespace

Result<Json> DecodeRequestObject(Call& call) {
  Result<Json> object = DecodeBody(call.info, call.request, call.reply.warnings);
  if (!object.ok() || call.audit == nullptr) return object;
  NoteObjectMeta(*call.audit, *object);
  if (!WantsRequestObject(call.audit.get())) return object;
  const Resource& resource = call.resource();
  Json logged = *object;
  if (BodyTypeOf(call.info).kind == resource.kind &&
      CheckListedObjects(resource, logged, nullptr).ok())
    resource.set_defaults(logged);
  AuditBody(call, BodyKind::kObject, logged);
  return object;
}

void AuditPatch(const Call& call, const Json& patch) {
  if (WantsRequestObject(call.audit.get())) AuditBody(call, BodyKind::kPatch, patch);
}

void AuditDeleteOptions(const Call& call) {
  if (call.info.options.deletion.ignores_read_error)
    Annotate(call.audit.get(), "apiserver.k8s.io/unsafe-delete-ignore-read-error", "");
  if (call.request.body.empty() || !WantsRequestObject(call.audit.get())) return;
  Json options = call.info.options.sent;
  options["kind"] = "DeleteOptions";
  options["apiVersion"] = "meta.k8s.io/__internal";  // as upstream logs it
  AuditBody(call, BodyKind::kObject, options);
}

}  // namespace pintle::server::kube
