#include "server/kube/handlers/filters/impersonation.h"

#include <string>
#include <utility>

#include "object/text.h"
#include "server/kube/authorization/impersonation_modes.h"
#include "server/kube/handlers/access.h"
#include "server/kube/meta/member_error.h"

namespace pintle::server::kube {
namespace {

constexpr std::string_view kExtra = "impersonate-extra-";
constexpr size_t kMaxImpersonationHeaders = 200;  // each is a decision

// Upstream prints its Go value, of which this abridges the lists.
StatusError NamelessUser(const User& user) {
  return BadRequest(StrCat("requested &user.DefaultInfo{Name:\"\", UID:", Quoted(user.uid),
                           ", Groups:[]string", user.groups.empty() ? "(nil)" : "{...}",
                           ", Extra:map[string][]string", user.extra.empty() ? "(nil)" : "{...}",
                           "} without impersonating a user name"));
}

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
  if (user.name.empty() && count > 0) return NamelessUser(user);
  return user;
}

// A denial rests on a linearizable read, as in access.h.
void DecideImpersonation(const PassPtr& pass, User wanted) {
  // A node's groups depend on the first mode that allows it, so there a denial counts too.
  const bool any_mode_will_do = !wanted.name.starts_with("system:node:");
  const auto decide = [=, wanted = std::move(wanted)] {
    Attributes request = pass->call->attributes;
    request.user = pass->user;
    const NeedsMark mark;
    Result<User> user = AuthorizeImpersonation(*pass->call->face.authorizer, request, wanted);
    if (user.ok() && any_mode_will_do) mark.Waive();
    return user;
  };
  const auto take = [pass](Result<User> user) {
    if (!user.ok()) return pass->call->Fail(user.error());
    pass->user = std::make_shared<const User>(*std::move(user));
    Continue(pass);
  };
  Needs needs;
  if (Result<User> user = needs.Collect(decide); user.ok() && (any_mode_will_do || needs.are_met()))
    return take(std::move(user));
  const auto settle = [=](const absl::StatusOr<StoreView>& view) {
    if (!view.ok()) return take(FromMember(view.status(), false));
    Settle(pass->call, Wait::kFilter, decide, take);
  };
  AwaitView(pass->call, settle, Wait::kFilter);
}

}  // namespace

void Impersonate(const PassPtr& pass) {
  Call& call = *pass->call;
  Result<User> wanted = WantedUser(call.request);
  if (!wanted.ok()) return call.Fail(wanted.error());
  if (wanted->name.empty()) return Continue(pass);
  call.impersonator = pass->user;
  if (call.face.authorizer != nullptr) return DecideImpersonation(pass, *std::move(wanted));
  const Attributes asked{
      .user = pass->user, .verb = "impersonate", .resource = "users", .name = wanted->name};
  if (const Decision decision = DecideNow(call.face, asked); !decision.allowed)
    return call.Fail(DenialOf(asked, decision));
  pass->user = std::make_shared<const User>(ImpersonatedUser(*pass->user, *wanted));
  Continue(pass);
}

}  // namespace pintle::server::kube
