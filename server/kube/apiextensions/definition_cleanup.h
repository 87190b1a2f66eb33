// What a deleted CustomResourceDefinition leaves behind: its objects are deleted, a batch at a
// time, and then it goes itself (kube-apiserver's finalizer
// customresourcecleanup.apiextensions.k8s.io).
#pragma once

#include <memory>
#include <string>

#include "server/replica/local_member.h"

namespace pintle::server::kube {

// Begins on the member's background thread, and ends when nothing is left, when the rest waits for
// finalizers of its own, or when the member stops; CrdKeeper begins it again. Does nothing for
// definitions that are not being deleted. Any thread, also several times at once.
// The result expires when it has ended.
std::weak_ptr<const void> CleanUpDefinition(replica::LocalMember& member, std::string name);

}  // namespace pintle::server::kube
