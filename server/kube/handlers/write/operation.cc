#include "server/kube/handlers/write/operation.h"

#include <string>
#include <utility>
#include <vector>

namespace pintle::server::kube {

// The object is the last thing that a plan puts.
bool WriteOperation::RespondsWithStoredValue(const Call& call, const WritePlan& plan) {
  return !plan.txn.puts.empty() && plan.txn.deletes.empty() &&
         call.resource().converter == nullptr && call.form.transform == Transform::kNone;
}

void WriteOperation::Respond(const CallPtr& call, WritePlan plan) {
  const Resource& resource = call->resource();
  const bool tells = plan.http_status == 201;
  const bool obeys =
      resource.group == "rbac.authorization.k8s.io" && call->face.authorizer != nullptr;
  if (tells && !obeys && !resource.unobeyed.empty() && call->info.verb != Verb::kDelete) {
    std::string warning = UnreconciledWarning(resource, call->face.upstream_controllers,
                                              call->face.store.view(), call->now());
    if (!warning.empty()) call->reply.warnings.push_back(std::move(warning));
  }
  if (plan.object.value("kind", "") == "Status" && plan.object.value("apiVersion", "") == "v1")
    return call->reply.Send(plan.http_status, plan.object);
  if (plan.revision == 0 || !RespondsWithStoredValue(*call, plan))
    return SendObject(*call, plan.http_status, std::move(plan.object));
  std::string text;
  const auto& put = plan.txn.puts.back();
  const Result<Done> made = AppendObject(
      resource, {.key = put.key, .value = put.value, .mod_revision = plan.revision}, text);
  if (!made.ok()) return call->reply.SendError(made.error());
  call->reply.SendText(plan.http_status, std::move(text));
}

}  // namespace pintle::server::kube
