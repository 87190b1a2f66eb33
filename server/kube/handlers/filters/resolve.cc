#include "server/kube/handlers/filters/resolve.h"

#include <optional>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_replace.h"
#include "object/text.h"
#include "server/kube/handlers/filters/flow_control.h"
#include "server/kube/handlers/filters/request_labels.h"
#include "server/kube/handlers/settle.h"
#include "server/kube/meta/member_error.h"

namespace pintle::server::kube {
namespace {

// "/api/v1/pods" → {"", "v1", "pods"}; "/apis/apps/v1/deployments/x" → {"apps", "v1", …}.
struct ApiPath {
  std::string_view group, version, rest;
};

bool SplitApiPath(std::string_view path, ApiPath& api) {
  if (path.starts_with("/apis/")) {
    path.remove_prefix(6);
    const size_t slash = path.find('/');
    if (slash == 0 || slash == std::string_view::npos) return false;
    api.group = path.substr(0, slash);
    path.remove_prefix(slash + 1);
  } else if (path.starts_with("/api/")) {
    path.remove_prefix(5);
  } else {
    return false;
  }
  const size_t slash = path.find('/');
  if (slash == std::string_view::npos || (api.group.empty() && path.substr(0, slash) != "v1"))
    return false;
  api.version = path.substr(0, slash);
  api.rest = path.substr(slash + 1);
  return api.rest.find_first_not_of('/') != std::string_view::npos;
}

bool IsHealthPath(std::string_view path) {
  const std::string_view page = path.substr(0, path.find('/', 1));
  return page == "/livez" || page == "/readyz" || page == "/healthz" || page == "/version";
}

// Whether a CRD or an APIService could make the path exist.
bool MayBeAdded(std::string_view path) {
  return path.starts_with("/apis/") || path.starts_with("/openapi/v3/apis/");
}

// Clients take a resource that is not found, or that discovery does not list, for gone.
bool DependsOnAllApis(const Call& call) {
  const std::string& path = call.request.path;
  return !call.has_resource() && call.remote == nullptr &&
         (path.starts_with("/apis") || path.starts_with("/openapi"));
}

// nullopt: served in every state.
std::optional<replica::Access> AccessOf(const Call& call) {
  using enum replica::Access;
  const std::string_view path = call.request.path;
  const bool accepts_local_copy = call.origin == Origin::kOutageView;
  if (path.starts_with("/api")) return accepts_local_copy ? kLocalCopy : kObjects;
  if (IsHealthPath(path)) return std::nullopt;
  if (!accepts_local_copy && path != "/metrics" && path != "/metrics/slis") return kObjects;
  if (call.face.authorizer == nullptr) return std::nullopt;
  return kStatus;
}

Attributes ResolveTarget(Call& call) {
  const net::HttpRequest& request = call.request;
  call.info = {};
  call.refusal.reset();
  call.remote = call.face.apis.Find(request.path);
  ApiPath path;
  if (!SplitApiPath(request.path, path)) {
    if (DependsOnAllApis(call)) {
      call.face.kinds.registry();
      call.face.apis.All();
    }
    std::string decoded;
    const bool is_valid = net::PercentDecode(request.path, /*plus_is_space=*/false, decoded);
    return AttributesOfPath(nullptr, request.method, is_valid ? decoded : request.path);
  }
  if (call.remote == nullptr) {
    call.registry = call.face.kinds.registry();
    Result<RequestInfo> info =
        ParseResourceRequest(*call.registry, path.group, path.version, path.rest, request);
    if (info.ok()) return AttributesOf(call.info = *std::move(info));
    call.refusal = std::move(info).error();
  }
  return AttributesOfUnknown(nullptr, request, path.group, path.version, path.rest);
}

}  // namespace

// Apart from slashes, only characters that need no escape (RFC 3986, section 6.2.2.2), so that
// whoever decodes the path afterwards finds the same segments.
void NormalizePath(net::HttpRequest& request) {
  const std::string& path = request.path;
  if (path.find('%') == std::string::npos) return;
  absl::StrReplaceAll({{"%2F", "/"}, {"%2f", "/"}}, &request.path);
  ApiPath api;
  std::string normal, decoded;
  if ((SplitApiPath(path, api) && path.find('%') >= path.size() - api.rest.size()) ||
      !net::PercentDecode(path, /*plus_is_space=*/false, decoded))
    return;
  for (size_t at = 0; const char each : decoded) {
    const size_t length = path[at] == '%' ? 3 : 1;
    const bool is_unreserved =
        absl::ascii_isalnum(each) || std::string_view("-._~").find(each) != std::string_view::npos;
    normal += is_unreserved ? std::string(1, each) : path.substr(at, length);
    at += length;
  }
  request.path = std::move(normal);
}

bool IsBodyRelayed(FaceContext& face, const net::HttpRequest& head) {
  // Some HTTP/2 clients end a GET with an empty frame, and few backends expect chunks with a GET.
  if ((head.method == "GET" || head.method == "HEAD") && !head.headers.Has("content-length"))
    return false;
  if (face.apis.Find(head.path) != nullptr) return true;
  ApiPath path;
  if (!Contains(head.path, "/proxy") || !SplitApiPath(head.path, path)) return false;
  const RegistryPtr registry = face.kinds.registry();
  const Result<RequestInfo> info =
      ParseResourceRequest(*registry, path.group, path.version, path.rest, head);
  return info.ok() && info->handler() == SubresourceHandler::kProxy;
}

void Resolve(const PassPtr& pass) {
  Call& call = *pass->call;
  call.attributes =
      *call.routing.Collect([&]() -> Result<Attributes> { return ResolveTarget(call); });
  if (!call.has_documents) call.measured->Label(LabelsOf(call));  // else it may be on a worker
  if (call.audit != nullptr) {
    const base::MutexLock lock(call.audit->mutex);
    call.audit->wanted = call.attributes;
    call.audit->is_long_running = IsLongRunning(call.attributes);
  }
  Continue(pass);
}

void AwaitServing(const PassPtr& pass) {
  Store& store = pass->call->face.store;
  const std::optional<replica::Access> access = AccessOf(*pass->call);
  if (!access || store.Serves(*access)) return Continue(pass);
  LimitWaitBeforeAdmit(pass->call);
  Await<absl::Status>(
      pass->call, {Wait::kFilter, Cause::kCluster},
      [&](auto resume) { store.WhenServing(*access, std::move(resume)); },
      [pass](const absl::Status& status) {
        if (!status.ok()) return pass->call->Fail(FromMember(status, /*was_write=*/false));
        pass->began_in_step = pass->call->face.store.in_step();
        Resolve(pass);  // by the CRDs that it has now
      });
}

bool ConfirmNotFound(const CallPtr& call) {
  if (!MayBeAdded(call->request.path) || std::exchange(call->is_confirmed, true)) return false;
  const auto restart = [call](const absl::StatusOr<StoreView>& view) {
    view.ok() ? Restart(call) : call->Fail(FromMember(view.status(), /*was_write=*/false));
  };
  AwaitView(call, restart, Wait::kFilter);
  return true;
}

void ConfirmUnknownResource(const PassPtr& pass) {
  const std::optional<StatusError>& refusal = pass->call->refusal;
  if (!refusal || refusal->code != 404 || !ConfirmNotFound(pass->call)) Continue(pass);
}

void SettleRouting(const PassPtr& pass) {
  const CallPtr& call = pass->call;
  if (call->routing.are_met() || !DependsOnAllApis(*call)) return Continue(pass);
  AwaitNeeds(call, Wait::kFilter, call->routing, [call](Result<Needs> met) {
    if (!met.ok()) return call->Fail(met.error());
    call->routing = *std::move(met);
    Restart(call);
  });
}

void Negotiate(const PassPtr& pass) {
  Call& call = *pass->call;
  if (!call.has_resource()) return Continue(pass);
  Result<ResponseForm> form = NegotiateForm(call.request, call.info);
  if (!form.ok()) return call.Fail(form.error());
  call.form = *std::move(form);
  call.reply.pretty = call.form.pretty;
  call.reply.encoding = call.form.encoding;
  if (!call.resource().deprecation.empty()) {
    call.reply.warnings.push_back(call.resource().deprecation);
    Annotate(call.audit.get(), "k8s.io/deprecated", "true");
  }
  Continue(pass);
}

}  // namespace pintle::server::kube
