#include "server/kube/handlers/filters/authentication.h"

#include <utility>

#include "absl/strings/escaping.h"
#include "base/log.h"
#include "net/io/few_per_second.h"
#include "server/kube/handlers/settle.h"
#include "server/kube/metrics/api_metrics.h"
#include "server/kube/metrics/measured_exchange.h"
#include "server/kube/request/websocket.h"

namespace pintle::server::kube {
namespace {

const UserPtr& AnonymousUser() {
  static const UserPtr& user = *new UserPtr(std::make_shared<const User>(User::Anonymous()));
  return user;
}

void RejectCredentials(Call& call, const StatusError& error) {
  constexpr size_t kMaxLoggedCauseBytes = 512;  // it may quote claims
  static net::FewPerSecond log_lines;
  if (error.code == 401 && log_lines.Take()) {
    base::LogWarning("unable to authenticate a request from {}: {}", call.request.peer,
                     absl::Utf8SafeCHexEscape(error.cause.substr(0, kMaxLoggedCauseBytes)));
  }
  call.Fail(error);
}

void TakeUser(const PassPtr& pass, Result<UserPtr> user) {
  Call& call = *pass->call;
  if (!user.ok()) return RejectCredentials(call, user.error());
  if (*user == nullptr && !call.face.options.authentication.AllowsAnonymous(call.request.path))
    return RejectCredentials(call, Unauthorized("it has no credentials"));
  pass->user = *user == nullptr ? AnonymousUser() : *std::move(user);
  Continue(pass);
}

}  // namespace

void Authenticate(const PassPtr& pass) {
  Call& call = *pass->call;
  if (call.face.authenticator == nullptr) {
    pass->user = AnonymousUser();
    return Continue(pass);
  }
  AwaitSettled<UserPtr>(
      pass->call, {Wait::kFilter, Cause::kAuthentication},
      [&call](auto resume) {
        call.face.authenticator->Authenticate(call.request, call.executor(), std::move(resume));
      },
      [pass](Result<UserPtr> user) { TakeUser(pass, std::move(user)); });
}

void NoteRequester(const PassPtr& pass) {
  Call& call = *pass->call;
  if (std::exchange(call.has_requester, true)) return Continue(pass);
  call.measured->NoteRequester(pass->user);
  if (call.audit != nullptr) {
    call.audit->user = pass->user;
    NoteReceived(*call.audit, *call.face.options.audit);
  }
  if (call.face.authenticator == nullptr) {
    call.reply.exchange->IdentifyClient("");
  } else if (pass->user->name != User::Anonymous().name) {
    call.reply.exchange->IdentifyClient(pass->user->name);
    call.reply.exchange->AssignConnection(call.face.flow.AccountOf(*pass->user));
  }
  // The certificate behind a web UI session lasts hours, and would raise the alert on expiry.
  if (const auto& shown = call.request.certificate;
      shown != nullptr && !call.request.headers.Has("cookie"))
    call.face.metrics->RecordClientCertificate(shown->not_after - call.now());
  Continue(pass);
}

void AdoptUser(const PassPtr& pass) {
  Call& call = *pass->call;
  call.info.user = call.attributes.user = pass->user;
  call.measured->NoteUser(*pass->user);
  call.verdicts.authenticated = call.monotonic_now();
  if (call.audit != nullptr && call.restarts == 0 && pass->user != call.audit->user)
    call.audit->impersonated = pass->user;
  Continue(pass);
}

void RejectCrossSiteWebSocket(const PassPtr& pass) {
  Call& call = *pass->call;
  if (!IsCrossSiteWebSocket(call.request, call.face.authenticator != nullptr))
    return Continue(pass);
  call.Fail({.code = 403,
             .reason = "Forbidden",
             .message = "WebSocket connections are only accepted from local origins"});
}

}  // namespace pintle::server::kube
