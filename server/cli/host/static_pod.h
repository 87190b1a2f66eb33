// A static pod of the kubelet as a member's supervisor.
#pragma once

#include <string>
#include <vector>

#include "server/cli/host/supervisor.h"

namespace pintle::server::cli {

inline constexpr char kKubeadmManifest[] = "/etc/kubernetes/manifests/etcd.yaml";
inline constexpr char kCopiedManifest[] = "/etc/kubernetes/manifests/pintle.yaml";

SupervisorPtr StaticPod(const std::string& manifest);
// Empty: none of the manifests in kubeadm's directory describes the process.
std::string ManifestOf(const MemberProcess& process);
absl::Status WriteManifest(const std::string& path, const std::string& text);
// Those that a migration has written into kubeadm's directory.
std::vector<std::string> CopiedManifests();

}  // namespace pintle::server::cli
