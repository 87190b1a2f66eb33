// The pure parts of the proxies. tests/e2e/api/test_node_connections.py has the connections.
#include <gtest/gtest.h>

#include "server/kube/handlers/proxy/forwarding.h"
#include "server/kube/handlers/proxy/links.h"
#include "server/kube/request/websocket.h"
#include "server/kube/subresources/backends.h"

namespace pintle::server::kube {
namespace {

TEST(Proxy, RejectsLoopbackLinkLocalAndNames) {
  for (const char* address : {"10.244.0.7", "192.0.2.1", "fd00::7", "2001:db8::1"})
    EXPECT_TRUE(IsProxyableAddress(address)) << address;
  for (const char* address :
       {"", "127.0.0.1", "127.8.8.8", "::1", "0.0.0.0", "::", "169.254.169.254", "fe80::1",
        "fe80::1%eth0", "::ffff:127.0.0.1", "::ffff:a9fe:a9fe", "224.0.0.1", "ff02::1",
        "255.255.255.255", "localhost", "0177.0.0.1", "2130706433", "127.1"})
    EXPECT_FALSE(IsProxyableAddress(address)) << address;
}

TEST(Proxy, ParsesSchemeNameAndPort) {
  const auto parsed = [](const char* text) {
    const std::optional<ProxyName> name = ProxyName::Parse(text);
    return name ? (name->https ? "https " : "http ") + name->name + " " + name->port : "invalid";
  };
  EXPECT_EQ(parsed("a"), "http a ");
  EXPECT_EQ(parsed("a:web"), "http a web");
  EXPECT_EQ(parsed("https:a:"), "https a ");
  for (const char* text : {"ftp:a:1", "a:b:c:d", ":80", "http::80"})
    EXPECT_EQ(parsed(text), "invalid") << text;
}

TEST(Proxy, ForwardsNoCredentials) {
  net::Headers headers;
  for (const char* name : {"authorization", "proxy-authorization", "impersonate-user",
                           "x-remote-user", "x-forwarded-for"})
    headers.Add(name, "secret");
  headers.Add("connection", "close, X-Hop");
  headers.Add("x-hop", "1");
  headers.Add("cookie", "a=1; __Host-pintle-7=secret");
  headers.Add("cookie", "pintle-7=secret; b=2");
  headers.Add("set-cookie", "pintle-7=other");
  headers.Add("sec-websocket-protocol",
              "base64url.bearer.authorization.k8s.io.c2VjcmV0, v4.channel.k8s.io");
  using Fields = std::vector<std::pair<std::string, std::string>>;
  EXPECT_EQ(ForwardedHeaders(headers, Cookies::kDrop).fields(),
            (Fields{{"sec-websocket-protocol", "v4.channel.k8s.io"}}));
  EXPECT_EQ(ForwardedHeaders(headers, Cookies::kKeep).fields(),
            (Fields{{"sec-websocket-protocol", "v4.channel.k8s.io"}, {"cookie", "a=1; b=2"}}));
}

TEST(Proxy, RewritesLinksIntoTheProxy) {
  const ProxyBase base{"/p", {"10.0.0.1:80"}};
  for (const auto& [from, to] : std::vector<std::pair<std::string, std::string>>{
           {R"(<a href="/x?y">/t</a><A HREF = '/'><img alt="/a" src=/i>)",
            R"(<a href="/p/x?y">/t</a><A HREF = '/p/'><img alt="/a" src=/p/i>)"},
           {R"(<a href="http://10.0.0.1:80/x"><a href="//10.0.0.1:80">)",
            R"(<a href="/p/x"><a href="/p/">)"},
           {R"(<script src="/s">"<a href='/x'>"</script>)",
            R"(<script src="/p/s">"<a href='/x'>"</script>)"}})
    EXPECT_EQ(RewriteHtml(from, base), to);
  const std::string unchanged =
      R"(1 < 2 <a = href="rel" b><a href="//other/x"><a href="/p/x"><!-- <a href="/x"> --><br/>)";
  for (size_t size = 0; size <= unchanged.size(); ++size) {
    const std::string cut = unchanged.substr(0, size);
    if (!cut.ends_with("\"/")) {
      EXPECT_EQ(RewriteHtml(cut, base), cut);
    }
  }
}

TEST(Proxy, OtherSitesCannotUseTheBrowsersCertificate) {
  const auto is_cross_site = [](const char* origin, bool certificate, bool authenticates) {
    net::HttpRequest request{.method = "GET", .secure = authenticates};
    request.headers.Add("connection", "Upgrade");
    request.headers.Add("upgrade", "websocket");
    request.headers.Add("host", "api:6443");
    request.headers.Add("origin", origin);
    if (certificate) request.certificate = std::make_shared<net::ClientCertificate>();
    return IsCrossSiteWebSocket(request, authenticates);
  };
  EXPECT_TRUE(is_cross_site("https://other", true, true));
  EXPECT_TRUE(is_cross_site("null", true, true));
  EXPECT_TRUE(is_cross_site("http://api:6443", false, false));
  EXPECT_FALSE(is_cross_site("https://api:6443", true, true));
  EXPECT_FALSE(is_cross_site("https://other", false, true));
  EXPECT_FALSE(is_cross_site("http://localhost:8001", false, false));
}

}  // namespace
}  // namespace pintle::server::kube
