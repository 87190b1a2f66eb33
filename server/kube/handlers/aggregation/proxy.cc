#include "server/kube/handlers/aggregation/proxy.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_replace.h"
#include "net/io/guarded_executor.h"
#include "server/kube/meta/text.h"

namespace pintle::server::kube {
namespace {

constexpr absl::Duration kHeadTimeout = absl::Seconds(60);
constexpr size_t kMostHeld = size_t{64} << 20;

// What is between two neighbours only, or said anew here.
bool IsPassedOn(std::string_view header) {
  // Cookies are this server's own: a browser is signed in with them (server/page).
  static constexpr std::string_view kKept[] = {
      "authorization", "connection",        "content-length",   "cookie",     "expect",
      "host",          "keep-alive",        "proxy-connection", "set-cookie", "te",
      "trailer",       "transfer-encoding", "upgrade"};
  return std::find(std::begin(kKept), std::end(kKept), header) == std::end(kKept) &&
         !header.starts_with("x-remote-") && !header.starts_with("impersonate-") &&
         !header.starts_with("x-forwarded-");
}

StatusError Unreachable(std::string_view why) {
  StatusError error;
  error.code = 503;
  error.reason = "ServiceUnavailable";
  error.message = StrCat("error trying to reach service: ", why);
  return error;
}

// The request target, spelled so that any server reads it as the authorizer did. A server that
// cleans paths would resolve "..", "." and "//" to another resource.
Result<std::string> UnambiguousTarget(const net::HttpRequest& request) {
  std::string path;
  if (!net::PercentDecode(request.path, false, path))
    return BadRequest(StrCat("invalid URL escape in ", Quoted(request.path)));
  if (!path.ends_with('/')) path += '/';
  if (Contains(path, "//") || Contains(path, "/./") || Contains(path, "/../"))
    return BadRequest(R"(the path may not have an empty, "." or ".." segment)");
  std::string target = absl::StrReplaceAll(request.path, {{"%2F", "/"}, {"%2f", "/"}});
  if (!request.query.empty()) StrAppend(&target, "?", request.query);
  return absl::StrReplaceAll(target, {{"#", "%23"}, {";", "%3B"}});
}

// Lives until the answer is whole, or the client is gone.
class PassedRequest : public std::enable_shared_from_this<PassedRequest> {
 public:
  explicit PassedRequest(Reply reply) : reply_(std::move(reply)) {}

  void Start(CalleeClient::Reached reached, net::HttpClientRequest request) {
    client_ = std::move(reached.client);
    exchange().OnClose([self = shared_from_this()] { self->End(); });
    const std::weak_ptr<PassedRequest> weak = weak_from_this();
    request_ =
        client_->Stream(std::move(request), {.on_head =
                                                 [weak](int status, const net::Headers& headers) {
                                                   if (const auto self = weak.lock())
                                                     self->OnHead(status, headers);
                                                 },
                                             .on_piece =
                                                 [weak](std::string_view piece) {
                                                   if (const auto self = weak.lock())
                                                     self->OnPiece(piece);
                                                 },
                                             .on_end =
                                                 [weak](const absl::Status& status) {
                                                   if (const auto self = weak.lock())
                                                     self->OnEnd(status);
                                                 }});
  }

 private:
  net::HttpExchange& exchange() const { return *reply_.exchange; }

  void OnHead(int status, const net::Headers& headers) {
    if (ended_) return;
    if (status >= 300 && status < 400 && headers.Has("location")) {
      StatusError error = Unreachable("it redirected the request, which is not permitted");
      error.code = 502;
      return Refuse(error);
    }
    net::Headers passed;
    for (const auto& [name, value] : headers.fields()) {
      if (IsPassedOn(name)) passed.Add(name, value);
    }
    started_ = true;
    exchange().Start(status, std::move(passed));
  }

  void OnPiece(std::string_view piece) {
    if (ended_) return;
    if (!exchange().Write(std::string(piece)) || exchange().unsent_bytes() > kMostHeld) Abort();
  }

  void OnEnd(const absl::Status& status) {
    if (ended_) return;
    if (!started_)
      return Refuse(
          Unreachable(status.ok() ? "it answered nothing" : std::string(status.message())));
    if (!status.ok()) return Abort();
    exchange().Finish();
  }

  // Finish would present the part that has arrived as the whole response.
  void Abort() {
    ended_ = true;
    net::GuardedExecutor::AbortRequest(exchange().executor());
  }

  void Refuse(const StatusError& error) {
    ended_ = true;
    reply_.SendError(error);
  }

  // Not within a callback of what is destroyed.
  void End() {
    ended_ = true;
    exchange().executor().Post([self = shared_from_this()] {
      self->request_.reset();
      self->client_.reset();
    });
  }

  const Reply reply_;
  std::unique_ptr<net::HttpClient> client_;
  std::unique_ptr<net::HttpClient::Handle> request_;
  bool started_ = false;
  bool ended_ = false;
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

void PassOn(FaceContext& face, const RemoteApi& api, const User& user,
            const net::HttpRequest& request, const Reply& reply) {
  if (request.headers.Has("upgrade"))
    return reply.SendError(Unreachable("connections of another protocol are not passed on"));
  Result<std::string> target = UnambiguousTarget(request);
  if (!target.ok()) return reply.SendError(target.error());
  absl::StatusOr<CalleeClient::Reached> reached =
      face.callees.Reach(api.callee, absl::Seconds(10), /*shows_certificate=*/true,
                         *face.member.view(), reply.exchange->executor());
  if (!reached.ok()) return reply.SendError(Unreachable(std::string(reached.status().message())));
  net::HttpClientRequest passed;
  passed.method = request.method;
  passed.target = *std::move(target);
  for (const auto& [name, value] : request.headers.fields()) {
    if (IsPassedOn(name)) passed.headers.Add(name, value);
  }
  AddRemoteUser(user, passed.headers);
  passed.headers.Add("x-forwarded-proto", request.secure ? "https" : "http");
  passed.headers.Add("x-forwarded-for", request.peer.substr(0, request.peer.rfind(':')));
  passed.body = request.body;
  passed.timeout = kHeadTimeout;
  std::make_shared<PassedRequest>(reply)->Start(*std::move(reached), std::move(passed));
}

}  // namespace pintle::server::kube
