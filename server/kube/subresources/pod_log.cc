// pods/log: a container's log from the pod's kubelet, as plain text or in WebSocket messages.
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "object/model/document/path.h"
#include "object/model/formats/times.h"
#include "object/model/kinds/field_error.h"
#include "object/text.h"
#include "object/times.h"
#include "server/kube/handlers/proxy/relay.h"
#include "server/kube/handlers/settle.h"
#include "server/kube/meta/member_error.h"
#include "server/kube/request/websocket.h"
#include "server/kube/subresources/backends.h"
#include "server/kube/subresources/subresources.h"

namespace pintle::server::kube {
namespace {

constexpr std::string_view kBinaryProtocol = "binary.k8s.io";
constexpr std::string_view kBase64Protocol = "base64.binary.k8s.io";

class LogPolicy final : public RelayPolicy {
 public:
  LogPolicy(const Call& call, std::string url)
      : pod_(call.info.name), url_(std::move(url)), websocket_(net::OffersWebSocket(call.request)) {
    if (!websocket_) return;
    for (const std::string_view name : OfferedSubprotocols(call.request)) {
      if (protocol_.empty() && (name == kBinaryProtocol || name == kBase64Protocol))
        protocol_ = name;
    }
  }

  StatusError Unreachable(std::string_view why) const override {
    return {.message = StrCat("Get ", Quoted(url_), ": ", why)};
  }

  Result<Body> OnHead(int status, net::Headers& headers) override {
    if (IsRedirect(status, headers)) return Unreachable("redirects forbidden");
    headers = {};
    return status == 200 ? Body::kStream : Body::kCollect;
  }

  bool Start(const Reply& reply, int status, net::Headers headers) override {
    if (!websocket_) return RelayPolicy::Start(reply, status, reply.MakeHeaders("text/plain"));
    if (!protocol_.empty()) headers.Add("sec-websocket-protocol", protocol_);
    if (!reply.exchange->Upgrade(std::move(headers), [](const std::string& /*ignored*/) {})) {
      reply.SendError(BadRequest("incomplete WebSocket handshake"));
      return false;
    }
    if (protocol_ != kBase64Protocol) reply.exchange->UseBinaryMessages();
    return true;
  }

  std::string Encode(std::string piece) const override {
    if (protocol_ != kBase64Protocol) return piece;
    return absl::Base64Escape(piece);
  }

  // The kubelet's errors are plain text.
  void Respond(const Reply& reply, int status, net::Headers /*headers*/,
               std::string body) override {
    constexpr size_t kMaxErrorBytes = 50'000;
    if (body.size() > kMaxErrorBytes) body.resize(kMaxErrorBytes);
    if (status == 400) return reply.SendError(BadRequest(std::move(body)));
    if (status < 400 || status == 500) return reply.SendError(InternalError(std::move(body)));
    const char* reason = status == 401   ? "Unauthorized"
                         : status == 403 ? "Forbidden"
                         : status == 404 ? "NotFound"
                                         : "";
    reply.SendError(
        {.code = status, .reason = reason, .message = StrCat(body, " ( pods/log ", pod_, ")")});
  }

 private:
  const std::string pod_, url_;
  const bool websocket_;
  std::string protocol_;
};

// PodLogOptions, validated, as the kubelet's query.
Result<std::string> KubeletLogQuery(const RequestInfo& info) {
  const QueryParameters& query = info.query;
  std::vector<std::string> parameters;
  FieldErrors errors;
  for (const char* name : {"follow", "previous", "timestamps"}) {
    if (query.Flag(name)) parameters.push_back(StrCat(name, "=true"));
  }
  for (const std::string_view name : {"tailLines", "limitBytes", "sinceSeconds"}) {
    KUBE_ASSIGN_OR_RETURN(const std::optional<int64_t> number, query.Integer(name));
    if (!number) continue;
    parameters.push_back(StrCat(name, "=", *number));
    if (name == "tailLines" && *number < 0)
      AddInvalid(errors, std::string(name), *number, "must be greater than or equal to 0");
    if (name != "tailLines" && *number < 1)
      AddInvalid(errors, std::string(name), *number, "must be greater than 0");
  }
  if (const std::string_view since = query.Get("sinceTime"); !since.empty()) {
    const std::optional<absl::Time> time = ParseRfc3339(since);
    if (!time) return BadRequest(StrCat("parsing time ", Quoted(since), ": not RFC 3339"));
    parameters.push_back("sinceTime=" + net::PercentEncode(Rfc3339Seconds(*time)));
    if (!query.Get("sinceSeconds").empty())
      AddForbidden(errors, "[]", "at most one of `sinceTime` or `sinceSeconds` may be specified");
  }
  if (query.Has("stream") && query.Get("stream") != "All")
    AddForbidden(errors, "stream", "may not be specified");
  if (!errors.empty()) return InvalidKind("", "PodLogOptions", info.name, errors);
  return parameters.empty() ? std::string() : "?" + Join(parameters, "&");
}

Result<Done> OpenLog(const Call& call, const StoreView& view) {
  const RequestInfo& info = call.info;
  KUBE_ASSIGN_OR_RETURN(const std::string query, KubeletLogQuery(info));
  KUBE_ASSIGN_OR_RETURN(const Json pod, RequireObject(view, "pods", {info.name_space, info.name}));
  KUBE_ASSIGN_OR_RETURN(const std::string container,
                        ChooseContainer(pod, std::string(info.query.Get("container"))));
  if (StringAt(pod, {"spec", "nodeName"}).empty()) {
    call.reply.SendBytes(204, "text/plain", "");
    return Done{};
  }
  KUBE_ASSIGN_OR_RETURN(const Json node,
                        RealNodeOf(pod, view, StrCat("pod ", Quoted(info.name), " has no logs")));
  KUBE_ASSIGN_OR_RETURN(
      const net::HttpOrigin kubelet,
      call.face.nodes.Kubelet(node, info.query.Flag("insecureSkipTLSVerifyBackend")));
  net::HttpClientRequest request;
  request.target = StrCat("/containerLogs/", net::PercentEncode(info.name_space), "/",
                          net::PercentEncode(info.name), "/", net::PercentEncode(container), query);
  request.headers.Add("user-agent", kApiServerUserAgent);
  request.timeout = absl::Minutes(1);
  auto policy = std::make_unique<LogPolicy>(
      call, StrCat("https://", kubelet.host, ":", kubelet.port, request.target));
  Relay(call, kubelet, std::move(request), std::move(policy));
  return Done{};
}

}  // namespace

void HandlePodLog(CallPtr call) {  // NOLINT(*-value-param): the route's signature
  WithView(call, /*newest_local=*/false, [call](const absl::StatusOr<StoreView>& view) {
    call->ticket->Leave();
    if (!view.ok()) return call->reply.SendError(FromMember(view.status(), false));
    SettleResponse(call, [call, from = *view] { return OpenLog(*call, from); });
  });
}

}  // namespace pintle::server::kube
