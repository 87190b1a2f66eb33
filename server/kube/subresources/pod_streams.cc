// pods/exec, attach and portforward: the client's upgrade request goes to the pod's kubelet, and
// the two then speak SPDY or WebSocket to each other.
#include <memory>
#include <utility>
#include <vector>

#include "object/model/document/path.h"
#include "object/text.h"
#include "server/kube/handlers/proxy/forwarding.h"
#include "server/kube/handlers/proxy/relay.h"
#include "server/kube/subresources/backends.h"
#include "server/kube/subresources/connect.h"
#include "server/kube/subresources/subresources.h"

namespace pintle::server::kube {
namespace {

// The option's name in the API, and at the kubelet.
constexpr std::pair<const char*, const char*> kStreamFlags[] = {
    {"stderr", "error"}, {"stdin", "input"}, {"stdout", "output"}, {"tty", "tty"}};

class PodStreamPolicy final : public RelayPolicy {
 public:
  StatusError Unreachable(std::string_view why) const override {
    return {.message = StrCat("error dialing backend: ", why)};
  }

  Result<Body> OnHead(int status, net::Headers& headers) override {
    if (status != 101 && status < 400)
      return StatusError{.message = StrCat("invalid upgrade response: status code ", status)};
    headers = ForwardedHeaders(headers, Cookies::kDrop);
    return Body::kCollect;
  }
};

Result<Json> PortForwardOptions(const QueryParameters& query) {
  Json options = Json::object();
  for (const std::string& list : query.All("ports")) {
    for (const std::string_view text : Split(list, ',')) {
      int64_t port = 0;
      if (!ParseInteger(text, port) || port < 0 || port > 65535)
        return BadRequest(StrCat("cannot convert to []int32: strconv.ParseUint: parsing ",
                                 Quoted(text), ": invalid syntax"));
      options["ports"].push_back(port);
    }
  }
  return options;
}

Result<Json> StreamOptions(const RequestInfo& info) {
  if (info.handler() == SubresourceHandler::kPortForward) return PortForwardOptions(info.query);
  Json options = Json::object();
  for (const auto& [name, at_kubelet] : kStreamFlags) {
    if (info.query.Flag(name)) options[name] = true;
  }
  if (info.query.Has("container")) options["container"] = info.query.Get("container");
  if (info.handler() == SubresourceHandler::kExec && info.query.Has("command"))
    options["command"] = info.query.All("command");
  return options;
}

Result<std::string> KubeletStreamTarget(const RequestInfo& info, const Json& options,
                                        const Json& pod) {
  std::string path =
      StrCat("/", net::PercentEncode(info.name_space), "/", net::PercentEncode(info.name));
  std::vector<std::string> query;
  if (info.handler() == SubresourceHandler::kPortForward) {
    path = "/portForward" + path;
    std::vector<std::string> ports;
    for (const Json& port : At(options, {"ports"})) ports.push_back(Dump(port));
    if (!ports.empty()) query.push_back("port=" + net::PercentEncode(Join(ports, ",")));
  } else {
    KUBE_ASSIGN_OR_RETURN(const std::string container,
                          ChooseContainer(pod, StringAt(options, {"container"})));
    path = StrCat(info.handler() == SubresourceHandler::kExec ? "/exec" : "/attach", path, "/",
                  net::PercentEncode(container));
    for (const Json& word : At(options, {"command"}))
      query.push_back("command=" + net::PercentEncode(word.get<std::string>()));
    for (const auto& [name, at_kubelet] : kStreamFlags) {
      if (At(options, {name}) == true) query.push_back(StrCat(at_kubelet, "=1"));
    }
  }
  return query.empty() ? path : StrCat(path, "?", Join(query, "&"));
}

Result<Done> OpenPodStream(const Call& call, const Json& options, const StoreView& view) {
  const RequestInfo& info = call.info;
  KUBE_ASSIGN_OR_RETURN(const Json pod, RequireObject(view, "pods", {info.name_space, info.name}));
  net::HttpClientRequest request = ForwardedRequest(call.request, Cookies::kDrop);
  KUBE_ASSIGN_OR_RETURN(request.target, KubeletStreamTarget(info, options, pod));
  const std::string failure = info.handler() == SubresourceHandler::kPortForward
                                  ? StrCat("no port of pod ", Quoted(info.name), " is open")
                                  : StrCat("cannot run commands in pod ", Quoted(info.name));
  KUBE_ASSIGN_OR_RETURN(const Json node, RealNodeOf(pod, view, failure));
  KUBE_ASSIGN_OR_RETURN(const net::HttpOrigin kubelet, call.face.nodes.Kubelet(node));
  if (request.upgrade.empty()) return BadRequest("Upgrade request required");
  request.body.clear();  // the kubelet would read a form in it as options that admission never saw
  Relay(call, kubelet, std::move(request), std::make_unique<PodStreamPolicy>());
  return Done{};
}

}  // namespace

void HandlePodStream(CallPtr call) {  // NOLINT(*-value-param): the route's signature
  Result<Json> options = StreamOptions(call->info);
  if (!options.ok()) return call->reply.SendError(options.error());
  Connect(call, *std::move(options), OpenPodStream);
}

}  // namespace pintle::server::kube
