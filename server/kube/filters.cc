#include "server/kube/filters.h"

#include <utility>

#include "net/io/few_per_second.h"
#include "server/kube/authorization/default_policy.h"
#include "server/kube/authorization/node_authorizer.h"
#include "server/kube/controlplane/control_plane.h"
#include "server/kube/handlers/access.h"
#include "server/kube/handlers/filters/authentication.h"
#include "server/kube/handlers/filters/compression.h"
#include "server/kube/handlers/filters/flow_control.h"
#include "server/kube/handlers/filters/impersonation.h"
#include "server/kube/handlers/filters/large_body.h"
#include "server/kube/handlers/filters/offload.h"
#include "server/kube/handlers/filters/resolve.h"
#include "server/kube/metrics/measured_exchange.h"
#include "server/kube/routes.h"
#include "server/kube/selection/index_set.h"

namespace pintle::server::kube {
namespace {

void RejectForeignStore(const PassPtr& pass);
void AwaitNodeGraph(const PassPtr& pass);
void AwaitDefaultRoles(const PassPtr& pass);
void Authorize(const PassPtr& pass);
void AwaitDefaultObjects(const PassPtr& pass);
void NoteLegacyToken(const PassPtr& pass);
void AuthorizeAgain(const PassPtr& pass);

// clang-format off
constexpr Filter kFilters[] = {
    Resolve,
    HoldBody,
    AwaitServing,
    RejectForeignStore,
    Authenticate,
    NoteRequester,
    NoteLegacyToken,
    Impersonate,
    AdoptUser,
    RejectCrossSiteWebSocket,
    ConfirmUnknownResource,
    Negotiate,
    Admit,
    AllowCompression,
    MeterCpu,
    GatherHeartbeats,
    AwaitNodeGraph,
    AwaitDefaultRoles,
    Authorize,
    SettleRouting,
    TakeSeat,
    RejectLargeBody,
    AwaitDefaultObjects,
    ReserveAndOffload,
};
// clang-format on

// After a wait (Rechecks).
constexpr Filter kFullRecheck[] = {Authenticate, Impersonate, AuthorizeAgain};
constexpr Filter kAuthorizationRecheck[] = {AuthorizeAgain};

// Before authentication, which would trust the other server's tokens and role bindings.
void RejectForeignStore(const PassPtr& pass) {
  Call& call = *pass->call;
  if (call.request.path.starts_with("/api") && call.face.store.IsForeign())
    return call.Fail(ServiceUnavailable(kForeignStoreMessage));
  Continue(pass);
}

// Its Secret gets today's date, for which the request does not wait.
void NoteLegacyToken(const PassPtr& pass) {
  if (pass->user->legacy_token == User::LegacyToken::kNone) return Continue(pass);
  Call& call = *pass->call;
  static net::FewPerSecond rounds;  // the label may be unwritable
  if (call.face.tokens->HasUsedSecrets() && rounds.Take()) call.face.control_plane->RunSoon();
  if (pass->user->legacy_token == User::LegacyToken::kGenerated)
    call.reply.warnings.emplace_back(
        "Use tokens from the TokenRequest API or manually created secret-based tokens instead of "
        "auto-generated secret-based tokens.");
  Continue(pass);
}

// The node authorizer would hold up the thread to load them.
void AwaitIndexes(const PassPtr& pass, std::vector<const Resource*> resources) {
  if (resources.empty()) return Continue(pass);
  Call& call = *pass->call;
  const std::shared_ptr<CollectionIndex> index = call.face.indexes->Of(*resources.back());
  resources.pop_back();
  index->RunOn(call.executor());
  if (!index->is_loading()) return AwaitIndexes(pass, std::move(resources));
  Await<Done>(
      pass->call, {Wait::kFilter, Cause::kIndex},
      [&](auto resume) {
        index->NotifyAt(call.face.store.view().revision(),
                        [resume = std::move(resume)]() mutable { resume(Done{}); });
      },
      [pass, index, resources](Done) { AwaitIndexes(pass, resources); });
}

void AwaitNodeGraph(const PassPtr& pass) {
  const Call& call = *pass->call;
  if (call.face.authorizer == nullptr || !NodeOf(*pass->user)) return Continue(pass);
  AwaitIndexes(pass, IndexesOfSearch(call.attributes));
}

// If that fails, so will the request.
void AwaitBootstrap(const PassPtr& pass, Wait wait) {
  Call& call = *pass->call;
  Await<Result<Done>>(
      pass->call, {wait, Cause::kCluster},
      [&call](auto resume) {
        call.face.control_plane->EnsureBootstrapped(call.executor(), std::move(resume));
      },
      [pass](const Result<Done>&) { Continue(pass); });
}

// Nobody is denied before the rights exist that every cluster gives.
void AwaitDefaultRoles(const PassPtr& pass) {
  FaceContext& face = pass->call->face;
  const bool is_sure = face.authorizer == nullptr || face.control_plane->is_bootstrapped() ||
                       DecideNow(face, pass->call->attributes).allowed ||
                       IsProbeOfUnclaimedStore(*pass->call);
  is_sure ? Continue(pass) : AwaitBootstrap(pass, Wait::kFilter);
}

void TakeDecision(const PassPtr& pass, const Result<Decision>& decision) {
  Call& call = *pass->call;
  if (!decision.ok()) return call.Fail(decision.error());
  if (call.audit != nullptr) NoteAuthorization(*call.audit, decision->allowed, decision->reason);
  if (!decision->allowed) return call.Fail(DenialOf(call.attributes, *decision));
  call.verdicts.authorized = call.monotonic_now();
  call.verdicts.in_step = pass->began_in_step;
  Continue(pass);
}

void Authorize(const PassPtr& pass) {
  Call& call = *pass->call;
  call.attributes.user = pass->user;
  if (Decision decision = DecideNow(call.face, call.attributes); decision.allowed)
    return TakeDecision(pass, std::move(decision));
  if (IsPublicInfo(call.request.path) && IsProbeOfUnclaimedStore(call)) return Continue(pass);
  AwaitDecision(pass->call, Wait::kFilter, call.attributes,
                [pass](const Result<Decision>& decision) { TakeDecision(pass, decision); });
}

// Not if the wait was for this verdict: a slow webhook would be asked twice.
void AuthorizeAgain(const PassPtr& pass) {
  Verdicts& verdicts = pass->call->verdicts;
  verdicts.authenticated = pass->call->monotonic_now();
  verdicts.Holds(verdicts.authorized, verdicts.authenticated) ? Continue(pass) : Authorize(pass);
}

void AwaitDefaultObjects(const PassPtr& pass) {
  Call& call = *pass->call;
  ControlPlane& control_plane = *call.face.control_plane;
  if (call.face.flow.TakeChange() && control_plane.is_bootstrapped()) control_plane.RunSoon();
  if (!call.has_resource()) return Continue(pass);
  if (call.audit != nullptr && !call.has_documents)
    call.audit->relayed = IsRelayed(call.info.handler());
  control_plane.NoteApiUse();
  if (control_plane.is_bootstrapped() || !call.face.store.serves_objects()) return Continue(pass);
  AwaitBootstrap(pass, Wait::kRead);
}

void RunFilters(const CallPtr& call) {
  Continue(std::make_shared<FilterPass>(
      FilterPass{.call = call, .rest = kFilters, .done = [call = call] { Dispatch(call); }}));
}

}  // namespace

void Receive(FaceContext& face, net::HttpRequest request,
             std::shared_ptr<net::HttpExchange> exchange, Origin origin) {
  const auto call = std::make_shared<Call>(Call{face, std::move(request), origin});
  call->reply.encoding = EncodingOfPages(call->request);
  if (face.options.compresses_responses && AcceptsGzip(call->request))
    exchange = call->compressing = std::make_shared<CompressingExchange>(std::move(exchange), face);
  call->reply.exchange = call->measured = std::make_shared<MeasuredExchange>(
      std::move(exchange), call->compressing.get(), face.metrics, call->request);
  // The web UI learns from a 404 that its user is authorized.
  if (origin == Origin::kOutageView && call->request.path.starts_with("/page/"))
    call->measured->LeaveOutOfTotals();
  if (const KubeOptions& options = face.options; options.audit != nullptr) {
    call->audit = BeginAudit(call->request, options.audit_policy.get(), call->now());
    call->reply.exchange = Audited(call->measured, call->audit, options.audit, options.now);
  }
  if (origin == Origin::kLargeBody) call->reply.exchange = RespondingTooLarge(call->reply.exchange);
  NormalizePath(call->request);
  RunFilters(call);
}

void Reauthorize(const CallPtr& call, absl::AnyInvocable<void()> next) {
  const bool is_full = call->rechecks == Rechecks::kEverything;
  Continue(std::make_shared<FilterPass>(
      FilterPass{.call = call,
                 .rest = is_full ? std::span<const Filter>(kFullRecheck) : kAuthorizationRecheck,
                 .done = std::move(next),
                 .user = call->info.user}));
}

void Restart(const CallPtr& call) {
  constexpr int kMaxRestarts = 20;
  if (call->restarts == kMaxRestarts)
    return call->Fail(TooManyRequests("The CustomResourceDefinition keeps changing."));
  const auto again = std::make_shared<Call>(*call);
  call->is_ended = true;
  ++again->restarts;
  again->rechecks = Rechecks::kEverything;
  again->reply.warnings.clear();
  RunFilters(again);
}

}  // namespace pintle::server::kube
