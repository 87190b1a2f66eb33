#include "server/kube/webhook/callee.h"

#include "object/model/document/path.h"

namespace pintle::server::kube {

Callee Callee::Of(const Json& client) {
  Callee callee;
  callee.url = StringAt(client, {"url"});
  callee.service_namespace = StringAt(client, {"service", "namespace"});
  callee.service_name = StringAt(client, {"service", "name"});
  callee.service_path = StringAt(client, {"service", "path"});
  callee.service_port = IntAt(client, {"service", "port"}, 443);
  callee.takes_any_certificate = At(client, {"insecureSkipTLSVerify"}) == true;
  callee.authorities = BytesAt(client, {"caBundle"});
  return callee;
}

}  // namespace pintle::server::kube
