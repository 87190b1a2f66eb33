#include "server/kube/authentication/authentication_config.h"

#include <algorithm>
#include <set>
#include <utility>

#include "base/status_macros.h"
#include "object/model/document/path.h"
#include "object/model/formats/https_url.h"
#include "object/names.h"
#include "object/text.h"
#include "server/kube/authentication/claim_expressions.h"
#include "server/kube/authentication/claims.h"
#include "server/kube/request/config_object.h"

namespace pintle::server::kube {
namespace {

constexpr size_t kMaxJwtIssuers = 64;

constexpr ConfigType kAuthenticationConfig = {
    "AuthenticationConfiguration",
    "apiserver.config.k8s.io/v1 apiserver.config.k8s.io/v1beta1 apiserver.config.k8s.io/v1alpha1",
    R"(
type AuthenticationConfiguration
  anonymous Anonymous
  jwt []Jwt
type Anonymous
  conditions []Condition
  enabled bool
type Condition
  path string
type Jwt
  claimMappings ClaimMappings
  claimValidationRules []ClaimRule
  issuer Issuer
  userValidationRules []UserRule
type Issuer
  audienceMatchPolicy string
  audiences []string
  certificateAuthority string
  discoveryURL string
  egressSelectorType string
  url string
type ClaimRule
  claim string
  expression string
  message string
  requiredValue string
type UserRule
  expression string
  message string
type ClaimMappings
  extra []Extra
  groups PrefixedClaim
  uid Claim
  username PrefixedClaim
type PrefixedClaim
  claim string
  expression string
  prefix string
type Claim
  claim string
  expression string
type Extra
  key string
  valueExpression string
)"};

absl::Status Require(bool holds, std::string_view message) {
  return holds ? absl::OkStatus() : absl::InvalidArgumentError(std::string(message));
}

bool HasText(const Json& object, std::string_view name) {
  return !StringAt(object, {name}).empty();
}

absl::Status RequireDistinct(const Json& list, std::string_view list_name, std::string_view field) {
  std::set<std::string> seen;
  for (const Json& entry : list) {
    const std::string value = StringAt(entry, {field});
    PINTLE_RETURN_IF_ERROR(Require(value.empty() || seen.insert(value).second,
                                   StrCat(list_name, ": duplicate ", field, " ", Quoted(value))));
  }
  return absl::OkStatus();
}

absl::Status CheckIssuerUrls(const Json& issuer) {
  const std::string url = StringAt(issuer, {"url"}), discovery = StringAt(issuer, {"discoveryURL"});
  const auto is_plain = [](const std::string& text) {
    return HttpsUrl::Parse(text) && text.find_first_of("?#") == std::string::npos;
  };
  PINTLE_RETURN_IF_ERROR(
      Require(is_plain(url) && (discovery.empty() || is_plain(discovery)),
              "issuer.url or discoveryURL is not an https URL, or has a user, query or fragment"));
  return Require(url != discovery && url + "/" != discovery && url != discovery + "/",
                 "issuer.discoveryURL must be different from url");
}

absl::Status CheckExtraMapping(const Json& extra) {
  const std::string key = StringAt(extra, {"key"});
  const std::string domain = "." + key.substr(0, key.find('/'));
  PINTLE_RETURN_IF_ERROR(Require(
      Contains(key, "/") && key == Lower(key) && CheckDns1123Subdomain(domain.substr(1)).empty(),
      "claimMappings.extra: a key must be a lowercase domain-prefixed path"));
  // The server's own decisions rest on such keys.
  PINTLE_RETURN_IF_ERROR(
      Require(!domain.ends_with(".k8s.io") && !domain.ends_with(".kubernetes.io"),
              "claimMappings.extra: k8s.io, kubernetes.io and their subdomains are reserved"));
  return Require(HasText(extra, "valueExpression"),
                 "claimMappings.extra: valueExpression is required");
}

absl::Status CheckMappings(const Json& jwt) {
  const Json& mappings = At(jwt, {"claimMappings"});
  for (const std::string_view name : {"username", "groups", "uid"}) {
    const Json& mapping = At(mappings, {name});
    const bool has_claim = HasText(mapping, "claim"),
               has_expression = HasText(mapping, "expression");
    PINTLE_RETURN_IF_ERROR(
        Require(name == "username" ? has_claim != has_expression : !has_claim || !has_expression,
                StrCat("claimMappings.", name, " takes one of claim and expression")));
    PINTLE_RETURN_IF_ERROR(
        Require(name == "uid" || has_claim == mapping.contains("prefix"),
                StrCat("claimMappings.", name, ".prefix is required with a claim, and only then")));
  }
  for (const Json& extra : At(mappings, {"extra"}))
    PINTLE_RETURN_IF_ERROR(CheckExtraMapping(extra));
  for (const Json& rule : At(jwt, {"claimValidationRules"})) {
    PINTLE_RETURN_IF_ERROR(
        Require(HasText(rule, "claim") != HasText(rule, "expression"),
                "claimValidationRules: a rule takes one of claim and expression"));
    PINTLE_RETURN_IF_ERROR(
        Require(!HasText(rule, HasText(rule, "claim") ? "message" : "requiredValue"),
                "claimValidationRules: requiredValue needs a claim, and message an expression"));
  }
  for (const Json& rule : At(jwt, {"userValidationRules"})) {
    PINTLE_RETURN_IF_ERROR(
        Require(HasText(rule, "expression"), "userValidationRules: expression is required"));
  }
  for (const std::string_view list : {"claimValidationRules", "userValidationRules"})
    PINTLE_RETURN_IF_ERROR(RequireDistinct(At(jwt, {list}), list, "expression"));
  return RequireDistinct(At(mappings, {"extra"}), "claimMappings.extra", "key");
}

// Whether the username is an email address whose verification no expression checks.
bool TrustsAnyEmail(const Json& jwt) {
  const auto checks = [](const Json& entry) {
    return SelectsClaim(StringAt(entry, {"expression"}), "email_verified") ||
           SelectsClaim(StringAt(entry, {"valueExpression"}), "email_verified");
  };
  const Json& username = At(jwt, {"claimMappings", "username"});
  const Json& rules = At(jwt, {"claimValidationRules"});
  const Json& extra = At(jwt, {"claimMappings", "extra"});
  return SelectsClaim(StringAt(username, {"expression"}), "email") && !checks(username) &&
         std::none_of(rules.begin(), rules.end(), checks) &&
         std::none_of(extra.begin(), extra.end(), checks);
}

absl::StatusOr<OidcOptions> OptionsOfIssuer(const Json& jwt) {
  const Json& issuer = At(jwt, {"issuer"});
  std::vector<std::string> audiences = StringsOf(At(issuer, {"audiences"}));
  const std::string policy = StringAt(issuer, {"audienceMatchPolicy"});
  PINTLE_RETURN_IF_ERROR(
      Require(!audiences.empty() && std::ranges::count(audiences, "") == 0,
              "issuer.audiences: at least one is required, and none may be empty"));
  PINTLE_RETURN_IF_ERROR(
      Require(std::set<std::string>(audiences.begin(), audiences.end()).size() == audiences.size(),
              "issuer.audiences has a duplicate"));
  PINTLE_RETURN_IF_ERROR(CheckIssuerUrls(issuer));
  PINTLE_RETURN_IF_ERROR(Require(policy == "MatchAny" || (policy.empty() && audiences.size() == 1),
                                 "issuer.audienceMatchPolicy must be MatchAny"));
  const std::string egress = StringAt(issuer, {"egressSelectorType"});
  PINTLE_RETURN_IF_ERROR(Require(egress.empty() || egress == "controlplane" || egress == "cluster",
                                 "issuer.egressSelectorType must be controlplane or cluster"));
  PINTLE_RETURN_IF_ERROR(CheckMappings(jwt));
  const Json& mappings = At(jwt, {"claimMappings"});
  const std::string prefix = StringAt(mappings, {"username", "prefix"});
  PINTLE_RETURN_IF_ERROR(
      Require(prefix != "-", R"(claimMappings.username.prefix: use "" for none)"));
  OidcOptions options{.issuer_url = StringAt(issuer, {"url"}),
                      .client_id = audiences.front(),
                      .username_claim = StringAt(mappings, {"username", "claim"}),
                      .username_prefix = prefix.empty() ? "-" : prefix,
                      .groups_claim = StringAt(mappings, {"groups", "claim"}),
                      .groups_prefix = StringAt(mappings, {"groups", "prefix"}),
                      .signing_algorithms = {"RS256", "RS384", "RS512", "PS256", "PS384", "PS512",
                                             "ES256", "ES384", "ES512"},
                      .other_audiences = {audiences.begin() + 1, audiences.end()},
                      .discovery_url = StringAt(issuer, {"discoveryURL"}),
                      .ca_bundle = StringAt(issuer, {"certificateAuthority"}),
                      .uid_claim = StringAt(mappings, {"uid", "claim"}),
                      .egress_selector_type = egress};
  for (const Json& rule : At(jwt, {"claimValidationRules"})) {
    if (!HasText(rule, "claim")) continue;
    PINTLE_RETURN_IF_ERROR(
        Require(options.required_claims
                    .emplace(StringAt(rule, {"claim"}), StringAt(rule, {"requiredValue"}))
                    .second,
                "claimValidationRules: a claim is named twice"));
  }
  PINTLE_RETURN_IF_ERROR(
      Require(!TrustsAnyEmail(jwt),
              "an expression must check claims.email_verified if the username is claims.email"));
  PINTLE_ASSIGN_OR_RETURN(options.expressions, ClaimExpressions::Compile(jwt));
  return options;
}

}  // namespace

absl::Status ReadAuthenticationConfig(const std::string& path, AuthenticationOptions& options) {
  PINTLE_ASSIGN_OR_RETURN(const Json config, ReadConfigObject(path, kAuthenticationConfig));
  std::vector<std::string> taken = options.service_accounts.issuers;
  PINTLE_RETURN_IF_ERROR(Require(At(config, {"jwt"}).size() <= kMaxJwtIssuers,
                                 StrCat("jwt must have at most ", kMaxJwtIssuers, " items")));
  std::set<std::string> discovery_urls;
  for (const Json& jwt : At(config, {"jwt"})) {
    const std::string url = StringAt(jwt, {"issuer", "url"});
    absl::StatusOr<OidcOptions> issuer = OptionsOfIssuer(jwt);
    if (std::ranges::count(taken, url) > 0)
      issuer = absl::InvalidArgumentError("it is named twice, or issues service account tokens");
    if (issuer.ok() && !issuer->discovery_url.empty() &&
        !discovery_urls.insert(issuer->discovery_url).second)
      issuer = absl::InvalidArgumentError("another issuer has its discoveryURL");
    if (!issuer.ok())
      return absl::InvalidArgumentError(
          StrCat("issuer ", Quoted(url), ": ", std::string(issuer.status().message())));
    taken.push_back(url);
    options.oidc.push_back(*std::move(issuer));
  }
  const Json& anonymous = At(config, {"anonymous"});
  if (anonymous.is_null()) return absl::OkStatus();
  const bool is_enabled = At(anonymous, {"enabled"}) == true;
  options.anonymous = is_enabled;
  for (const Json& condition : At(anonymous, {"conditions"}))
    options.anonymous_paths.push_back(StringAt(condition, {"path"}));
  return Require(is_enabled || options.anonymous_paths.empty(),
                 "anonymous.conditions require anonymous.enabled");
}

}  // namespace pintle::server::kube
