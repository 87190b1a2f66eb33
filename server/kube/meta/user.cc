#include "server/kube/meta/user.h"

#include "object/names.h"
#include "object/text.h"

namespace pintle::server::kube {

UserPtr Authenticated(User user) {
  if (user.name != User::Anonymous().name && !user.InGroup(kAuthenticatedGroup) &&
      !user.InGroup(kUnauthenticatedGroup))
    user.groups.emplace_back(kAuthenticatedGroup);
  return std::make_shared<const User>(std::move(user));
}

std::optional<AccountName> AccountOf(std::string_view user) {
  constexpr std::string_view kPrefix = "system:serviceaccount:";
  if (!user.starts_with(kPrefix)) return std::nullopt;
  const std::vector<std::string_view> parts = Split(user.substr(kPrefix.size()), ':');
  if (parts.size() != 2 || !CheckDns1123Label(parts[0]).empty() ||
      !CheckDns1123Subdomain(parts[1]).empty())
    return std::nullopt;
  return AccountName{std::string(parts[0]), std::string(parts[1])};
}

std::string AssociatedNode(const User& user) {
  const auto found = user.extra.find("authentication.kubernetes.io/node-name");
  if (found == user.extra.end() || found->second.size() != 1 || !AccountOf(user.name)) return {};
  return found->second.front();
}

}  // namespace pintle::server::kube
