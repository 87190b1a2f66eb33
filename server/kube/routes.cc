#include "server/kube/routes.h"

#include "server/kube/handlers/reviews.h"
#include "server/kube/handlers/write/pipeline.h"
#include "server/kube/subresources/subresources.h"

namespace pintle::server::kube {
namespace {

struct SubresourceRoute {
  void (*get)(CallPtr call);  // null: a GET goes through the pipeline, too (a WebSocket upgrade)
  MakeOperation write;        // for every other verb that the subresource lists
};

SubresourceRoute RouteOf(SubresourceHandler handler) {
  using enum SubresourceHandler;
  switch (handler) {
    case kStatus:
    case kApproval:
    case kFinalize:
      return {HandleGet, MakeUpdate};
    case kScale:
      return {HandleScaleGet, MakeScale};
    case kBinding:
      return {nullptr, MakeBinding};
    case kEviction:
      return {nullptr, MakeEviction};
    case kToken:
      return {nullptr, MakeTokenRequest};
    case kLog:
      return {HandlePodLog, nullptr};
    case kExec:
    case kPortForward:
      return {nullptr, MakePodConnection};
    case kNone:
      break;
  }
  return {nullptr, nullptr};
}

void DispatchSubresource(const CallPtr& call) {
  const SubresourceRoute route = RouteOf(call->info.handler());
  if (call->info.verb == Verb::kGet && route.get != nullptr) return route.get(call);
  if (route.write == nullptr) return call->reply.SendError(UnknownResource());
  HandleWrite(call, route.write);
}

}  // namespace

void Dispatch(const CallPtr& call) {
  if (call->resource().is_review) return HandleReview(call);
  if (call->resource().make_all != nullptr) return HandleMade(call);
  if (call->info.subresource != nullptr) return DispatchSubresource(call);
  switch (call->info.verb) {
    case Verb::kGet:
      return HandleGet(call);
    case Verb::kList:
      return HandleList(call);
    case Verb::kWatch:
      call->turn.reset();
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
  }
}

}  // namespace pintle::server::kube
