// Who may do what, asked by POST: the same answer as the request itself would get.

#include <algorithm>
#include <utility>

#include "object/model/document/path.h"
#include "server/kube/authentication/claims.h"
#include "server/kube/authorization/node_authorizer.h"
#include "server/kube/authorization/policy_rule.h"
#include "server/kube/handlers/access.h"
#include "server/kube/handlers/reviews.h"
#include "server/kube/request/object_body.h"

namespace pintle::server::kube {
namespace {

// Of SubjectAccessReview and LocalSubjectAccessReview.
UserPtr SubjectOf(const Json& spec) {
  User user;
  user.name = StringAt(spec, {"user"});
  user.uid = StringAt(spec, {"uid"});
  user.groups = StringsOf(At(spec, {"groups"}));
  for (const auto& [key, values] : At(spec, {"extra"}).items()) user.extra[key] = StringsOf(values);
  return std::make_shared<const User>(std::move(user));
}

std::shared_ptr<const RequestSelectors> SelectorsOfReview(const Json& resource) {
  const Json& fields = At(resource, {"fieldSelector"});
  const Json& labels = At(resource, {"labelSelector"});
  if (fields.is_null() && labels.is_null()) return nullptr;
  return std::make_shared<const RequestSelectors>(
      RequestSelectors{StringAt(fields, {"rawSelector"}), StringAt(labels, {"rawSelector"}),
                       At(fields, {"requirements"}), At(labels, {"requirements"})});
}

Attributes WantedBy(UserPtr user, const Json& spec) {
  const Json& resource = At(spec, {"resourceAttributes"});
  if (resource.is_null()) {
    const Json& path = At(spec, {"nonResourceAttributes"});
    return AttributesOfPath(std::move(user), StringAt(path, {"verb"}), StringAt(path, {"path"}));
  }
  return {.user = std::move(user),
          .verb = StringAt(resource, {"verb"}),
          .group = StringAt(resource, {"group"}),
          .version = StringAt(resource, {"version"}),
          .resource = StringAt(resource, {"resource"}),
          .subresource = StringAt(resource, {"subresource"}),
          .name_space = StringAt(resource, {"namespace"}),
          .name = StringAt(resource, {"name"}),
          .selectors = SelectorsOfReview(resource)};
}

void AnswerAccess(const CallPtr& call, Json review) {
  if (const Result<Done> placed = CheckPlace(call->info, review); !placed.ok())
    return call->reply.SendError(placed.error());
  FieldErrors errors;
  call->resource().validate(review, nullptr, errors);
  if (!errors.empty()) return call->reply.SendError(Invalid(call->resource(), "", errors));
  const Json& spec = At(review, {"spec"});
  const bool self = call->resource().kind == "SelfSubjectAccessReview";
  Attributes wanted = WantedBy(self ? call->info.user : SubjectOf(spec), spec);
  wanted.asked_by = call->info.user;
  AwaitDecision(call, Wait::kOutside, std::move(wanted),
                [call, review = std::move(review)](Result<Decision> decision) mutable {
                  if (!decision.ok()) return call->reply.SendError(decision.error());
                  review["status"] = {{"allowed", decision->allowed}};
                  if (decision->is_denied) review["status"]["denied"] = true;
                  if (decision->has_failed) review["status"]["evaluationError"] = decision->reason;
                  if (!decision->reason.empty()) review["status"]["reason"] = decision->reason;
                  call->reply.Send(201, review);
                });
}

void SendRules(const CallPtr& call, Json review, const HeldRules& held) {
  const Authorizer* authorizer = call->face.authorizer.get();
  constexpr size_t kCopies = 5;  // the rules, their document and its text
  if (const Result<Done> charged = call->ticket->Hold(kCopies * held.bytes); !charged.ok())
    return call->reply.SendError(charged.error());
  Json resources = Json::array();
  Json paths = Json::array();
  for (const PolicyRule& rule : held.rules)
    (rule.paths.empty() ? resources : paths).push_back(ToJson(rule));
  review["status"] = {
      {"resourceRules", std::move(resources)},
      {"nonResourceRules", std::move(paths)},
      {"incomplete", !held.is_complete || (authorizer != nullptr && authorizer->has_webhooks())}};
  if (!held.is_complete) review["status"]["evaluationError"] = "there are too many rules to list";
  if (NodeOf(*call->info.user) && call->face.authorizes_nodes()) {
    review["status"]["incomplete"] = true;
    review["status"]["evaluationError"] = "node authorizer does not support user rule resolution";
  }
  call->reply.Send(201, review);
}

void AnswerRules(const CallPtr& call, Json review) {
  const std::string name_space = StringAt(review, {"spec", "namespace"});
  if (name_space.empty()) return call->reply.SendError(BadRequest("no namespace on request"));
  const auto find = [call, name_space]() -> Result<HeldRules> {
    if (call->face.authorizer != nullptr)
      return call->face.authorizer->RulesFor(*call->info.user, name_space);
    return HeldRules{RulesForEverything()};
  };
  Settle(call, Wait::kOutside, find, [call, review = std::move(review)](const auto& held) {
    held.ok() ? SendRules(call, review, *held) : call->reply.SendError(held.error());
  });
}

}  // namespace

void AnswerAccessReview(CallPtr call, Json review) {
  if (call->resource().kind == "SelfSubjectRulesReview")
    return AnswerRules(call, std::move(review));
  AnswerAccess(call, std::move(review));
}

}  // namespace pintle::server::kube
