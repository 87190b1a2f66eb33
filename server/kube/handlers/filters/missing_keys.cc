#include "server/kube/handlers/filters/missing_keys.h"

#include <memory>
#include <string>
#include <utility>

#include "server/kube/handlers/await.h"
#include "server/kube/metrics/measured_exchange.h"

namespace pintle::server::kube {
namespace {

// Credentials, roles, a CRD, admission rules and the object may each need one.
constexpr int kMaxKeyWaits = 5;

// False: the error is to be sent.
bool DeferError(const CallPtr& call, const StatusError& error) {
  if (call->measured->has_started() || call->rechecks == Rechecks::kNothing) return false;
  // These come from code that takes what it cannot read for absent. Neither follows a write.
  const bool is_blind =
      (error.code == 403 || (error.code == 404 && !call->has_resource())) && call->may_be_blind();
  if (!is_blind && !error.awaits_key && !error.unreadable_guard) return false;
  const bool has_met_pending = call->face.store.key_misses().pending != call->key_misses.pending;
  if (has_met_pending && call->key_waits < kMaxKeyWaits) {
    const auto again = std::make_shared<Call>(*call);
    call->is_ended = true;
    again->is_ended = false;
    ++again->key_waits;
    AwaitKeys(again, Wait::kFilter, [again] { Restart(again); });
    return true;
  }
  if (!is_blind) return false;
  Reply reply = call->reply;
  reply.defer_error = nullptr;
  reply.SendError(KeysUnavailable());
  return true;
}

}  // namespace

void DeferErrorsForKeys(const PassPtr& pass) {
  Call& call = *pass->call;
  call.key_misses = call.face.store.key_misses();
  call.reply.defer_error = [weak = std::weak_ptr(pass->call)](const StatusError& error) {
    const CallPtr alive = weak.lock();
    return alive != nullptr && DeferError(alive, error);
  };
  Continue(pass);
}

bool LacksServerState(const Call& call) {
  if (!call.face.store.uses_kms()) return false;
  call.face.kinds.registry();
  call.face.apis.All();
  return call.may_be_blind();
}

void RejectPartialDiscovery(const PassPtr& pass) {
  Call& call = *pass->call;
  const std::string& path = call.request.path;
  const bool is_discovery = !call.has_resource() && call.remote == nullptr &&
                            (path.starts_with("/apis") || path.starts_with("/openapi"));
  if (is_discovery && !(call.face.kinds.registry()->is_complete() && call.face.apis.IsComplete()))
    return call.Fail(KeysUnavailable());
  Continue(pass);
}

}  // namespace pintle::server::kube
