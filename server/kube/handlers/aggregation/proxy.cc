#include "server/kube/handlers/aggregation/proxy.h"

#include <memory>
#include <utility>

#include "absl/strings/str_replace.h"
#include "object/text.h"
#include "server/kube/handlers/proxy/forwarding.h"
#include "server/kube/handlers/proxy/relay.h"
#include "server/kube/metrics/measured_exchange.h"

namespace pintle::server::kube {
namespace {

// The request target, spelled so that any server reads it as the authorizer did. A server that
// cleans paths would resolve "..", "." and "//" to another resource.
Result<std::string> UnambiguousTarget(const net::HttpRequest& request) {
  std::string path;
  if (!net::PercentDecode(request.path, false, path))
    return BadRequest(StrCat("invalid URL escape in ", Quoted(request.path)));
  if (!path.ends_with('/')) path += '/';
  if (Contains(path, "//") || Contains(path, "/./") || Contains(path, "/../"))
    return BadRequest(R"(the path may not have an empty, "." or ".." segment)");
  std::string target = request.path;
  if (!request.query.empty()) StrAppend(&target, "?", request.query);
  return absl::StrReplaceAll(target, {{"#", "%23"}, {";", "%3B"}});
}

class AggregationPolicy final : public RelayPolicy {
 public:
  Result<Body> OnHead(int status, net::Headers& headers) override {
    if (!IsRedirect(status, headers)) return RelayPolicy::OnHead(status, headers);
    StatusError error = Unreachable("it redirected the request, which is not permitted");
    error.code = 502;
    return error;
  }
};

}  // namespace

void AddRemoteUser(const User& user, net::Headers& headers) {
  headers.Add("x-remote-user", user.name);
  if (!user.uid.empty()) headers.Add("x-remote-uid", user.uid);
  for (const std::string& group : user.groups) headers.Add("x-remote-group", group);
  for (const auto& [name, values] : user.extra) {
    for (const std::string& value : values)
      headers.Add(StrCat("x-remote-extra-", net::PercentEncode(name)), value);
  }
}

void PassOn(const Call& call) {
  const net::HttpRequest& request = call.request;
  const Reply& reply = call.reply;
  Result<std::string> target = UnambiguousTarget(request);
  if (!target.ok()) return reply.SendError(target.error());
  auto policy = std::make_unique<AggregationPolicy>();
  absl::StatusOr<CalleeClient::Destination> to = call.face.callees.Resolve(
      call.remote->callee, /*shows_certificate=*/true, call.face.store.view());
  if (!to.ok()) return reply.SendError(policy->Unreachable(std::string(to.status().message())));
  net::HttpClientRequest passed = ForwardedRequest(request, Cookies::kDrop);
  passed.target = *std::move(target);
  AddRemoteUser(*call.info.user, passed.headers);
  call.measured->NoteRelayed(call.attributes.group);
  to->origin.partition = call.remote->backend;
  Relay(call, std::move(to->origin), std::move(passed), std::move(policy));
}

}  // namespace pintle::server::kube
