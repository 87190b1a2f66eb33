#include "server/cli/migrate/api/api_server.h"

#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/status_macros.h"
#include "server/cli/client/client.h"
#include "server/cli/migrate/api/kubeadm_manifests.h"
#include "server/process/config/apiserver_store.h"
#include "server/process/config/flags.h"
#include "server/process/startup/proc.h"

namespace pintle::server::cli {
namespace {

absl::StatusOr<ApiServer> ApiServerInFile(const std::string& path) {
  PINTLE_ASSIGN_OR_RETURN(ApiServerFlags flags, ApiServerFlags::Read(path, {}));
  return ApiServer{path, std::move(flags)};
}

bool NamesFiles(const std::string& flag) {
  return flag.ends_with("-file") || flag.ends_with("-config") || flag.ends_with("-dir") ||
         flag.starts_with("kubelet-c");
}

absl::StatusOr<ApiServer> ApiServerOfProcess(pid_t pid) {
  std::vector<std::string> arguments = ProcList(pid, "cmdline");
  if (arguments.empty()) return absl::NotFoundError("it has exited");
  arguments.erase(arguments.begin());
  PINTLE_ASSIGN_OR_RETURN(ApiServerFlags flags,
                          ApiServerFlags::Parse(arguments, ApiServerFlags::Use::kMember));
  flags.host_paths[""] = ProcPath(pid, "root");
  if (!flags.values.contains("tls-cert-file"))
    flags.values.emplace("cert-dir", "/var/run/kubernetes");
  for (auto& [name, value] : flags.values) {
    if (!NamesFiles(name) || name == "runtime-config") continue;
    std::vector<std::string> paths = SplitList(value);
    for (std::string& path : paths)
      path.insert(0, ProcPath(pid, path.starts_with('/') ? "root" : "cwd/"));
    value = absl::StrJoin(paths, ",");
  }
  return ApiServer{absl::StrCat("process ", pid), std::move(flags)};
}

}  // namespace

absl::StatusOr<ApiServer> ApiServer::Find(const MemberProcess& member, const std::string& file) {
  if (!file.empty()) return ApiServerInFile(file);
  if (const std::optional<KubeadmManifests> manifests = KubeadmManifests::Of(member))
    return ApiServerInFile(manifests->ApiServerFile());
  PINTLE_ASSIGN_OR_RETURN(const Config config, member.ReadConfig());
  if (!config.api.flags_from.empty()) return ApiServerInFile(member.Resolve(config.api.flags_from));
  for (const pid_t pid : NumbersIn("/proc")) {
    if (ProcText(pid, "comm") != "kube-apiserver\n") continue;
    absl::StatusOr<ApiServer> server = ApiServerOfProcess(pid);
    if (server.ok() && !server->Flag("etcd-servers").empty() &&
        CheckSameStore({.values = {{"etcd-servers", server->Flag("etcd-servers")}}}, config).ok())
      return server;
  }
  return absl::NotFoundError(
      "no kube-apiserver on this machine uses this member; --api-flags-from names its manifest");
}

std::string ApiServer::Flag(const std::string& name) const {
  const auto found = flags.values.find(name);
  return found == flags.values.end() ? "" : found->second;
}

absl::StatusOr<net::HttpClientResponse> ApiServer::Get(const std::string& path) const {
  std::string host = Flag("bind-address");
  if (host.empty() || host == "0.0.0.0" || host == "::") host = "127.0.0.1";
  if (host.find(':') != std::string::npos) host = absl::StrCat("[", host, "]");
  const std::string port = Flag("secure-port");
  const auto send = [&](const net::ClientTlsFlags& tls) -> absl::StatusOr<net::HttpClientResponse> {
    PINTLE_ASSIGN_OR_RETURN(
        const std::vector<net::Endpoint> endpoints,
        net::ParseEndpoints(absl::StrCat("https://", host, ":", port.empty() ? "6443" : port),
                            tls));
    net::HttpClientRequest request;
    request.target = path;
    return Client(endpoints.front()).Send(std::move(request));
  };
  // Its certificate need not name the address, and no secret is sent.
  net::ClientTlsFlags tls;
  tls.skip_verify = true;
  absl::StatusOr<net::HttpClientResponse> response = send(tls);
  if (!response.ok() || (response->status != 401 && response->status != 403)) return response;
  // Most installers sign this one with the users' CA.
  tls.cert_file = Flag("kubelet-client-certificate");
  tls.key_file = Flag("kubelet-client-key");
  return send(tls);
}

}  // namespace pintle::server::cli
