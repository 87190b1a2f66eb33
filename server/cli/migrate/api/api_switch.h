// Moves the API server of a kubeadm control plane machine into its member, and back.
//
// The member restarts, so machines take turns, and only while all members respond.
#pragma once

#include "absl/status/status.h"
#include "server/tools/api_switch/kubeadm_manifests.h"
#include "server/tools/client/connector.h"
#include "server/tools/host/member_process.h"

namespace pintle::server::tools {

struct ApiSwitch {
  const MemberProcess& member;
  KubeadmManifests manifests;
  Client& client;
  const Connector& connector;  // for the other members
};

// A failure or an interruption puts kube-apiserver back.
absl::Status SwitchApiServer(const ApiSwitch& job);
absl::Status RollBackApiServer(const ApiSwitch& job);

}  // namespace pintle::server::tools
