#include "server/kube/handlers/write/operation.h"

#include <set>
#include <string>
#include <utility>
#include <vector>

#include "object/model/document/path.h"
#include "object/text.h"
#include "server/kube/response/object_items.h"

namespace pintle::server::kube {
namespace {

// Takes plan.object. The stored version may lose fields or add defaults, and a dry run or a table
// must show that too.
Result<Json> AsReadBack(const Resource& resource, WritePlan& plan) {
  if (resource.to_stored == nullptr || plan.txn.puts.empty() || !plan.txn.deletes.empty())
    return std::move(plan.object);
  const auto& put = plan.txn.puts.back();
  KUBE_ASSIGN_OR_RETURN(Json object, DecodeStored(resource, {.key = put.key, .value = put.value}));
  Json& metadata = object["metadata"];
  metadata["resourceVersion"] = At(plan.object, {"metadata", "resourceVersion"});
  if (metadata["resourceVersion"].is_null()) metadata.erase("resourceVersion");
  return object;
}

}  // namespace

// The object is the last thing that a plan puts.
bool WriteOperation::RespondsWithStoredValue(const Call& call, const WritePlan& plan) {
  return !plan.txn.puts.empty() && plan.txn.deletes.empty() &&
         call.resource().converter == nullptr && call.form.transform == Transform::kNone;
}

void WriteOperation::Respond(const CallPtr& call, WritePlan plan) {
  const Resource& resource = call->resource();
  const bool tells = plan.http_status == 201 && call->face.options.warns_of_missing_controllers;
  const bool obeys =
      resource.group == "rbac.authorization.k8s.io" && call->face.authorizer != nullptr;
  if (tells && !obeys && !resource.unobeyed.empty() && call->info.verb != Verb::kDelete) {
    std::string warning = UnreconciledWarning(resource, call->face.upstream_controllers,
                                              call->face.store.view(), call->now());
    if (!warning.empty()) call->reply.warnings.push_back(std::move(warning));
  }
  if (plan.object.value("kind", "") == "Status" && plan.object.value("apiVersion", "") == "v1")
    return call->reply.Send(plan.http_status, plan.object);
  if (plan.revision == 0 || !RespondsWithStoredValue(*call, plan)) {
    Result<Json> object = AsReadBack(resource, plan);
    if (!object.ok()) return call->reply.SendError(object.error());
    return SendObject(*call, plan.http_status, *std::move(object));
  }
  const auto& put = plan.txn.puts.back();
  kv::KeyValueView pair{.key = put.key, .value = put.value, .mod_revision = plan.revision};
  pair.create_revision = plan.revision;  // as good as new: it needs no pruning (HasKnownOneSchema)
  int64_t previous = 0;
  for (const auto& guard : plan.txn.guards) {
    if (guard.key == put.key) previous = guard.mod_revision;
  }
  ObjectItems items(call->face.store, resource, call->form, call->now());
  const Result<ObjectItems::Item> item = items.OfWritten(pair, previous);
  if (!item.ok()) return call->reply.SendError(item.error());
  call->reply.SendEncoded(plan.http_status, items.Alone(*item));
}

void WriteOperation::DropRepeatedOwnerReferences(WriteAttempt& attempt, bool after_admission) {
  if (At(attempt.object, {"metadata", "ownerReferences"}).size() < 2) return;
  std::set<std::string> seen;
  std::vector<std::string> uids;
  std::erase_if(attempt.object["metadata"]["ownerReferences"].get_ref<Json::array_t&>(),
                [&](const Json& reference) {
                  if (seen.insert(Dump(reference)).second) return false;
                  uids.push_back(StringAt(reference, {"uid"}));
                  return true;
                });
  if (uids.empty()) return;
  attempt.warnings.push_back(
      StrCat(".metadata.ownerReferences contains duplicate entries",
             after_admission ? " after mutating admission happens" : "",
             "; API server dedups owner references in 1.20+, and may reject such requests as early "
             "as 1.24; please fix your requests; duplicate UID(s) observed: ",
             Join(uids, ", ")));
}

}  // namespace pintle::server::kube
