#include "server/process/webui/client_pages.h"

#include <utility>

#include "server/process/webui/page_answers.h"

namespace pintle::server::webui {

void ClientPages::Handle(net::HttpRequest request, std::shared_ptr<net::HttpExchange> exchange) {
  if (AnswerFile(request, *exchange)) return;
  if ((request.path != kOverviewPath && request.path != kTopPath) || request.method != "GET") {
    return inner_.Handle(std::move(request), std::move(exchange));
  }
  if (RefuseForeign(request, names_, *exchange)) return;
  if (overview_.member().auth_enabled()) {
    const std::string advice = api_has_sign_in_
                                   ? "Run `pintle web-ui` to sign in on the Kubernetes API port.\n"
                                   : kUseCommandsAdvice;
    return AnswerText(
        *exchange, 403,
        "etcd authentication is enabled, and a browser cannot sign in on this port. " + advice);
  }
  overview_.Respond(request.path, Overview::Port::kEtcd, /*user=*/"", exchange);
}

}  // namespace pintle::server::webui
