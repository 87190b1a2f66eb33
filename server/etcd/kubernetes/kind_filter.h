// The write filter that keeps one Kubernetes kind from filling the store: it rejects the puts of a
// blocked kind, except for those that belong to a deletion (docs/decisions/0045-full-store.md).
//
// It reads only keys and a few marks in values. So it needs neither the Kubernetes API nor the
// object model, and also works when a kube-apiserver uses the member as its etcd.
#pragma once

#include "server/replica/core/member_options.h"

namespace pintle::server::etcd {

// Gives a member that filter, and tells it how to see that an API server compacts its store.
void ApplyKubernetesSpacePolicy(replica::MemberOptions& options);

}  // namespace pintle::server::etcd
