#include "server/kube/handlers/recheck.h"

#include "server/kube/resources/structural/custom_shape.h"

namespace pintle::server::kube {
namespace {

// About what replication takes anyway. Most requests are quicker, and are authorized only once.
constexpr absl::Duration kAuthorizationLifetime = absl::Milliseconds(100);

}  // namespace

std::optional<int64_t> CurrentCrdRevision(const Call& call) {
  const Resource& own = call.resource();
  if (own.crd == nullptr) return 0;
  const RegistryPtr registry = call.face.kinds.registry();
  if (registry == call.registry) return own.crd->revision;
  const Resource* current = registry->Find(own.group, own.version, own.plural);
  if (current == nullptr || current->crd == nullptr) return std::nullopt;
  const CustomDefinition& crd = *current->crd;
  if (crd.identity != own.crd->identity || crd.is_terminating != own.crd->is_terminating)
    return std::nullopt;
  return crd.revision;
}

bool AuthorizationIsOld(const Call& call) {
  return !call.authorized.in_step || call.now() - call.authorized.at >= kAuthorizationLifetime;
}

}  // namespace pintle::server::kube
