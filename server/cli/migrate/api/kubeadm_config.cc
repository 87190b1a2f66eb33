#include "server/cli/migrate/api/kubeadm_config.h"

#include <memory>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "base/monotonic_clock.h"
#include "base/status_macros.h"
#include "net/tls/memory_file.h"
#include "object/model/codec/yaml_writer.h"
#include "object/model/document/json_limits.h"
#include "object/model/document/json_write.h"
#include "object/model/document/path.h"
#include "server/cli/client/client.h"
#include "server/kube/request/media.h"
#include "server/kube/webhook/kubeconfig.h"

namespace pintle::server::cli {
namespace {

using kube::Json;

absl::StatusOr<Json> SendToConfigMap(Client& session, const char* method, std::string body) {
  net::HttpClientRequest request;
  request.method = method;
  request.target = "/api/v1/namespaces/kube-system/configmaps/kubeadm-config";
  request.headers.Add("content-type", "application/json");
  request.body = std::move(body);
  PINTLE_ASSIGN_OR_RETURN(const net::HttpClientResponse response, session.Send(std::move(request)));
  Json object = kube::ParseJsonText(response.body);
  if (response.status == 200) return object;
  return absl::UnavailableError(absl::StrCat(response.status, " ", StringAt(object, {"message"})));
}

absl::Status UpdateConfigMap(Client& session, const Json& settings) {
  PINTLE_ASSIGN_OR_RETURN(Json map, SendToConfigMap(session, "GET", ""));
  kube::Result<Json> cluster =
      kube::ParseYaml(StringAt(map, {"data", "ClusterConfiguration"}), nullptr);
  if (!cluster.ok() || !At(*cluster, {"etcd", "local"}).is_object())
    return absl::FailedPreconditionError("its ClusterConfiguration has no etcd.local");
  (*cluster)["etcd"]["local"].update(settings);
  map["data"]["ClusterConfiguration"] = kube::WriteYaml(*cluster);
  return SendToConfigMap(session, "PUT", kube::Dump(map)).status();
}

}  // namespace

absl::Status SetKubeadmEtcdImage(const std::string& image) {
  constexpr std::string_view kName = "/etcd:";
  constexpr absl::Duration kTimeout = absl::Minutes(1);
  const size_t name = image.rfind(kName);
  if (name == std::string::npos)
    return absl::InvalidArgumentError("kubeadm needs an image named REPOSITORY/etcd:TAG");
  const HostPaths none;
  PINTLE_ASSIGN_OR_RETURN(const kube::Callee admin,
                          kube::ReadWebhookKubeconfig({"/etc/kubernetes/admin.conf", none}));
  const std::shared_ptr<net::MemoryFile> ca = net::MemoryFile::Of(admin.authorities);
  if (ca == nullptr) return absl::ResourceExhaustedError("out of memory");
  PINTLE_ASSIGN_OR_RETURN(const std::vector<net::Endpoint> endpoints,
                          net::ParseEndpoints(admin.url, {.ca_file = ca->path(),
                                                          .cert_file = admin.client_cert_file,
                                                          .key_file = admin.client_key_file}));
  Client session(endpoints.front());
  const Json settings{{"imageRepository", image.substr(0, name)},
                      {"imageTag", image.substr(name + kName.size())}};
  for (const absl::Time deadline = base::MonotonicNow() + kTimeout;;
       absl::SleepFor(absl::Seconds(1))) {
    absl::Status updated = UpdateConfigMap(session, settings);
    if (updated.ok() || absl::IsFailedPrecondition(updated) || base::MonotonicNow() > deadline)
      return updated;
  }
}

}  // namespace pintle::server::cli
