// The reader of kubeconfigs: one context, with its cluster and user. It reads what it can and lists
// the problems, so that each caller decides which of them it tolerates. Pure; any thread.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"

namespace pintle::inline object {

struct KubeconfigFile {
  std::string name, text;                                 // the text as base/text_file.h gives it
  std::function<std::string(const std::string&)> locate;  // the path of a file that it names
  // As in kube-apiserver, it needs no context if its cluster has no name, and may lack its user.
  bool is_for_webhook = false;
};

struct Kubeconfig {
  struct Pem {
    std::string data, file;
  };
  struct Problem {
    absl::Status status;
    std::string field;  // if it is not supported (UNIMPLEMENTED)
  };
  // A credential plugin, as written: client/exec_plugin.h checks it.
  struct Exec {
    std::string api_version, command, install_hint, interactive_mode;
    std::vector<std::string> arguments;
    std::vector<std::string> environment;  // "NAME=value"
    bool provides_cluster_info = false;
    std::string cluster_extension;  // JSON; may be empty
  };

  std::string name_space, server, tls_server_name, token, token_file;
  bool insecure_skip_tls_verify = false;
  Pem certificate_authority, client_certificate, client_key;
  std::optional<Exec> exec;  // never for a webhook. It is among the problems too.
  std::vector<Problem> problems;
};

// The first file that defines a name wins. An empty `context` means current-context. Fails only for
// a file that is no kubeconfig, or if no context is selected.
absl::StatusOr<Kubeconfig> ParseKubeconfig(const std::vector<KubeconfigFile>& files,
                                           std::string context = {});

// For admission webhooks, whose file has a user for each host.
struct KubeconfigUsers {
  std::map<std::string, Kubeconfig> by_name;
  std::optional<std::string> current;  // the user of current-context
};
// Every problem is an error.
absl::StatusOr<KubeconfigUsers> ParseKubeconfigUsers(const KubeconfigFile& file);

// A plugin may print YAML. Empty: it is invalid or too large.
std::string PluginOutputAsJson(const std::string& yaml);

}  // namespace pintle::inline object
