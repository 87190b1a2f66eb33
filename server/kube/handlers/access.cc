#include "server/kube/handlers/access.h"

#include <utility>

namespace pintle::server::kube {
namespace {

void DecideFinally(FaceContext& face, Attributes attributes, net::Executor& executor,
                   absl::AnyInvocable<void(Result<Decision>)> done) {
  face.store.Read(ResumeOn(executor, [&face, &executor, attributes = std::move(attributes),
                                      done = std::move(done)](const auto& view) mutable {
    if (!view.ok()) return done(FromMember(view.status(), false));
    face.authorizer->Ask(attributes, executor, [done = std::move(done)](Decision decided) mutable {
      if (decided.is_overloaded) return done(Overloaded());
      done(std::move(decided));
    });
  }));
}

}  // namespace

Decision DecideNow(FaceContext& face, const Attributes& attributes) {
  if (face.authorizer != nullptr) return face.authorizer->Authorize(attributes);
  // What etcd's clients must prove, nobody is to get around by asking here.
  if (attributes.is_path() || !face.store.has_etcd_authentication()) return {.allowed = true};
  return {
      .reason =
          "etcd's authentication is enabled, but this API has no authentication configured: start "
          "it with --keyring, or with --api-authorization-mode=RBAC and an authentication method"};
}

void AwaitDecision(const CallPtr& call, Wait wait, Attributes attributes,
                   absl::AnyInvocable<void(Result<Decision>)> next) {
  Decision decision = DecideNow(call->face, attributes);
  if (decision.allowed || call->face.authorizer == nullptr) return next(std::move(decision));
  Await<Result<Decision>>(
      call, wait,
      [&](auto resume) {
        DecideFinally(call->face, std::move(attributes), call->executor(), std::move(resume));
      },
      std::move(next));
}

StatusError DenialOf(const Attributes& attributes, const Decision& decision) {
  return decision.has_failed ? InternalError(decision.reason)
                             : ForbiddenTo(attributes, decision.reason);
}

}  // namespace pintle::server::kube
