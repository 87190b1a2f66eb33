#include "server/kube/handlers/hooked_body.h"

#include <utility>

#include "server/kube/admission/policy/policy_review.h"
#include "server/kube/handlers/hooked_write.h"
#include "server/kube/handlers/with_lease.h"
#include "server/kube/registry/plans.h"
#include "server/kube/request/media.h"

namespace pintle::server::kube {
namespace {

// In JSON, whatever it was sent in.
void ReplaceBody(net::HttpRequest& request, const Json& body) {
  net::Headers headers;
  for (const auto& [name, value] : request.headers.fields()) {
    if (name != "content-type") headers.Add(name, value);
  }
  headers.Add("content-type", std::string(kJsonType));
  request.headers = std::move(headers);
  request.body = Dump(body);
}

}  // namespace

void AskAboutBody(const CallPtr& call, absl::AnyInvocable<void()> next) {
  const PlanContext context = ContextOf(*call, kv::LeaseId());
  const Subresource& part = *call->info.subresource;
  const bool hooked = call->face.webhooks.MayWant(call->resource(), part.name);
  if (call->info.verb != Verb::kCreate || (!hooked && !PoliciesMayConcern(context))) return next();
  StrictProblems problems;
  Result<Json> body = ParseBody(
      call->request, call->face.schema.FindByKind(part.group, part.version, part.kind), &problems);
  if (!body.ok()) return call->reply.SendError(body.error());
  auto stage = std::make_shared<HookStage>();
  stage->write.resource = &call->resource();
  stage->write.subresource = part.name;
  stage->write.name_space = call->info.name_space;
  stage->write.name = call->info.name;
  stage->only_asks = true;
  WriteOptions options{.dry_run = context.dry_run, .hooks = stage};
  RunHookedWrite(
      call, std::move(options),
      [stage, context, body = *std::move(body)](const kv::ReadView& view) -> Result<WritePlan> {
        WritePlan plan;
        plan.object = body;
        if (stage->Pass(plan.object, nullptr)) return plan;
        KUBE_RETURN_IF_ERROR(CheckByPolicies(context, view, &plan.object, nullptr, plan.warnings));
        plan.txn.puts.push_back({});  // something to decide on; it is never written
        return plan;
      },
      [call, next = std::move(next)](const Result<WritePlan>& outcome) mutable {
        if (!outcome.ok()) return call->reply.SendError(outcome.error());
        std::vector<std::string>& warnings = call->reply.warnings;
        warnings.insert(warnings.end(), outcome->warnings.begin(), outcome->warnings.end());
        ReplaceBody(call->request, outcome->object);
        next();
      });
}

}  // namespace pintle::server::kube
