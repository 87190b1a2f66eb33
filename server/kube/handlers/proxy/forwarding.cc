#include "server/kube/handlers/proxy/forwarding.h"

#include <algorithm>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "object/text.h"
#include "server/kube/request/websocket.h"

namespace pintle::server::kube {
namespace {

bool IsForwarded(std::string_view name) {
  static constexpr std::string_view kDropped[] = {
      "authorization", "connection", "content-length", "expect",  "forwarded",        "host",
      "keep-alive",    "te",         "trailer",        "upgrade", "transfer-encoding"};
  static constexpr std::string_view kDroppedPrefixes[] = {"access-control-allow-", "impersonate-",
                                                          "proxy-", "x-forwarded-", "x-remote-"};
  return std::ranges::find(kDropped, name) == std::end(kDropped) &&
         std::ranges::none_of(kDroppedPrefixes,
                              [&](std::string_view prefix) { return name.starts_with(prefix); });
}

// Named by server/process/webui.
bool IsSignInCookie(std::string_view cookie) {
  return cookie.starts_with("pintle-") || cookie.starts_with("__Host-pintle-");
}

bool IsTokenProtocol(std::string_view protocol) { return protocol.starts_with(kTokenSubprotocol); }

std::string ListWithout(std::string_view list, char separator, bool (*drop)(std::string_view)) {
  std::vector<std::string> kept;
  for (const std::string_view item : Split(list, separator)) {
    if (!drop(Trim(item))) kept.emplace_back(Trim(item));
  }
  return Join(kept, std::string{separator, ' '});
}

}  // namespace

net::Headers ForwardedHeaders(const net::Headers& headers, Cookies cookies) {
  net::Headers forwarded;
  std::vector<std::string> cookie_lines;  // HTTP/2 splits what HTTP/1.1 wants on one line
  const auto add_unless_empty = [&](const std::string& name, std::string value) {
    if (!value.empty()) forwarded.Add(name, std::move(value));
  };
  std::set<std::string> hop_by_hop;
  for (const std::string_view name : Split(headers.Get("connection"), ','))
    hop_by_hop.insert(Lower(Trim(name)));
  for (const auto& [name, value] : headers.fields()) {
    if (hop_by_hop.contains(name)) continue;
    if (name == "cookie") {
      if (cookies == Cookies::kKeep) cookie_lines.push_back(value);
    } else if (name == "set-cookie") {
      if (cookies == Cookies::kKeep && !IsSignInCookie(value)) forwarded.Add(name, value);
    } else if (name == "sec-websocket-protocol") {
      add_unless_empty(name, ListWithout(value, ',', IsTokenProtocol));
    } else if (IsForwarded(name)) {
      forwarded.Add(name, value);
    }
  }
  add_unless_empty("cookie", ListWithout(Join(cookie_lines, ";"), ';', IsSignInCookie));
  return forwarded;
}

net::HttpClientRequest ForwardedRequest(const net::HttpRequest& request, Cookies cookies) {
  net::HttpClientRequest forwarded;
  forwarded.method = request.method;
  forwarded.headers = ForwardedHeaders(request.headers, cookies);
  forwarded.headers.Add("x-forwarded-proto", request.secure ? "https" : "http");
  forwarded.headers.Add("x-forwarded-for", request.peer.substr(0, request.peer.rfind(':')));
  forwarded.body = request.body;
  forwarded.streamed_body = request.streamed_body;
  // An upload takes as long as its client does. The request's own deadline still applies.
  forwarded.timeout = request.streamed_body ? absl::InfiniteDuration() : absl::Minutes(1);
  // After h2c the client could send any request with this member's identity.
  const std::string_view upgrade = net::RequestedUpgrade(request);
  if (!Contains(Lower(upgrade), "h2c")) forwarded.upgrade = upgrade;
  return forwarded;
}

}  // namespace pintle::server::kube
