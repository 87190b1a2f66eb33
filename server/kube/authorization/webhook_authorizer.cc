#include "server/kube/authorization/webhook_authorizer.h"

#include <utility>

#include "base/crypto/digest.h"
#include "object/model/cel/program/program.h"
#include "object/model/document/json_write.h"
#include "object/model/document/path.h"
#include "object/model/document/selectors.h"
#include "object/model/kinds/other_version.h"

namespace pintle::server::kube {
namespace {

Decision DecisionOfReview(const Json& status) {
  const bool is_denied = At(status, {"denied"}) == true;
  return {.allowed = !is_denied && At(status, {"allowed"}) == true,
          .reason = StringAt(status, {"reason"}),
          .is_denied = is_denied};
}

void DropEmptyMembers(Json& object) {
  erase_if(object.get_ref<Json::object_t&>(),
           [](const auto& member) { return member.second.empty() || member.second == ""; });
}

// A namespace can have any number of service accounts.
std::string ShareNameOf(const User& user) {
  const std::optional<AccountName> account = AccountOf(user.name);
  return account && account->name_space != "kube-system" ? "n" + account->name_space
                                                         : "u" + user.name;
}

// Anybody can send a selector, and a spec is built several times.
bool IsTooLongToReview(const std::string& selector) {
  constexpr size_t kMaxBytes = size_t{8} << 10;
  constexpr int kMaxCommas = 100;
  return selector.size() > kMaxBytes || std::ranges::count(selector, ',') > kMaxCommas;
}

Json SelectorRequirement(const std::string& key, const char* op, Json values) {
  return {{"key", key}, {"operator", op}, {"values", std::move(values)}};
}

// What cannot be parsed or expressed is left out, which only makes the question broader.
Json FieldRequirements(const RequestSelectors& selectors) {
  Json all = selectors.field_requirements;
  if (IsTooLongToReview(selectors.fields)) return all;
  const auto terms = FieldSelector::ParseTerms(selectors.fields);
  if (!terms.ok()) return all;
  for (const FieldSelector::Term& term : *terms)
    all.push_back(
        SelectorRequirement(term.path, term.equal ? "In" : "NotIn", Json::array({term.value})));
  return all;
}

Json LabelRequirements(const RequestSelectors& selectors) {
  using enum LabelSelector::Operator;
  Json all = selectors.label_requirements;
  if (IsTooLongToReview(selectors.labels)) return all;
  const absl::StatusOr<LabelSelector> selector = LabelSelector::Parse(selectors.labels);
  if (!selector.ok()) return all;
  for (const LabelSelector::Requirement& each : selector->requirements()) {
    for (const auto& [op, name] :
         {std::pair(kIn, "In"), std::pair(kNotIn, "NotIn"), std::pair(kExists, "Exists"),
          std::pair(kDoesNotExist, "DoesNotExist")}) {
      if (each.op == op) all.push_back(SelectorRequirement(each.key, name, each.values));
    }
  }
  return all;
}

// In v1, with every field, so that expressions need no has().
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
  if (wanted.selectors == nullptr) return spec;
  if (Json fields = FieldRequirements(*wanted.selectors); !fields.empty())
    resource["fieldSelector"]["requirements"] = std::move(fields);
  if (Json labels = LabelRequirements(*wanted.selectors); !labels.empty())
    resource["labelSelector"]["requirements"] = std::move(labels);
  return spec;
}

}  // namespace

WebhookAuthorizer::WebhookAuthorizer(const AuthorizerOptions& options,
                                     std::function<absl::Time()> now)
    : options_(options),
      webhook_(std::make_shared<ReviewWebhook>(options.webhook, "authorization.k8s.io",
                                               "SubjectAccessReview", "allowed", std::move(now))) {}

Json WebhookAuthorizer::InWebhookVersion(Json spec) const {
  if (const auto resource = spec.find("resourceAttributes"); resource != spec.end()) {
    DropEmptyMembers(*resource);
    for (const char* name : {"fieldSelector", "labelSelector"}) {
      if (resource->contains(name)) ForEach((*resource)[name], "requirements", DropEmptyMembers);
    }
  }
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
  const std::optional<Json> status = webhook_->Cached(InWebhookVersion(spec));
  if (status) return DecisionOfReview(*status);
  Needs* const needs = Needs::Current();
  if (needs == nullptr || needs->review != nullptr) return {.is_open = true};
  std::shared_ptr<WebhookReview>& review = needs->reviews[{this, crypto::Sha256(Dump(spec))}];
  if (review == nullptr)
    review = std::make_shared<WebhookReview>(WebhookReview{shared_from_this(), wanted});
  if (!review->decision) needs->review = review;
  return review->decision.value_or(Decision{.is_open = true});
}

void WebhookAuthorizer::Ask(const std::shared_ptr<WebhookReview>& review, net::Executor& executor,
                            absl::AnyInvocable<void(Result<Done>)> done) {
  const Attributes& wanted = review->wanted;
  const User& client = wanted.asked_by != nullptr ? *wanted.asked_by : *wanted.user;
  webhook_->Ask(InWebhookVersion(AccessReviewSpecOf(wanted)), ShareNameOf(client), executor,
                [this, review, done = std::move(done)](const absl::StatusOr<Json>& status) mutable {
                  if (IsOverload(status.status())) return done(Overloaded());
                  review->decision = status.ok()
                                         ? DecisionOfReview(*status)
                                         : Decision{.reason = "the authorization webhook failed",
                                                    .is_denied = options_.denies_on_failure,
                                                    .has_failed = true};
                  done(Done{});
                });
}

}  // namespace pintle::server::kube
