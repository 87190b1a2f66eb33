// Moves the API server of a kubeadm control plane machine into its member, and back.
//
// The member restarts, so machines take turns, and only while all members respond.
#pragma once

#include <functional>
#include <string>

#include "absl/status/status.h"
#include "server/api_migration/kubeadm_manifests.h"
#include "server/migration/etcd_client.h"
#include "server/migration/etcd_process.h"

namespace pintle::server::api_migration {

struct ApiSwitch {
  const migration::MemberProcess& member;
  KubeadmManifests manifests;
  migration::EtcdClient& client;
  net::ClientTlsFlags tls;  // for the other members
  std::function<void(const std::string&)> say;
  std::function<bool()> interrupted;
};

// A failure or an interruption puts kube-apiserver back.
absl::Status SwitchApiServer(const ApiSwitch& job);
absl::Status RollBackApiServer(const ApiSwitch& job);

}  // namespace pintle::server::api_migration
