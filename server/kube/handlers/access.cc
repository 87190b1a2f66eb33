#include "server/kube/handlers/access.h"

#include <utility>

#include "server/kube/meta/member_error.h"

namespace pintle::server::kube {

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
  auto decide = [&face = call->face, attributes = std::move(attributes)]() -> Result<Decision> {
    return DecideNow(face, attributes);
  };
  auto settle = [=, decide = std::move(decide), next = std::move(next)](const auto& view) mutable {
    if (!view.ok()) return next(FromMember(view.status(), false));
    Settle(call, wait, std::move(decide), std::move(next));
  };
  AwaitView(call, std::move(settle), wait);
}

StatusError DenialOf(const Attributes& attributes, const Decision& decision) {
  return decision.has_failed ? InternalError(decision.reason)
                             : ForbiddenTo(attributes, decision.reason);
}

}  // namespace pintle::server::kube
