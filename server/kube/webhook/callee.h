// Callee: whom the configuration of a cluster names to be asked over HTTPS: a URL, or a Service.
// Immutable; any thread.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "net/client/http_client.h"
#include "object/model/kinds/resource.h"
#include "server/kube/meta/model.h"

namespace pintle::server::kube {

class WebhookToken;

struct Callee {
  std::string url;  // empty: of a Service
  std::string service_namespace, service_name, service_path;
  int64_t service_port = 443;
  std::string authorities;             // PEM; empty: the machine's own
  bool takes_any_certificate = false;  // insecureSkipTLSVerify
  bool is_optional = false;            // failurePolicy: Ignore

  // Only a kubeconfig has these (kubeconfig.h).
  bool allows_http = false;
  std::string server_name;  // empty: the URL's host
  std::string client_cert_file, client_key_file;
  std::vector<std::shared_ptr<void>> memory_files;  // that those paths may name
  std::shared_ptr<WebhookToken> token;              // may be null
  net::HttpProxy proxy;  // of the egress selector, instead of the client's

  // Of a clientConfig, or of an APIService's spec.
  static Callee Of(const Json& client);
};

}  // namespace pintle::server::kube
