#include "server/kube/routes.h"

#include "server/kube/controlplane/control_plane.h"
#include "server/kube/handlers/aggregation/proxy.h"
#include "server/kube/handlers/filters/flow_control.h"
#include "server/kube/handlers/filters/resolve.h"
#include "server/kube/handlers/reviews.h"
#include "server/kube/handlers/settle.h"
#include "server/kube/handlers/write/pipeline.h"
#include "server/kube/health_pages.h"
#include "server/kube/meta_pages.h"
#include "server/kube/status_pages.h"
#include "server/kube/subresources/subresources.h"

namespace pintle::server::kube {
namespace {

struct SubresourceRoute {
  void (*get)(CallPtr call) = nullptr;
  MakeOperation write = nullptr;            // for every other verb that the subresource lists
  void (*connect)(CallPtr call) = nullptr;  // instead of both
};

SubresourceRoute RouteOf(SubresourceHandler handler) {
  using enum SubresourceHandler;
  switch (handler) {
    case kStatus:
    case kApproval:
    case kFinalize:
    case kEphemeralContainers:
    case kResize:
      return {HandleGet, MakeUpdate};
    case kScale:
      return {HandleScaleGet, MakeScale};
    case kBinding:
      return {.write = MakeBinding};
    case kEviction:
      return {.write = MakeEviction};
    case kToken:
      return {.write = MakeTokenRequest};
    case kLog:
      return {.get = HandlePodLog};
    case kExec:
    case kAttach:
    case kPortForward:
      return {.connect = HandlePodStream};
    case kProxy:
      return {.connect = HandleProxy};
    case kNone:
      break;
  }
  return {};
}

void DispatchSubresource(const CallPtr& call) {
  const SubresourceRoute route = RouteOf(call->info.handler());
  if (route.connect != nullptr) return route.connect(call);
  if (call->info.verb == Verb::kGet && route.get != nullptr) return route.get(call);
  if (route.write == nullptr) return call->reply.SendError(UnknownResource());
  HandleWrite(call, route.write);
}

void AwaitApiChecks(const CallPtr& call, const RemoteApis::List& apis,
                    void (*next)(const CallPtr&)) {
  if (apis.empty()) return next(call);
  Await<Done>(
      call, {Wait::kOutside, Cause::kAggregatedApi},
      [&](auto resume) {
        call->face.control_plane->availability().Check(
            apis, call->executor(), [resume = std::move(resume)]() mutable { resume(Done{}); });
      },
      [call, next](Done) { next(call); });
}

// A client that the API has served must find it in discovery.
void DispatchRemote(const CallPtr& call) {
  if (IsLongRunning(call->attributes)) call->ticket->Leave();
  AwaitService(call, call->remote->callee, call->face.store.view(), [call] {
    if (call->face.apis.IsCurrent(*call->remote)) return PassOn(*call);
    AwaitApiChecks(call, {call->remote}, [](const CallPtr& checked) {
      if (!checked->face.control_plane->availability().IsHung(*checked->remote))
        return PassOn(*checked);
      checked->reply.SendError(ServiceUnavailable("service unavailable"));
    });
  });
}

void DispatchPage(const CallPtr& call) {
  if (HandleHealthPage(call) || HandleStatusPage(call->face, call->request, call->reply) ||
      call->face.pages->Handle(call) || ConfirmNotFound(call))
    return;
  call->reply.SendError(UnknownResource());
}

bool ReadsOnlyTheStore(const Call& call) {
  return call.remote == nullptr &&
         (call.request.method == "GET" || call.request.method == "HEAD") &&
         !(call.has_resource() && IsRelayed(call.info.handler()));
}

}  // namespace

void Dispatch(const CallPtr& call) {
  if (call->face.options.is_read_only && !ReadsOnlyTheStore(*call))
    return call->reply.SendError(
        BadRequest("this server shows the past: it is read-only, and calls no other server"));
  if (call->remote != nullptr) return DispatchRemote(call);
  if (call->refusal) return call->reply.SendError(*call->refusal);
  const std::string& path = call->request.path;
  // An available API is not reported as stale just because this member has not checked it yet.
  if ((path == "/apis" || path == "/apis/") && !call->face.options.is_read_only)
    return AwaitApiChecks(call, call->face.apis.Unchecked(), DispatchPage);
  if (!call->has_resource()) return DispatchPage(call);
  // It was for an aggregated API when it arrived. No handler may take it for one without a body.
  if (call->request.streamed_body && call->info.handler() != SubresourceHandler::kProxy)
    return call->reply.SendError(TooManyRequests("The APIService has changed."));
  if (call->resource().is_review) return HandleReview(call);
  if (call->resource().make_all != nullptr) return HandleMade(call);
  if (call->info.handler() != SubresourceHandler::kNone) return DispatchSubresource(call);
  switch (call->info.verb) {
    case Verb::kGet:
      return HandleGet(call);
    case Verb::kList:
      return HandleList(call);
    case Verb::kWatch:
      call->ticket->Leave();
      return HandleWatch(call);
    case Verb::kCreate:
      return HandleWrite(call, MakeCreate);
    case Verb::kUpdate:
    case Verb::kPatch:
      return HandleWrite(call, MakeUpdate);
    case Verb::kDelete:
      return HandleWrite(call, MakeDelete);
    case Verb::kDeleteCollection:
      return HandleDeleteCollection(call);
    case Verb::kNone:
      return call->reply.SendError(MethodNotAllowed());
  }
}

}  // namespace pintle::server::kube
