#include "server/kube/authentication/id_token_claims.h"

#include <algorithm>
#include <cmath>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "object/model/document/path.h"
#include "object/text.h"
#include "server/kube/authentication/authenticator.h"
#include "server/kube/authentication/claim_expressions.h"
#include "server/kube/authentication/claims.h"

namespace pintle::server::kube {
namespace {

constexpr double kNotBeforeLeewaySeconds = 60;  // an expiry has none

StatusError WrongClaimType(std::string_view name) {
  return InvalidToken(
      StrCat("oidc: the claim ", Quoted(name), " is missing or has the wrong type"));
}

// A string, a list of strings, or null.
Result<std::vector<std::string>> StringsOfClaim(const Json& claims, const std::string& name) {
  const Json& claim = At(claims, {name});
  const auto is_text = [](const Json& each) { return each.is_string() || each.is_null(); };
  if (claim.is_array() ? !std::all_of(claim.begin(), claim.end(), is_text) : !is_text(claim))
    return WrongClaimType(name);
  return StringsOf(claim);
}

// Some providers write it as a string. 0: absent.
Result<double> TimeOfClaim(const Json& claims, const char* name) {
  const Json& claim = At(claims, {name});
  if (claim.is_number()) return claim.get<double>();
  double seconds = 0;
  if (claim.is_null() ||
      (claim.is_string() && absl::SimpleAtod(claim.get<std::string>(), &seconds) &&
       std::isfinite(seconds)))
    return seconds;
  return WrongClaimType(name);
}

Result<std::string> UsernameOfClaims(const OidcOptions& options, const Json& claims) {
  const bool is_email = options.username_claim == "email";
  if (is_email && claims.contains("email_verified") && claims["email_verified"] != true)
    return InvalidToken("oidc: email not verified");
  if (options.username_claim.empty()) return std::string();
  const std::string name = StringAt(claims, {options.username_claim});
  if (name.empty()) return WrongClaimType(options.username_claim);
  if (options.username_prefix == "-") return name;
  if (options.username_prefix.empty() && !is_email) return StrCat(options.issuer_url, "#", name);
  return options.username_prefix + name;
}

}  // namespace

std::string IssuerOf(const Json& claims) {
  const std::string issuer = StringAt(claims, {"iss"});
  return issuer == "accounts.google.com" ? "https://" + issuer : issuer;
}

Result<Done> CheckStandardClaims(const OidcOptions& options, const Json& claims, absl::Time now) {
  KUBE_ASSIGN_OR_RETURN(const std::vector<std::string> audiences, StringsOfClaim(claims, "aud"));
  const auto is_ours = [&options](const std::string& audience) {
    return audience == options.client_id ||
           std::ranges::count(options.other_audiences, audience) > 0;
  };
  if (std::ranges::none_of(audiences, is_ours))
    return InvalidToken(
        StrCat("oidc: verify token: expected audience ", Quoted(options.client_id)));
  KUBE_ASSIGN_OR_RETURN(const double expires, TimeOfClaim(claims, "exp"));
  KUBE_ASSIGN_OR_RETURN(const double begins, TimeOfClaim(claims, "nbf"));
  KUBE_RETURN_IF_ERROR(TimeOfClaim(claims, "iat"));
  const double seconds = absl::ToDoubleSeconds(now - absl::UnixEpoch());
  if (expires < seconds) return InvalidToken("oidc: verify token: token is expired");
  if (begins > seconds + kNotBeforeLeewaySeconds)
    return InvalidToken("oidc: verify token: current time before the nbf (not before) time");
  return Done{};
}

Result<UserPtr> UserOfClaims(const OidcOptions& options, const Json& claims) {
  for (const auto& [name, value] : options.required_claims) {
    if (At(claims, {name}) != value)
      return InvalidToken(StrCat("oidc: required claim ", name, " is missing or does not match"));
  }
  User user;
  KUBE_ASSIGN_OR_RETURN(user.name, UsernameOfClaims(options, claims));
  if (!options.groups_claim.empty()) {
    KUBE_ASSIGN_OR_RETURN(user.groups, StringsOfClaim(claims, options.groups_claim));
    for (std::string& group : user.groups) group.insert(0, options.groups_prefix);
  }
  if (!options.uid_claim.empty()) {
    if (!At(claims, {options.uid_claim}).is_string()) return WrongClaimType(options.uid_claim);
    user.uid = StringAt(claims, {options.uid_claim});
  }
  if (const std::string id = StringAt(claims, {"jti"}); !id.empty())
    user.extra["authentication.kubernetes.io/credential-id"] = {"JTI=" + id};
  if (options.expressions != nullptr) {
    if (const absl::Status applied = options.expressions->Apply(claims, user); !applied.ok())
      return InvalidToken(StrCat("oidc: ", std::string(applied.message())));
  }
  if (user.name.empty()) return InvalidToken("oidc: the username is empty");
  return Authenticated(std::move(user));
}

}  // namespace pintle::server::kube
