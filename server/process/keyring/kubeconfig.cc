#include "server/process/keyring/kubeconfig.h"

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "object/yaml_text.h"

namespace pintle::server::keyring {

std::string KubeconfigText(const std::map<std::string, std::string>& servers,
                           const std::string& first, const std::string& user,
                           const std::string& authority, const net::CertifiedKey& pair) {
  const std::string believed = absl::Base64Escape(authority);
  std::string text = absl::StrCat(
      "apiVersion: v1\nkind: Config\ncurrent-context: ", YamlText(first), "\nclusters:\n");
  for (const auto& [name, url] : servers) {
    absl::StrAppend(&text, "- name: ", YamlText(name), "\n  cluster:\n    server: ", YamlText(url),
                    "\n    certificate-authority-data: ", believed, "\n");
  }
  absl::StrAppend(&text, "contexts:\n");
  for (const auto& server : servers) {
    absl::StrAppend(&text, "- name: ", YamlText(server.first),
                    "\n  context:\n    cluster: ", YamlText(server.first),
                    "\n    user: ", YamlText(user), "\n");
  }
  absl::StrAppend(&text, "users:\n- name: ", YamlText(user),
                  "\n  user:\n    client-certificate-data: ", absl::Base64Escape(pair.certificate),
                  "\n    client-key-data: ", absl::Base64Escape(pair.key), "\n");
  return text;
}

}  // namespace pintle::server::keyring
