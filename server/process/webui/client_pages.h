// ClientPages: the page on etcd's client URLs, in front of everything else that is answered there
// by HTTP. Who gets there needs no more: the port has let him in. With etcd's authentication on,
// users are known by tokens that a browser does not have, and the page's data are refused.
//
// Owner: Server. Threads: the connections'. The others outlive it.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "net/http/http.h"
#include "server/process/webui/overview.h"

namespace pintle::server::webui {

class ClientPages final : public net::HttpHandler {
 public:
  // `names`: page_answers.h. `api_has_sign_in`: the API port serves the web UI, and knows users.
  ClientPages(Overview& overview, std::vector<std::string> names, bool api_has_sign_in,
              net::HttpHandler& inner)
      : overview_(overview),
        names_(std::move(names)),
        api_has_sign_in_(api_has_sign_in),
        inner_(inner) {}

  void Handle(net::HttpRequest request, std::shared_ptr<net::HttpExchange> exchange) override;

 private:
  Overview& overview_;
  const std::vector<std::string> names_;
  const bool api_has_sign_in_;
  net::HttpHandler& inner_;
};

}  // namespace pintle::server::webui
