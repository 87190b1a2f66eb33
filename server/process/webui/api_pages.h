// ApiPages: the page on the Kubernetes API's port, in front of the API. The page asks the API
// itself for what it shows of the cluster's objects, as any client does; what it shows of the
// members is for who may "get" the path /page/overview, or /page/top.
//
// Where the API knows users, a browser signs in with a link (cluster_sign_ins.h). From then on it
// puts the credentials behind the cookie into the browser's requests: into those that read what the
// page shows, and no others. So nobody writes with a cookie, and nobody reads a secret with one.
//
//   POST /page/links             who shows credentials gets a link
//   GET  /page/sign-in?link=…    makes it a cookie
//   POST /page/sign-out
//   GET  /page/search/api/v1/pods?name=…   and so for other collections (name_search.h)
//
// Owner: Server. Threads: the connections'. The others outlive it.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "net/http/http.h"
#include "server/process/webui/cluster_sign_ins.h"
#include "server/process/webui/overview.h"

namespace pintle::server::webui {

class ApiPages final : public net::HttpHandler {
 public:
  struct Options {
    bool knows_users = false;             // else everybody may do everything
    bool allows_anonymous = true;         // else the page's files need a user too
    std::vector<std::string> names;       // page_answers.h
    std::shared_ptr<net::TlsPolicy> tls;  // the API port's; null: it has none
    std::function<absl::Time()> now = absl::Now;
  };
  // `local_api`: the same API from the member's own copy, however far behind that is.
  ApiPages(Overview& overview, Options options, net::HttpHandler& api, net::HttpHandler& local_api)
      : overview_(overview),
        options_(std::move(options)),
        api_(api),
        local_api_(local_api),
        sign_ins_(overview.member(), options_.tls, options_.now) {}

  void Handle(net::HttpRequest request, std::shared_ptr<net::HttpExchange> exchange) override;

 private:
  using ExchangePtr = std::shared_ptr<net::HttpExchange>;

  void Route(net::HttpRequest request, ExchangePtr exchange);
  void Pass(net::HttpRequest request, ExchangePtr exchange);
  void ReadForPage(net::HttpRequest request, ExchangePtr exchange);
  void AnswerFileToUser(net::HttpRequest request, const ExchangePtr& exchange);
  void AnswerOverview(net::HttpRequest request, const ExchangePtr& exchange);
  void Search(net::HttpRequest request, const ExchangePtr& exchange);
  void MakeLink(const net::HttpRequest& request, const ExchangePtr& exchange);
  void SignIn(const net::HttpRequest& request, const ExchangePtr& exchange);
  void SignOut(const net::HttpRequest& request, const ExchangePtr& exchange);
  // Whoever is signed in, and whose credentials the request has from now on; else empty.
  std::string LendCredentials(net::HttpRequest& request);
  std::string CookieName(const net::HttpRequest& request) const;
  std::string CookieOf(const net::HttpRequest& request) const;

  Overview& overview_;
  const Options options_;
  net::HttpHandler& api_;
  net::HttpHandler& local_api_;
  ClusterSignIns sign_ins_;
};

}  // namespace pintle::server::webui
