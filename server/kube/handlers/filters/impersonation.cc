#include "server/kube/handlers/filters/impersonation.h"

#include <algorithm>
#include <string>
#include <utility>

#include "object/text.h"
#include "server/kube/authorization/impersonation_modes.h"
#include "server/kube/authorization/request_authorizer.h"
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
struct Impersonation : std::enable_shared_from_this<Impersonation> {
  Impersonation(FaceContext& context, Attributes attributes, User user, Reply response,
                absl::AnyInvocable<void(UserPtr)> then)
      : face(context),
        authorizer(*context.authorizer),
        request(std::move(attributes)),
        wanted(std::move(user)),
        reply(std::move(response)),
        next(std::move(then)) {}

  void Decide() {
    net::Executor& executor = reply.exchange->executor();
    Result<User> user = AuthorizeImpersonation(authorizer, request, wanted);
    if (user.ok()) return next(std::make_shared<const User>(*std::move(user)));
    if (authorizer.has_open_questions()) {
      return authorizer.AskOpenQuestions(executor, [self = shared_from_this()](bool is_overloaded) {
        if (is_overloaded) return self->reply.SendError(Overloaded());
        self->Decide();
      });
    }
    if (std::exchange(is_confirmed, true)) return reply.SendError(user.error());
    face.member.LinearizableRead([&executor, self = shared_from_this()](const auto& view) mutable {
      executor.Post([self = std::move(self), read = view.status()] {
        if (!read.ok()) return self->reply.SendError(FromMember(read, /*was_write=*/false));
        self->Decide();
      });
    });
  }

  FaceContext& face;
  RequestAuthorizer authorizer;
  const Attributes request;
  const User wanted;
  const Reply reply;
  absl::AnyInvocable<void(UserPtr)> next;
  bool is_confirmed = false;
};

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
    return std::make_shared<Impersonation>(face, std::move(attributes), *std::move(wanted), reply,
                                           std::move(next))
        ->Decide();
  auto user = std::make_shared<const User>(WithImpliedGroups(*std::move(wanted)));
  Authorize(
      face,
      {.user = attributes.user, .verb = "impersonate", .resource = "users", .name = user->name},
      reply, [user, next = std::move(next)]() mutable { next(user); });
}

}  // namespace pintle::server::kube
