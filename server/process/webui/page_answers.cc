#include "server/process/webui/page_answers.h"

#include <algorithm>

#include "base/address.h"
#include "net/io/listen.h"
#include "server/process/webui/page_files.h"

namespace pintle::server::webui {
namespace {

constexpr char kPolicy[] =
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; "
    "base-uri 'none'; form-action 'none'; frame-ancestors 'none'; "
    "require-trusted-types-for 'script'; trusted-types 'none'";

std::string TypeOf(std::string_view kind) {
  if (kind == "html") return "text/html; charset=utf-8";
  if (kind == "css") return "text/css; charset=utf-8";
  if (kind == "js") return "text/javascript; charset=utf-8";
  if (kind == "svg") return "image/svg+xml";
  if (kind == "json") return "application/json";
  return "text/plain; charset=utf-8";
}

}  // namespace

net::Headers PageHeaders(std::string_view kind) {
  net::Headers headers;
  headers.Add("content-type", TypeOf(kind));
  headers.Add("cache-control", "no-store");
  headers.Add("content-security-policy", kPolicy);
  headers.Add("x-content-type-options", "nosniff");
  headers.Add("x-frame-options", "DENY");
  headers.Add("referrer-policy", "no-referrer");
  headers.Add("cross-origin-resource-policy", "same-origin");
  return headers;
}

void AnswerText(net::HttpExchange& exchange, int status, std::string text) {
  exchange.Respond(status, PageHeaders("txt"), std::move(text));
}

namespace {

const PageFile* FileFor(const net::HttpRequest& request) {
  if (request.method != "GET" || request.path.starts_with("/api/") ||
      request.path.starts_with("/apis/"))
    return nullptr;
  const auto files = PageFiles();
  const bool page = request.path == "/" &&
                    request.headers.Get("accept").find("text/html") != std::string_view::npos;
  const auto file = page ? files.begin() : std::ranges::find(files, request.path, &PageFile::path);
  return file == files.end() ? nullptr : &*file;
}

}  // namespace

bool AsksForFile(const net::HttpRequest& request) { return FileFor(request) != nullptr; }

bool AnswerFile(const net::HttpRequest& request, net::HttpExchange& exchange) {
  const PageFile* const file = FileFor(request);
  if (file == nullptr) return false;
  net::Headers headers = PageHeaders(file->kind);
  if (request.path == "/") headers.Add("vary", "Accept");
  exchange.Respond(200, std::move(headers), std::string(file->text));
  return true;
}

bool IsFromThisPage(const net::HttpRequest& request) {
  const std::string_view site = request.headers.Get("sec-fetch-site");
  return site.empty() || site == "same-origin" || site == "none";
}

bool IsAskedByOwnName(const net::HttpRequest& request, const std::vector<std::string>& names) {
  const std::string host(base::HostOf(request.headers.Get("host")));
  return request.secure || host == "localhost" || net::IsAddressToListenOn(host) ||
         std::ranges::find(names, host) != names.end();
}

bool RejectWithoutCopy(const replica::LocalMember& member, net::HttpExchange& exchange) {
  if (member.Serves(replica::Access::kStatus)) return false;
  AnswerText(exchange, 503, "This member is catching up with the cluster.\n");
  return true;
}

bool RefuseForeign(const net::HttpRequest& request, const std::vector<std::string>& names,
                   net::HttpExchange& exchange) {
  if (!IsFromThisPage(request)) {
    AnswerText(exchange, 403, "Cross-site requests are not allowed.\n");
    return true;
  }
  if (IsAskedByOwnName(request, names)) return false;
  AnswerText(
      exchange, 421,
      "Without TLS, the web UI is served only for IP addresses, localhost, and the host names "
      "in --advertise-client-urls and --host-whitelist.\n");
  return true;
}

}  // namespace pintle::server::webui
