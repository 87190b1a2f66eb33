#include "server/kube/handlers/filters/impersonation.h"

#include <algorithm>
#include <string>
#include <utility>

#include "object/text.h"
#include "server/kube/authorization/impersonation_modes.h"
#include "server/kube/handlers/access.h"

namespace pintle::server::kube {
namespace {

constexpr std::string_view kImpersonatePrefix = "impersonate-";
constexpr std::string_view kExtra = "impersonate-extra-";
constexpr size_t kMaxImpersonationHeaders = 200;  // each is a decision

// Without a name: nobody.
Result<User> WantedUser(const net::HttpRequest& request) {
  User user;
  size_t count = 0;
  for (const auto& [name, value] : request.headers.fields()) {
    if (name == "impersonate-user") {
      if (!user.name.empty()) return BadRequest("only one user can be impersonated");
      user.name = value;
    } else if (name == "impersonate-group") {
      user.groups.push_back(value);
    } else if (name == "impersonate-uid") {
      user.uid = value;
    } else if (name.starts_with(kExtra)) {
      std::string key;
      if (!net::PercentDecode(std::string_view(name).substr(kExtra.size()), false, key))
        return BadRequest(StrCat("invalid escape in the header ", name));
      user.extra[key].push_back(value);
    } else {
      continue;
    }
    if (++count > kMaxImpersonationHeaders) return BadRequest("too many impersonation values");
  }
  if (user.name.empty() && count > 0)
    return BadRequest("groups, uids and extras can only be impersonated together with a user");
  return user;
}

// A denial rests on a linearizable read, as in access.h.
void DecideImpersonation(FaceContext& face, Attributes request, User wanted, bool is_confirmed,
                         const Reply& reply, absl::AnyInvocable<void(UserPtr)> next) {
  Result<User> user = AuthorizeImpersonation(*face.authorizer, request, wanted);
  if (user.ok()) return next(std::make_shared<const User>(*std::move(user)));
  if (is_confirmed) return reply.SendError(user.error());
  auto again = [&face, request = std::move(request), wanted = std::move(wanted), reply,
                next = std::move(next)](const absl::Status& read) mutable {
    if (!read.ok()) return reply.SendError(FromMember(read, /*was_write=*/false));
    DecideImpersonation(face, std::move(request), std::move(wanted), true, reply, std::move(next));
  };
  face.member.LinearizableRead(
      [&executor = reply.exchange->executor(), again = std::move(again)](const auto& view) mutable {
        executor.Post([again = std::move(again), read = view.status()]() mutable { again(read); });
      });
}

}  // namespace

bool HasImpersonationHeaders(const net::HttpRequest& request) {
  return std::ranges::any_of(request.headers.fields(), [](const auto& field) {
    return field.first.starts_with(kImpersonatePrefix);
  });
}

void Impersonate(FaceContext& face, const net::HttpRequest& request, Attributes attributes,
                 const Reply& reply, absl::AnyInvocable<void(UserPtr)> next) {
  Result<User> wanted = WantedUser(request);
  if (!wanted.ok()) return reply.SendError(wanted.error());
  if (wanted->name.empty()) return next(std::move(attributes.user));
  if (face.authorizer != nullptr)
    return DecideImpersonation(face, std::move(attributes), *std::move(wanted),
                               /*is_confirmed=*/false, reply, std::move(next));
  auto user = std::make_shared<const User>(WithImpliedGroups(*std::move(wanted)));
  Authorize(
      face,
      {.user = attributes.user, .verb = "impersonate", .resource = "users", .name = user->name},
      reply, [user, next = std::move(next)]() mutable { next(user); });
}

}  // namespace pintle::server::kube
