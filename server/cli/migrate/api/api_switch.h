// Moves the API server of a kubeadm control plane machine into its member, and back.
//
// The member restarts, so machines take turns, and only while all members respond.
#pragma once

#include "absl/status/status.h"
#include "server/cli/client/connector.h"
#include "server/cli/host/member_process.h"
#include "server/cli/migrate/api/kubeadm_manifests.h"

namespace pintle::server::cli {

struct ApiSwitch {
  const MemberProcess& member;
  KubeadmManifests manifests;
  Client& client;
  const Connector& connector;  // for the other members
};

// A failure or an interruption puts kube-apiserver back.
absl::Status SwitchApiServer(const ApiSwitch& job);
absl::Status RollBackApiServer(const ApiSwitch& job);

}  // namespace pintle::server::cli
