// What a deleted CustomResourceDefinition leaves behind: its objects are deleted, a batch at a
// time, and then it goes itself (kube-apiserver's finalizer
// customresourcecleanup.apiextensions.k8s.io).
#pragma once

#include <memory>
#include <string>

#include "server/kube/storage/round.h"

namespace pintle::server::kube {

// Begins on the member's background thread, and ends when nothing is left, when the rest waits for
// finalizers of its own, or when the member stops; a background task begins it again. Does nothing
// for definitions that are not being deleted. Any thread, also several times at once. `round` lasts
// as long.
void CleanUpDefinition(Store& store, std::string name, RoundPtr round = nullptr);

}  // namespace pintle::server::kube
