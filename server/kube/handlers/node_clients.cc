#include "server/kube/handlers/node_clients.h"

#include "base/status_macros.h"
#include "object/model/document/path.h"
#include "object/text.h"

namespace pintle::server::kube {
namespace {

constexpr int64_t kDefaultKubeletPort = 10250;

}  // namespace

absl::StatusOr<NodeClients> NodeClients::Create(const KubeletOptions& options,
                                                const net::HttpProxy& proxy) {
  const auto ignore_events = [](net::TlsPolicy::Event, std::string_view) {};
  NodeClients clients;
  clients.address_types_ = options.address_types;
  clients.proxy_ = proxy;
  net::TlsOptions tls;
  tls.http2 = false;
  tls.verify_server = false;
  PINTLE_ASSIGN_OR_RETURN(clients.anonymous_, net::TlsPolicy::Create(tls, ignore_events));
  tls.client_cert_file = options.client_cert_file;
  tls.client_key_file = options.client_key_file;
  PINTLE_ASSIGN_OR_RETURN(clients.unverified_kubelet_, net::TlsPolicy::Create(tls, ignore_events));
  clients.kubelet_ = clients.unverified_kubelet_;
  if (options.ca_file.empty()) return clients;
  tls.verify_server = true;
  tls.trusted_ca_file = options.ca_file;
  PINTLE_ASSIGN_OR_RETURN(clients.kubelet_, net::TlsPolicy::Create(tls, ignore_events));
  return clients;
}

Result<net::HttpOrigin> NodeClients::Kubelet(const Json& node, bool skip_verify) const {
  int64_t port = IntAt(node, {"status", "daemonEndpoints", "kubeletEndpoint", "Port"});
  if (port <= 0 || port > 65535) port = kDefaultKubeletPort;
  const Json& addresses = At(node, {"status", "addresses"});
  for (const std::string& type : address_types_) {
    for (const Json& address : addresses) {
      if (StringAt(address, {"type"}) != type) continue;
      return net::HttpOrigin{.host = StringAt(address, {"address"}),
                             .port = static_cast<uint16_t>(port),
                             .tls = skip_verify ? unverified_kubelet_ : kubelet_,
                             .proxy = proxy_};
    }
  }
  std::vector<std::string> known;
  for (const Json& address : addresses)
    known.push_back(
        StrCat("{", StringAt(address, {"type"}), " ", StringAt(address, {"address"}), "}"));
  return StatusError{
      .message = StrCat("no preferred addresses found; known addresses: [", Join(known, " "), "]")};
}

bool IsSimulatedNode(const Json& node) {
  return StringAt(node, {"metadata", "annotations", "pintle.dev/simulated"}) == "true";
}

}  // namespace pintle::server::kube
