// The events of a watch with selectors, expressed as events of the selection itself: an object that
// enters it is created, and one that leaves it is deleted, with its last matching state as prev_kv.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>

#include "net/io/executor.h"
#include "server/kube/selection/index_set.h"
#include "server/kube/selection/matcher.h"
#include "watch/hub.h"

namespace pintle::server::kube {

// Rewrites the store's events, which must have their prev_kv. An event whose previous state is lost
// ends the batch as compacted. An encrypted value that cannot be read stays, for the caller to
// report.
void NarrowToSelection(const Matcher& matcher, watch::Batch& batch);

// The same events from the resource's index, with the guarantees of watch/hub.h. Where the index
// does not reach, it reads and narrows a subscription of its own until it has caught up.
// `matcher`, `indexes` and `member` outlive the result; a new index runs on `executor`'s loop.
std::unique_ptr<watch::Subscription> SubscribeToSelection(
    Store& store, IndexSet& indexes, net::Executor& executor, const Matcher& matcher,
    kv::KeyRange range, int64_t start_revision, std::function<void()> wake);

}  // namespace pintle::server::kube
