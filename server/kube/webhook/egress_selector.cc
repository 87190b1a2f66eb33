#include "server/kube/webhook/egress_selector.h"

#include <optional>
#include <set>
#include <string>
#include <utility>

#include "base/log.h"
#include "base/status_macros.h"
#include "object/model/document/path.h"
#include "object/model/formats/https_url.h"
#include "object/text.h"

namespace pintle::server::kube {
namespace {

constexpr ConfigType kEgressConfig = {"EgressSelectorConfiguration",
                                      "apiserver.k8s.io/v1beta1 apiserver.k8s.io/v1alpha1", R"(
type EgressSelectorConfiguration
  egressSelections []Selection
type Selection
  connection Connection
  name string
type Connection
  proxyProtocol string
  transport Transport
type Transport
  tcp Tcp
  uds Uds
type Tcp
  tlsConfig Tls
  url string
type Tls
  caBundle string
  clientCert string
  clientKey string
  tlsServerName string
type Uds
  udsName string
)"};

absl::StatusOr<net::HttpProxy> ProxyOverTcp(const ConfigFile& origin, const Json& tcp) {
  const std::optional<HttpsUrl> url = HttpsUrl::Parse(StringAt(tcp, {"url"}), /*allows_http=*/true);
  if (!url) return absl::InvalidArgumentError("transport.tcp.url must be an http or https URL");
  const Json& tls = At(tcp, {"tlsConfig"});
  if (url->is_secure == tls.is_null())
    return absl::InvalidArgumentError("transport.tcp.tlsConfig is for https, which requires it");
  net::HttpProxy proxy{
      .host = url->host, .port = url->port, .server_name = StringAt(tls, {"tlsServerName"})};
  if (!url->is_secure) return proxy;
  net::TlsOptions options;
  options.http2 = false;
  options.trusted_ca_file = origin.Named(StringAt(tls, {"caBundle"})).path;
  options.client_cert_file = origin.Named(StringAt(tls, {"clientCert"})).path;
  options.client_key_file = origin.Named(StringAt(tls, {"clientKey"})).path;
  if (options.client_cert_file.empty() || options.client_key_file.empty())
    return absl::InvalidArgumentError("transport.tcp.tlsConfig requires clientCert and clientKey");
  PINTLE_ASSIGN_OR_RETURN(proxy.tls, net::TlsPolicy::Create(std::move(options), [](auto, auto) {}));
  return proxy;
}

absl::StatusOr<net::HttpProxy> ProxyOfConnection(const ConfigFile& origin, const Json& connection) {
  const std::string protocol = StringAt(connection, {"proxyProtocol"});
  const Json& transport = At(connection, {"transport"});
  if (protocol == "Direct") {
    if (transport.is_null()) return net::HttpProxy();
    return absl::InvalidArgumentError("transport must be absent for Direct");
  }
  if (protocol != "HTTPConnect" && protocol != "GRPC")
    return absl::InvalidArgumentError("proxyProtocol must be Direct, HTTPConnect or GRPC");
  if (protocol == "HTTPConnect" && transport.contains("tcp")) {
    if (transport.contains("uds"))
      return absl::InvalidArgumentError("TCP and UDS cannot both be set");
    return ProxyOverTcp(origin, transport["tcp"]);
  }
  const std::string socket = StringAt(transport, {"uds", "udsName"});
  if (socket.empty()) return absl::InvalidArgumentError("transport.uds.udsName is required");
  return net::HttpProxy{.socket_path = PathOnHost(origin.host_paths, socket),
                        .speaks_grpc = protocol == "GRPC"};
}

}  // namespace

absl::StatusOr<EgressSelector> EgressSelector::Read(const ConfigFile& origin) {
  PINTLE_ASSIGN_OR_RETURN(const Json file, ReadConfigObject(origin.path, kEgressConfig));
  EgressSelector selector;
  std::set<std::string> seen;
  for (const Json& selection : At(file, {"egressSelections"})) {
    std::string name = Lower(StringAt(selection, {"name"}));
    if (name == "master") name = "controlplane";
    if ((name != "cluster" && name != "controlplane" && name != "etcd") ||
        !seen.insert(name).second)
      return absl::InvalidArgumentError(StrCat(
          "the name ", Quoted(name), " is repeated, or is not cluster, controlplane or etcd"));
    absl::StatusOr<net::HttpProxy> proxy = ProxyOfConnection(origin, At(selection, {"connection"}));
    if (!proxy.ok())
      return absl::InvalidArgumentError(StrCat(name, ": ", std::string(proxy.status().message())));
    if (name != "etcd") {
      (name == "cluster" ? selector.cluster : selector.control_plane) = *std::move(proxy);
    } else if (proxy->is_set()) {
      base::LogWarning("{}: etcd has no effect: the store is in the same process", origin.path);
    }
  }
  return selector;
}

}  // namespace pintle::server::kube
