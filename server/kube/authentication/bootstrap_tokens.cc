#include "server/kube/authentication/bootstrap_tokens.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "base/crypto/digest.h"
#include "object/model/document/path.h"
#include "object/model/formats/times.h"
#include "object/text.h"
#include "server/kube/authentication/claims.h"
#include "server/kube/meta/object_meta.h"
#include "server/kube/storage/stored_form.h"

namespace pintle::server::kube {
namespace {

constexpr size_t kTokenIdLength = 6;
constexpr size_t kTokenSecretLength = 16;

bool IsLowerAlphanumeric(char c) { return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9'); }

// A token cannot make its bearer a member of any other group.
bool IsBootstrapperGroup(std::string_view group) {
  constexpr std::string_view kPrefix = "system:bootstrappers:";
  return group.starts_with(kPrefix) && group.size() <= kPrefix.size() + 256 &&
         IsLowerAlphanumeric(group.back()) && std::ranges::all_of(group, [](char c) {
           return IsLowerAlphanumeric(c) || c == ':' || c == '-';
         });
}

bool HasExpired(const std::string& expiration, absl::Time now) {
  if (expiration.empty()) return false;
  const std::optional<absl::Time> end = ParseRfc3339(expiration);
  return !end || now > *end;
}

}  // namespace

bool LooksLikeBootstrapToken(std::string_view token) {
  return token.size() == kTokenIdLength + 1 + kTokenSecretLength && token[kTokenIdLength] == '.' &&
         std::ranges::all_of(token.substr(0, kTokenIdLength), IsLowerAlphanumeric) &&
         std::ranges::all_of(token.substr(kTokenIdLength + 1), IsLowerAlphanumeric);
}

Result<UserPtr> BootstrapUser(std::string_view token, const StoreView& view, absl::Time now,
                              int64_t rotation_revision) {
  const std::string_view id = token.substr(0, kTokenIdLength);
  const Result<std::optional<Stored>> found = ReadObject(
      view, *FindResource("", "v1", "secrets"), {"kube-system", StrCat("bootstrap-token-", id)});
  if (!found.ok() || !*found || (*found)->pair.create_revision < rotation_revision)
    return UserPtr();
  const Json& secret = (*found)->object;
  // Digests are compared, so that the time it takes says nothing about the secret.
  const bool matches = crypto::Sha256(SecretValue(secret, "token-secret")) ==
                       crypto::Sha256(token.substr(kTokenIdLength + 1));
  if (!matches || IsBeingDeleted(secret) ||
      StringAt(secret, {"type"}) != "bootstrap.kubernetes.io/token" ||
      SecretValue(secret, "token-id") != id ||
      SecretValue(secret, "usage-bootstrap-authentication") != "true" ||
      HasExpired(SecretValue(secret, "expiration"), now))
    return UserPtr();
  std::set<std::string> groups = {"system:bootstrappers"};
  if (const std::string extra = SecretValue(secret, "auth-extra-groups"); !extra.empty()) {
    for (const std::string_view group : Split(extra, ',')) {
      if (!IsBootstrapperGroup(group)) return UserPtr();
      groups.emplace(group);
    }
  }
  User user{StrCat("system:bootstrap:", id), {}, {groups.begin(), groups.end()}};
  user.groups.emplace_back(kAuthenticatedGroup);
  return UserPtr(std::make_shared<const User>(std::move(user)));
}

}  // namespace pintle::server::kube
