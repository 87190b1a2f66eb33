// Callee: whom the configuration of a cluster names to be asked over HTTPS: a URL, or a Service.
// Immutable; any thread.
#pragma once

#include <cstdint>
#include <string>

#include "server/kube/resources/resource.h"

namespace pintle::server::kube {

struct Callee {
  std::string url;  // empty: of a Service
  std::string service_namespace, service_name, service_path;
  int64_t service_port = 443;
  std::string authorities;             // PEM; empty: the machine's own
  bool takes_any_certificate = false;  // insecureSkipTLSVerify

  // Of a clientConfig, or of an APIService's spec.
  static Callee Of(const Json& client);
};

}  // namespace pintle::server::kube
