// User: who asks, as Kubernetes' UserInfo has it. A value; any thread.
#pragma once

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace pintle::server::kube {

// Groups that mean something to the server itself.
inline constexpr std::string_view kMastersGroup = "system:masters";  // may do everything
inline constexpr std::string_view kAuthenticatedGroup = "system:authenticated";
inline constexpr std::string_view kUnauthenticatedGroup = "system:unauthenticated";

struct User {
  std::string name;
  std::string uid{};
  std::vector<std::string> groups{};
  std::map<std::string, std::vector<std::string>> extra{};
  std::string impersonation_constraint{};  // the verb that allowed it, unless that is "impersonate"
  // Known by a token in a Secret. A generated one is listed by its ServiceAccount.
  enum class LegacyToken { kNone, kManual, kGenerated };
  LegacyToken legacy_token = LegacyToken::kNone;

  bool InGroup(std::string_view group) const {
    return std::find(groups.begin(), groups.end(), group) != groups.end();
  }
  static const User& Anonymous() {
    static const User& user =
        *new User{"system:anonymous", {}, {std::string(kUnauthenticatedGroup)}};
    return user;
  }
};
using UserPtr = std::shared_ptr<const User>;

// With the group system:authenticated, unless the user is marked as anonymous.
UserPtr Authenticated(User user);

struct AccountName {
  std::string name_space, name;
};
// nullopt: an ordinary user, also if its name only begins like a ServiceAccount's.
std::optional<AccountName> AccountOf(std::string_view user);
// The node that a ServiceAccount's token is bound to, directly or by its pod. Empty: none.
std::string AssociatedNode(const User& user);

}  // namespace pintle::server::kube
