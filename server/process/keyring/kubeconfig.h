// The text of a kubeconfig with a client certificate. Pure.
#pragma once

#include <map>
#include <string>

#include "net/tls/certificates.h"

namespace pintle::server::keyring {

// `servers`: URLs by the names of their contexts, of which `first` is the current one.
std::string KubeconfigText(const std::map<std::string, std::string>& servers,
                           const std::string& first, const std::string& user,
                           const std::string& authority, const net::CertifiedKey& pair);

}  // namespace pintle::server::keyring
