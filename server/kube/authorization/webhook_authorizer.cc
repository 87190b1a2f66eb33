#include "server/kube/authorization/webhook_authorizer.h"

#include <utility>

#include "object/path.h"
#include "server/kube/cel/program/program.h"
#include "server/kube/resources/other_version.h"

namespace pintle::server::kube {
namespace {

Decision DecisionOfReview(const Json& status) {
  const bool is_denied = At(status, {"denied"}) == true;
  return {.allowed = !is_denied && At(status, {"allowed"}) == true,
          .reason = StringAt(status, {"reason"}),
          .is_denied = is_denied};
}

void DropEmptyMembers(Json& object) {
  std::erase_if(object.get_ref<Json::object_t&>(),
                [](const auto& member) { return member.second.empty() || member.second == ""; });
}

}  // namespace

Json AccessReviewSpecOf(const Attributes& wanted) {
  const User& user = *wanted.user;
  Json spec = {
      {"user", user.name}, {"uid", user.uid}, {"groups", user.groups}, {"extra", user.extra}};
  if (wanted.is_path()) {
    spec["nonResourceAttributes"] = {{"path", wanted.path}, {"verb", wanted.verb}};
    return spec;
  }
  Json& resource = spec["resourceAttributes"] = {{"namespace", wanted.name_space},
                                                 {"verb", wanted.verb},
                                                 {"group", wanted.group},
                                                 {"version", wanted.version},
                                                 {"resource", wanted.resource},
                                                 {"subresource", wanted.subresource},
                                                 {"name", wanted.name}};
  if (!wanted.node.empty())
    resource["fieldSelector"]["requirements"] = Json::array(
        {{{"key", "spec.nodeName"}, {"operator", "In"}, {"values", Json::array({wanted.node})}}});
  return spec;
}

WebhookAuthorizer::WebhookAuthorizer(const AuthorizerOptions& options,
                                     std::function<absl::Time()> now)
    : options_(options),
      webhook_(options.webhook, "authorization.k8s.io", "SubjectAccessReview", "allowed",
               std::move(now)) {}

Json WebhookAuthorizer::InWebhookVersion(Json spec) const {
  if (spec.contains("resourceAttributes")) DropEmptyMembers(spec["resourceAttributes"]);
  DropEmptyMembers(spec);
  if (options_.webhook.version == "v1beta1") RenameMember(spec, "groups", "group");
  return spec;
}

Decision WebhookAuthorizer::Authorize(const Attributes& wanted) {
  const Json spec = AccessReviewSpecOf(wanted);
  cel::Budget budget(cel::kMatchConditionCostLimit);
  const cel::Value variables[] = {cel::Value::OfJson(spec, nullptr)};
  bool failed = false;
  for (const cel::ProgramPtr& condition : options_.match_conditions) {
    const cel::Value holds = condition->Evaluate(variables, budget);
    if (holds.is(cel::Kind::kBool) && !holds.is_true()) return {};
    failed = failed || !holds.is_true();
  }
  if (failed) return {.is_denied = options_.denies_on_failure};
  const std::optional<Json> status = webhook_.Cached(InWebhookVersion(spec));
  return status ? DecisionOfReview(*status) : Decision{.is_open = true};
}

void WebhookAuthorizer::Ask(const Attributes& wanted, net::Executor& executor,
                            Authorizer::Decided done) {
  webhook_.Ask(InWebhookVersion(AccessReviewSpecOf(wanted)), executor,
               [this, done = std::move(done)](const absl::StatusOr<Json>& status) mutable {
                 if (status.ok()) return done(DecisionOfReview(*status));
                 if (IsOverload(status.status())) return done({.is_overloaded = true});
                 done({.reason = "the authorization webhook failed",
                       .is_denied = options_.denies_on_failure,
                       .has_failed = true});
               });
}

}  // namespace pintle::server::kube
