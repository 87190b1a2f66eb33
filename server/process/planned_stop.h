// The first part of a planned stop: leadership and the Kubernetes API's clients move to the other
// members (docs/decisions/0033-planned-stop.md). Server::Stop follows. Thread: the main one.
#pragma once

#include "absl/time/time.h"
#include "net/server.h"
#include "server/process/config/config.h"
#include "server/process/kubernetes_api.h"
#include "server/replica/member/replica_node.h"

namespace pintle::server {

inline constexpr absl::Duration kHandedOverBy = absl::Milliseconds(600);

// `api` is null on a member without the Kubernetes API.
void DrainMember(const Config& config, replica::ReplicaNode& node, KubernetesApi* api);

// Once the etcd ports accept no more calls: waits for the unary ones in flight, up to the request
// timeout, unless the member has lost its quorum.
void FinishEtcdCalls(const net::GrpcRouter& router, const replica::Member& member,
                     absl::Duration election_timeout);

}  // namespace pintle::server
