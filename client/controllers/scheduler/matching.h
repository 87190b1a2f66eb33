// Which nodes and pods the selectors in a pod's spec mean. Pure.
#pragma once

#include "client/controllers/scheduler/cluster_state.h"

namespace pintle::client::controllers {

// A NodeSelector {nodeSelectorTerms}; null matches every node.
bool MatchesNodeSelector(const Json& selector, const NodeState& node);
// spec.nodeSelector and the required node affinity.
bool MatchesNodeAffinity(const Json& pod, const NodeState& node);
bool ToleratesNode(const Json& pod, const NodeState& node);

// The labelSelector of an affinity term or a spread constraint of `pod`, narrowed by its
// matchLabelKeys and mismatchLabelKeys.
Json PodSelectorOf(const Json& term, const Json& pod);

}  // namespace pintle::client::controllers
