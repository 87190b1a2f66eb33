#include "server/kube/handlers/access.h"

#include <algorithm>
#include <utility>

#include "absl/strings/escaping.h"
#include "base/log.h"
#include "net/io/few_per_second.h"
#include "server/kube/selection/index_set.h"

namespace pintle::server::kube {
namespace {

bool MayBeAnonymous(const AuthenticationOptions& options, const std::string& path) {
  return options.anonymous &&
         (options.anonymous_paths.empty() || std::ranges::count(options.anonymous_paths, path) > 0);
}

void RejectCredentials(const Reply& reply, const std::string& peer, const StatusError& error) {
  constexpr size_t kMaxLoggedCauseBytes = 512;  // it may quote claims
  static net::FewPerSecond log_lines;
  if (error.code == 401 && log_lines.Take()) {
    base::LogWarning("unable to authenticate a request from {}: {}", peer,
                     absl::Utf8SafeCHexEscape(error.cause.substr(0, kMaxLoggedCauseBytes)));
  }
  reply.SendError(error);
}

}  // namespace

void Identify(FaceContext& face, const net::HttpRequest& request, const Reply& reply,
              absl::AnyInvocable<void(UserPtr)> next) {
  static const UserPtr& anonymous = *new UserPtr(std::make_shared<const User>(User::Anonymous()));
  if (face.authenticator == nullptr) return next(anonymous);
  face.authenticator->Authenticate(
      request, reply.exchange->executor(),
      [reply, &peer = request.peer,
       may_be_anonymous = MayBeAnonymous(face.options.authentication, request.path),
       next = std::move(next)](Result<UserPtr> user) mutable {
        if (!user.ok()) return RejectCredentials(reply, peer, user.error());
        if (*user != nullptr) return next(*std::move(user));
        if (!may_be_anonymous)
          return RejectCredentials(reply, peer, Unauthorized("it has no credentials"));
        next(anonymous);
      });
}

namespace {

// What etcd's clients must prove, nobody is to get around by asking here.
Decision WithoutAuthorizer(FaceContext& face, const Attributes& attributes) {
  if (attributes.is_path() || !face.member.auth_enabled()) return {.allowed = true};
  return {
      .reason =
          "etcd's authentication is enabled, but this API has no authentication configured: start "
          "it with --keyring, or with --api-authorization-mode=RBAC and an authentication method"};
}

}  // namespace

void IsAllowed(FaceContext& face, Attributes attributes, net::Executor& executor,
               absl::AnyInvocable<void(Result<Decision>)> done) {
  if (face.authorizer == nullptr) return done(WithoutAuthorizer(face, attributes));
  Decision decision = face.authorizer->Authorize(attributes);
  if (decision.allowed) return done(std::move(decision));
  face.member.LinearizableRead([&face, &executor, attributes = std::move(attributes),
                                done = std::move(done)](const auto& view) mutable {
    executor.Post([&face, &executor, attributes = std::move(attributes), done = std::move(done),
                   status = view.status()]() mutable {
      if (!status.ok()) return done(FromMember(status, false));
      face.authorizer->Ask(attributes, executor,
                           [done = std::move(done)](Decision decided) mutable {
                             if (decided.is_overloaded) return done(Overloaded());
                             done(std::move(decided));
                           });
    });
  });
}

void AfterPodIndex(FaceContext& face, net::Executor& executor, absl::AnyInvocable<void()> next) {
  if (face.authorizer == nullptr) return next();
  const std::shared_ptr<CollectionIndex> index = face.indexes->Of(*FindResource("", "v1", "pods"));
  index->RunOn(executor);
  if (!index->is_loading()) return next();
  index->NotifyAt(face.member.view()->revision(), [index = index, home = executor.Share(),
                                                   next = std::move(next)]() mutable {
    home->Post([index = std::move(index), next = std::move(next)]() mutable { next(); });
  });
}

void Authorize(FaceContext& face, Attributes attributes, const Reply& reply,
               absl::AnyInvocable<void()> next, std::shared_ptr<AuditRecord> audit) {
  const Attributes same = attributes;
  IsAllowed(face, std::move(attributes), reply.exchange->executor(),
            [same, reply, audit = std::move(audit),
             next = std::move(next)](Result<Decision> decision) mutable {
              if (!decision.ok()) return reply.SendError(decision.error());
              if (audit != nullptr) NoteAuthorization(*audit, decision->allowed, decision->reason);
              if (decision->has_failed) return reply.SendError(InternalError(decision->reason));
              if (!decision->allowed) return reply.SendError(ForbiddenTo(same, decision->reason));
              next();
            });
}

}  // namespace pintle::server::kube
