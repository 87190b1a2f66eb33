#include "net/client/endpoint.h"

#include "absl/strings/ascii.h"
#include "absl/strings/str_split.h"
#include "base/address.h"
#include "base/status_macros.h"

namespace pintle::net {
namespace {

absl::StatusOr<std::shared_ptr<TlsPolicy>> PolicyOf(const ClientTlsFlags& flags) {
  return TlsPolicy::Create({.cert_file = flags.cert_file,
                            .key_file = flags.key_file,
                            .trusted_ca_file = flags.ca_file,
                            .verify_server = !flags.skip_verify},
                           [](TlsPolicy::Event, std::string_view) {});
}

}  // namespace

Endpoint EndpointOf(const base::Address& address, const std::shared_ptr<TlsPolicy>& tls) {
  return {address.tls_name(), address.port, address.tls ? tls : nullptr,
          address.local ? address.host : ""};
}

absl::StatusOr<std::vector<Endpoint>> ParseEndpoints(std::string_view list,
                                                     const ClientTlsFlags& flags) {
  std::vector<Endpoint> endpoints;
  std::shared_ptr<TlsPolicy> tls;
  const std::vector<std::string> urls = absl::StrSplit(std::string(list), ',', absl::SkipEmpty());
  for (std::string url : urls) {
    absl::StripAsciiWhitespace(&url);
    if (url.find(":/") == std::string::npos) url.insert(0, flags.any() ? "https://" : "http://");
    PINTLE_ASSIGN_OR_RETURN(
        const base::Address address,
        base::ParseAddress(url, {.final_slash = true, .loose_host_port = true}));
    if (!address.local &&
        (address.port == 0 || address.host.find_first_of("[]") != std::string::npos))
      return absl::InvalidArgumentError("invalid host or port: " + url);
    if (address.tls && tls == nullptr) {
      PINTLE_ASSIGN_OR_RETURN(tls, PolicyOf(flags));
    }
    endpoints.push_back(EndpointOf(address, tls));
  }
  if (endpoints.empty()) return absl::InvalidArgumentError("no endpoints specified");
  return endpoints;
}

}  // namespace pintle::net
