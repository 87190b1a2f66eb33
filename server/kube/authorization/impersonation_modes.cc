#include "server/kube/authorization/impersonation_modes.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "object/model/kinds/validation.h"
#include "object/text.h"

namespace pintle::server::kube {
namespace {

constexpr char kAuthenticationGroup[] = "authentication.k8s.io";

// Empty: the user is no node.
std::string NodeInName(std::string_view user) {
  constexpr std::string_view kPrefix = "system:node:";
  if (!user.starts_with(kPrefix)) return {};
  user.remove_prefix(kPrefix.size());
  return CheckDns1123Subdomain(user).empty() ? std::string(user) : "";
}

// What `verb` is needed on. `group` is that of users, groups and ServiceAccounts.
std::vector<Attributes> PartsOfIdentity(const UserPtr& requester, const User& wanted,
                                        const std::string& verb, const char* group) {
  std::vector<Attributes> parts;
  const auto add = [&](const char* in_group, const char* resource, std::string name) -> auto& {
    return parts.emplace_back(Attributes{.user = requester,
                                         .verb = verb,
                                         .group = in_group,
                                         .resource = resource,
                                         .name = std::move(name)});
  };
  if (const std::optional<AccountName> account = AccountOf(wanted.name)) {
    add(group, "serviceaccounts", account->name).name_space = account->name_space;
  } else {
    add(group, "users", wanted.name);
  }
  if (!wanted.uid.empty()) add(kAuthenticationGroup, "uids", wanted.uid);
  for (const std::string& each : wanted.groups) add(group, "groups", each);
  for (const auto& [key, values] : wanted.extra) {
    for (const std::string& value : values)
      add(kAuthenticationGroup, "userextras", value).subresource = key;
  }
  return parts;
}

bool HasPlainGroupsAndExtras(const User& user) {
  if (user.InGroup("") || user.InGroup(kMastersGroup)) return false;
  FieldErrors errors;
  for (const auto& [key, values] : user.extra) {
    ValidateDomainPrefixedPath(key, "key", errors);
    if (key != Lower(key) || std::ranges::count(values, "") > 0) return false;
  }
  return errors.empty();
}

// Those that may apply, in the order in which they are tried.
std::vector<std::string> ConstrainedModes(const User& requester, const User& wanted) {
  const bool is_only_name = wanted.uid.empty() && wanted.groups.empty() && wanted.extra.empty();
  const std::string node = NodeInName(wanted.name);
  if (node.empty() && !AccountOf(wanted.name)) {
    if (!HasPlainGroupsAndExtras(wanted)) return {};
    return {"user-info"};
  }
  if (!is_only_name) return {};
  if (node.empty()) return {"serviceaccount"};
  if (node == AssociatedNode(requester)) return {"associated-node", "arbitrary-node"};
  return {"arbitrary-node"};
}

Result<Done> RequireAll(Authorizer& authorizer, const std::vector<Attributes>& needed) {
  for (const Attributes& each : needed) {
    if (const Decision decision = authorizer.Authorize(each); !decision.allowed)
      return ForbiddenTo(each, decision.reason);
  }
  return Done{};
}

Result<Done> RequireMode(Authorizer& authorizer, const std::string& mode, Attributes request,
                         const User& wanted) {
  std::vector<Attributes> needed =
      PartsOfIdentity(request.user, wanted, "impersonate:" + mode, kAuthenticationGroup);
  if (mode.ends_with("-node")) {
    needed.front().resource = "nodes";
    needed.front().name = mode == "associated-node" ? "*" : NodeInName(wanted.name);
  }
  request.verb = StrCat("impersonate-on:", mode, ":", request.verb);
  needed.insert(needed.begin(), std::move(request));
  return RequireAll(authorizer, needed);
}

User WithImpliedGroups(User user) {
  if (const std::optional<AccountName> account = AccountOf(user.name);
      account && user.groups.empty())
    user.groups = {"system:serviceaccounts",
                   StrCat("system:serviceaccounts:", account->name_space)};
  const std::string_view last =
      user.name == User::Anonymous().name ? kUnauthenticatedGroup : kAuthenticatedGroup;
  if (!user.InGroup(kUnauthenticatedGroup) && !user.InGroup(last)) user.groups.emplace_back(last);
  return user;
}

User UserInMode(User user, const std::string& mode) {
  user.impersonation_constraint = "impersonate:" + mode;
  if (mode.ends_with("-node")) user.groups = {"system:nodes"};
  return WithImpliedGroups(std::move(user));
}

}  // namespace

User ImpersonatedUser(const User& requester, const User& wanted) {
  const std::vector<std::string> modes = ConstrainedModes(requester, wanted);
  return modes.empty() ? WithImpliedGroups(wanted) : UserInMode(wanted, modes.front());
}

Result<User> AuthorizeImpersonation(Authorizer& authorizer, const Attributes& request,
                                    const User& wanted) {
  std::optional<StatusError> first_denial;
  for (const std::string& mode : ConstrainedModes(*request.user, wanted)) {
    if (const Result<Done> allowed = RequireMode(authorizer, mode, request, wanted);
        !allowed.ok()) {
      if (!first_denial) first_denial = allowed.error();
      continue;
    }
    return UserInMode(wanted, mode);
  }
  const Result<Done> allowed =
      RequireAll(authorizer, PartsOfIdentity(request.user, wanted, "impersonate", ""));
  if (!allowed.ok()) return first_denial.value_or(allowed.error());
  return WithImpliedGroups(wanted);
}

}  // namespace pintle::server::kube
