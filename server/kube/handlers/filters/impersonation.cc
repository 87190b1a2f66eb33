#include "server/kube/handlers/filters/impersonation.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "object/names.h"
#include "object/text.h"
#include "server/kube/handlers/access.h"

namespace pintle::server::kube {
namespace {

constexpr std::string_view kImpersonatePrefix = "impersonate-";
constexpr std::string_view kExtra = "impersonate-extra-";
constexpr std::string_view kImpersonatedAccount = "system:serviceaccount:";
constexpr size_t kMostWishes = 200;  // each is a decision

struct Wishes {
  User user;
  std::vector<Attributes> rights;  // that the requester needs
};

Attributes Right(const UserPtr& requester, std::string group, std::string resource,
                 std::string name) {
  Attributes right;
  right.user = requester;
  right.verb = "impersonate";
  right.group = std::move(group);
  right.resource = std::move(resource);
  right.name = std::move(name);
  return right;
}

struct AccountName {
  std::string name_space, name;
};

// Nothing: an ordinary user, also if its name only begins like a service account's.
std::optional<AccountName> AccountOf(std::string_view user) {
  if (!user.starts_with(kImpersonatedAccount)) return std::nullopt;
  const std::vector<std::string_view> parts = Split(user.substr(kImpersonatedAccount.size()), ':');
  if (parts.size() != 2 || !CheckDns1123Label(parts[0]).empty() ||
      !CheckDns1123Subdomain(parts[1]).empty())
    return std::nullopt;
  return AccountName{std::string(parts[0]), std::string(parts[1])};
}

void AddUser(const UserPtr& requester, const std::string& name, Wishes& wishes) {
  wishes.user.name = name;
  const std::optional<AccountName> account = AccountOf(name);
  if (!account) return wishes.rights.push_back(Right(requester, "", "users", name));
  wishes.rights.push_back(Right(requester, "", "serviceaccounts", account->name));
  wishes.rights.back().name_space = account->name_space;
}

// What belongs to whoever it is, when no groups are named.
void CompleteGroups(User& user) {
  if (const std::optional<AccountName> account = AccountOf(user.name);
      account && user.groups.empty())
    user.groups = {"system:serviceaccounts",
                   StrCat("system:serviceaccounts:", account->name_space)};
  const User& anonymous = User::Anonymous();
  const std::string_view last =
      user.name == anonymous.name ? kUnauthenticatedGroup : kAuthenticatedGroup;
  if (!user.InGroup(kUnauthenticatedGroup) && !user.InGroup(last)) user.groups.emplace_back(last);
}

Result<Wishes> Read(const net::HttpRequest& request, const UserPtr& requester) {
  constexpr const char* kGroup = "authentication.k8s.io";
  Wishes wishes;
  for (const auto& [name, value] : request.headers.fields()) {
    if (!name.starts_with(kImpersonatePrefix)) continue;
    if (name == "impersonate-user") {
      if (!wishes.user.name.empty()) return BadRequest("only one user can be impersonated");
      AddUser(requester, value, wishes);
    } else if (name == "impersonate-group") {
      wishes.user.groups.push_back(value);
      wishes.rights.push_back(Right(requester, "", "groups", value));
    } else if (name == "impersonate-uid") {
      wishes.user.uid = value;
      wishes.rights.push_back(Right(requester, kGroup, "uids", value));
    } else if (name.starts_with(kExtra)) {
      std::string key;
      if (!net::PercentDecode(std::string_view(name).substr(kExtra.size()), false, key))
        return BadRequest(StrCat("invalid escape in the header ", name));
      wishes.user.extra[key].push_back(value);
      wishes.rights.push_back(Right(requester, kGroup, "userextras", value));
      wishes.rights.back().subresource = key;
    }
    if (wishes.rights.size() > kMostWishes) return BadRequest("too many impersonation values");
  }
  if (wishes.user.name.empty() && !wishes.rights.empty())
    return BadRequest("groups, uids and extras can only be impersonated together with a user");
  if (!wishes.user.name.empty()) CompleteGroups(wishes.user);
  return wishes;
}

void AskFor(FaceContext& face, std::shared_ptr<const Wishes> wishes, size_t i, const Reply& reply,
            absl::AnyInvocable<void(UserPtr)> next) {
  if (i == wishes->rights.size()) return next(UserPtr(wishes, &wishes->user));
  Authorize(face, wishes->rights[i], reply,
            [&face, wishes, i, reply, next = std::move(next)]() mutable {
              AskFor(face, std::move(wishes), i + 1, reply, std::move(next));
            });
}

}  // namespace

void Impersonate(FaceContext& face, const net::HttpRequest& request, UserPtr requester,
                 const Reply& reply, absl::AnyInvocable<void(UserPtr)> next) {
  const auto& fields = request.headers.fields();
  const bool any = std::any_of(fields.begin(), fields.end(), [](const auto& field) {
    return field.first.starts_with(kImpersonatePrefix);
  });
  if (!any) return next(std::move(requester));
  Result<Wishes> wishes = Read(request, requester);
  if (!wishes.ok()) return reply.SendError(wishes.error());
  if (wishes->rights.empty()) return next(std::move(requester));
  AskFor(face, std::make_shared<const Wishes>(*std::move(wishes)), 0, reply, std::move(next));
}

}  // namespace pintle::server::kube
