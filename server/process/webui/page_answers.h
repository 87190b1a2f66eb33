// What both ports answer alike: the page's files, and its data, each with the headers that keep
// other sites, frames and foreign scripts out. Threads: the exchange's.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "net/http/http.h"
#include "server/replica/local_member.h"

namespace pintle::server::webui {

inline constexpr std::string_view kOverviewPath = "/page/overview";
inline constexpr std::string_view kTopPath = "/page/top";
// For a user who cannot sign in anywhere, because only etcd knows users.
inline constexpr char kUseCommandsAdvice[] =
    "Run `pintle status --user root` or `pintle top --user root` instead.\n";

// True when it asks for the page, at "/" and as HTML, or for a file of it. The second responds.
bool AsksForFile(const net::HttpRequest& request);
bool AnswerFile(const net::HttpRequest& request, net::HttpExchange& exchange);

// `kind`: "json", "txt", or as files are named.
net::Headers PageHeaders(std::string_view kind);
void AnswerText(net::HttpExchange& exchange, int status, std::string text);

// The browser sends it for this page, and not for another site's. Without Sec-Fetch-Site, which
// browsers leave out without TLS, the answer is unreadable to others all the same.
bool IsFromThisPage(const net::HttpRequest& request);
// Without TLS, a name that somebody else controls may lead here (DNS rebinding): only addresses,
// localhost and `names` are served.
bool IsAskedByOwnName(const net::HttpRequest& request, const std::vector<std::string>& names);
// Answers who is refused by one of the two.
bool RefuseForeign(const net::HttpRequest& request, const std::vector<std::string>& names,
                   net::HttpExchange& exchange);

// Sends 503 and returns true if the member cannot know yet who may see its status.
bool RejectWithoutCopy(const replica::LocalMember& member, net::HttpExchange& exchange);

}  // namespace pintle::server::webui
