#include "server/kube/handlers/filters/impersonation.h"

#include <string>
#include <utility>

#include "object/text.h"
#include "server/kube/authorization/impersonation_modes.h"
#include "server/kube/authorization/request_authorizer.h"
#include "server/kube/handlers/access.h"

namespace pintle::server::kube {
namespace {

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
  Impersonation(PassPtr own, User user)
      : pass(std::move(own)),
        authorizer(*pass->call->face.authorizer),
        request(pass->call->attributes),
        wanted(std::move(user)) {
    request.user = pass->user;
  }

  void Decide() {
    const CallPtr& call = pass->call;
    Result<User> user = AuthorizeImpersonation(authorizer, request, wanted);
    if (user.ok()) {
      pass->user = std::make_shared<const User>(*std::move(user));
      return Continue(pass);
    }
    if (authorizer.has_open_questions()) {
      return Await<bool>(
          call, Wait::kFilter,
          [&](auto resume) { authorizer.AskOpenQuestions(call->executor(), std::move(resume)); },
          [self = shared_from_this()](bool is_overloaded) {
            is_overloaded ? self->pass->call->Fail(Overloaded()) : self->Decide();
          });
    }
    if (std::exchange(is_confirmed, true)) return call->Fail(user.error());
    const auto again = [self = shared_from_this()](const absl::StatusOr<StoreView>& view) {
      view.ok() ? self->Decide() : self->pass->call->Fail(FromMember(view.status(), false));
    };
    AwaitView(call, again, Wait::kFilter);
  }

  const PassPtr pass;
  RequestAuthorizer authorizer;
  Attributes request;
  const User wanted;
  bool is_confirmed = false;
};

}  // namespace

void Impersonate(const PassPtr& pass) {
  Call& call = *pass->call;
  Result<User> wanted = WantedUser(call.request);
  if (!wanted.ok()) return call.Fail(wanted.error());
  if (wanted->name.empty()) return Continue(pass);
  if (call.face.authorizer != nullptr)
    return std::make_shared<Impersonation>(pass, *std::move(wanted))->Decide();
  const Attributes asked{
      .user = pass->user, .verb = "impersonate", .resource = "users", .name = wanted->name};
  if (const Decision decision = DecideNow(call.face, asked); !decision.allowed)
    return call.Fail(DenialOf(asked, decision));
  pass->user = std::make_shared<const User>(WithImpliedGroups(*std::move(wanted)));
  Continue(pass);
}

}  // namespace pintle::server::kube
