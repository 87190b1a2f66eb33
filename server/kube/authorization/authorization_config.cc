#include "server/kube/authorization/authorization_config.h"

#include <set>
#include <utility>

#include "base/status_macros.h"
#include "object/model/cel/program/program.h"
#include "object/model/document/path.h"
#include "object/names.h"
#include "object/text.h"
#include "server/kube/request/config_object.h"
#include "server/kube/webhook/kubeconfig.h"

namespace pintle::server::kube {
namespace {

constexpr ConfigType kAuthorizationConfig = {
    "AuthorizationConfiguration",
    "apiserver.config.k8s.io/v1 apiserver.config.k8s.io/v1beta1 apiserver.config.k8s.io/v1alpha1",
    R"(
type AuthorizationConfiguration
  authorizers []Authorizer
type Authorizer
  name string
  type string
  webhook Webhook
type Webhook
  authorizedTTL string
  cacheAuthorizedRequests bool
  cacheUnauthorizedRequests bool
  connectionInfo ConnectionInfo
  failurePolicy string
  matchConditionSubjectAccessReviewVersion string
  matchConditions []MatchCondition
  subjectAccessReviewVersion string
  timeout string
  unauthorizedTTL string
type ConnectionInfo
  kubeConfigFile string
  type string
type MatchCondition
  expression string
)"};

cel::TypePtr AccessReviewSpecType() {
  const cel::TypePtr& text = cel::TypeOf(cel::Kind::kString);
  const cel::TypePtr& selector = cel::TypeOf(cel::Kind::kDyn);
  return cel::ObjectOf("kubernetes.SubjectAccessReviewSpec",
                       {{"user", text},
                        {"uid", text},
                        {"groups", cel::ListOf(text)},
                        {"extra", cel::MapOf(text, cel::ListOf(text))},
                        {"nonResourceAttributes", cel::ObjectOf("kubernetes.NonResourceAttributes",
                                                                {{"path", text}, {"verb", text}})},
                        {"resourceAttributes", cel::ObjectOf("kubernetes.ResourceAttributes",
                                                             {{"namespace", text},
                                                              {"verb", text},
                                                              {"group", text},
                                                              {"version", text},
                                                              {"resource", text},
                                                              {"subresource", text},
                                                              {"name", text},
                                                              {"fieldSelector", selector},
                                                              {"labelSelector", selector}})}});
}

absl::Status CompileMatchConditions(const Json& webhook, AuthorizerOptions& options) {
  constexpr size_t kMaxMatchConditions = 64;
  const Json& conditions = At(webhook, {"matchConditions"});
  const std::string version = StringAt(webhook, {"matchConditionSubjectAccessReviewVersion"});
  if (version != "v1" && (!version.empty() || !conditions.empty()))
    return absl::InvalidArgumentError("matchConditionSubjectAccessReviewVersion must be v1");
  if (conditions.size() > kMaxMatchConditions ||
      std::set<Json>(conditions.begin(), conditions.end()).size() != conditions.size())
    return absl::InvalidArgumentError(
        StrCat("matchConditions must be distinct, and at most ", kMaxMatchConditions));
  const cel::Environment environment{.variables = {{"request", AccessReviewSpecType()}}};
  cel::CompileBudget budget;
  for (const Json& condition : conditions) {
    const std::string text = StringAt(condition, {"expression"});
    PINTLE_ASSIGN_OR_RETURN(cel::ProgramPtr program,
                            cel::Program::Compile(text, environment, budget));
    if (!program->Yields({cel::Kind::kBool}))
      return absl::InvalidArgumentError(Quoted(text) + " must evaluate to bool");
    options.match_conditions.push_back(std::move(program));
  }
  return absl::OkStatus();
}

absl::StatusOr<absl::Duration> CacheTtl(const Json& webhook, std::string_view name,
                                        std::string_view enabled, absl::Duration otherwise) {
  PINTLE_ASSIGN_OR_RETURN(const absl::Duration ttl, ConfigDuration(webhook, name, otherwise));
  if (At(webhook, {enabled}) == false) return absl::ZeroDuration();
  return ttl == absl::ZeroDuration() ? otherwise : ttl;
}

absl::Status ReadWebhookAuthorizer(const ConfigFile& origin, const Json& webhook,
                                   AuthorizerOptions& options) {
  ReviewWebhookOptions& own = options.webhook;
  own.version = StringAt(webhook, {"subjectAccessReviewVersion"});
  if (own.version != "v1" && own.version != "v1beta1")
    return absl::InvalidArgumentError("subjectAccessReviewVersion must be v1 or v1beta1");
  const std::string policy = StringAt(webhook, {"failurePolicy"});
  if (policy != "Deny" && policy != "NoOpinion")
    return absl::InvalidArgumentError("failurePolicy must be NoOpinion or Deny");
  options.denies_on_failure = policy == "Deny";
  PINTLE_ASSIGN_OR_RETURN(own.timeout, ConfigDuration(webhook, "timeout", absl::ZeroDuration()));
  if (own.timeout <= absl::ZeroDuration() || own.timeout > absl::Seconds(30))
    return absl::InvalidArgumentError("timeout must be > 0s and <= 30s");
  PINTLE_ASSIGN_OR_RETURN(own.positive_ttl, CacheTtl(webhook, "authorizedTTL",
                                                     "cacheAuthorizedRequests", absl::Minutes(5)));
  PINTLE_ASSIGN_OR_RETURN(
      own.negative_ttl,
      CacheTtl(webhook, "unauthorizedTTL", "cacheUnauthorizedRequests", absl::Seconds(30)));
  if (StringAt(webhook, {"connectionInfo", "type"}) != "KubeConfigFile")
    return absl::InvalidArgumentError("connectionInfo.type must be KubeConfigFile");
  const std::string kubeconfig = StringAt(webhook, {"connectionInfo", "kubeConfigFile"});
  if (!kubeconfig.starts_with('/'))
    return absl::InvalidArgumentError("connectionInfo.kubeConfigFile must be an absolute path");
  PINTLE_ASSIGN_OR_RETURN(own.callee, ReadWebhookKubeconfig(origin.Named(kubeconfig)));
  return CompileMatchConditions(webhook, options);
}

absl::StatusOr<AuthorizerOptions> ReadAuthorizer(const ConfigFile& origin, const Json& entry) {
  PINTLE_ASSIGN_OR_RETURN(const AuthorizerOptions::Type type,
                          ParseAuthorizerType(StringAt(entry, {"type"})));
  if (!CheckDns1123Subdomain(StringAt(entry, {"name"})).empty())
    return absl::InvalidArgumentError("name is required, and must be a lowercase DNS name");
  AuthorizerOptions options{type};
  if ((type == AuthorizerOptions::Type::kWebhook) != entry.contains("webhook"))
    return absl::InvalidArgumentError("webhook is required with the type Webhook, and only then");
  if (entry.contains("webhook"))
    PINTLE_RETURN_IF_ERROR(ReadWebhookAuthorizer(origin, entry["webhook"], options));
  return options;
}

}  // namespace

absl::StatusOr<AuthorizerOptions::Type> ParseAuthorizerType(const std::string& name) {
  using enum AuthorizerOptions::Type;
  if (name == "Node") return kNode;
  if (name == "RBAC") return kRbac;
  if (name == "Webhook") return kWebhook;
  if (name == "AlwaysAllow") return kAlwaysAllow;
  if (name == "AlwaysDeny") return kAlwaysDeny;
  return absl::InvalidArgumentError(
      StrCat("the authorization mode ", Quoted(name),
             " is not one of Node, RBAC, Webhook, AlwaysAllow and AlwaysDeny"));
}

absl::StatusOr<std::vector<AuthorizerOptions>> ReadAuthorizationConfig(const ConfigFile& origin) {
  PINTLE_ASSIGN_OR_RETURN(const Json config, ReadConfigObject(origin.path, kAuthorizationConfig));
  std::vector<AuthorizerOptions> chain;
  std::set<std::string> names, types;
  for (const Json& entry : At(config, {"authorizers"})) {
    absl::StatusOr<AuthorizerOptions> options = ReadAuthorizer(origin, entry);
    const std::string type = StringAt(entry, {"type"});
    if (!names.insert(StringAt(entry, {"name"})).second ||
        (!types.insert(type).second && type != "Webhook"))
      options = absl::InvalidArgumentError("an earlier authorizer has its name or its type");
    if (!options.ok())
      return absl::InvalidArgumentError(StrCat("authorizer ", Quoted(StringAt(entry, {"name"})),
                                               ": ", std::string(options.status().message())));
    chain.push_back(*std::move(options));
  }
  if (chain.empty()) return absl::InvalidArgumentError("at least one authorizer is required");
  return chain;
}

}  // namespace pintle::server::kube
