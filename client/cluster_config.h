// ClusterConfig: where the API server is and how to authenticate to it, from a kubeconfig or from
// the pod that the process runs in.
//
//   absl::StatusOr<ClusterConfig> config = LoadDefaultConfig();
//
// A plain value; any thread. Limits: kMaxConfigFileBytes for each file. Errors are one line for the
// user. UNIMPLEMENTED: the context needs auth-provider, basic authentication, impersonation,
// a proxy or a server URL with a path.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"

namespace pintle::client {

inline constexpr size_t kMaxConfigFileBytes = size_t{16} << 20;
inline constexpr char kServiceAccountDirectory[] = "/var/run/secrets/kubernetes.io/serviceaccount";

// PEM, inline or in a file. A file is read again when it changes; `data` takes precedence.
struct Pem {
  std::string data;
  std::string file;
};

struct ClusterConfig {
  std::vector<std::string> servers;    // https://host:port; with several, the client fails over
  std::string name_space = "default";  // the context's, or the pod's

  Pem certificate_authority;  // empty: the system's roots
  std::string tls_server_name;
  bool insecure_skip_tls_verify = false;

  // Credentials are sent over TLS only.
  Pem client_certificate;
  Pem client_key;
  std::string token;
  std::string token_file;  // read for each request, as the kubelet replaces it; precedes `token`
  // The kubeconfig's credential plugin. It runs only if there is no token and no client key.
  struct Exec;
  std::shared_ptr<const Exec> exec{};
};

// The first file that defines a name or current-context wins, as with kubectl. Relative paths are
// relative to the file that holds them. An empty `context` means current-context.
absl::StatusOr<ClusterConfig> LoadKubeconfig(const std::vector<std::string>& files,
                                             const std::string& context = {});

// From KUBERNETES_SERVICE_HOST, KUBERNETES_SERVICE_PORT and the mounted service account.
absl::StatusOr<ClusterConfig> LoadInClusterConfig(
    const std::string& directory = kServiceAccountDirectory);

// The files in KUBECONFIG if it is set; else the pod's configuration; else ~/.kube/config.
absl::StatusOr<ClusterConfig> LoadDefaultConfig();

}  // namespace pintle::client
