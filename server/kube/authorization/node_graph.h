// The node graph: whether an object is bound to a node, or one of the node's pods needs it.
//
// What pods use takes one lookup in their index. A volume's Secret takes at most two for each of
// its volumes or each of the node's claims, whichever are fewer. Threads: any.
#pragma once

#include <string>
#include <vector>

#include "server/kube/authorization/attributes.h"
#include "server/kube/storage/store.h"

namespace pintle::server::kube {

class IndexSet;

struct GraphSearch {
  bool is_related = false;
  int lookups = 0;  // in indexes
  int reads = 0;    // of stored objects
};
GraphSearch SearchNodeGraph(Store& store, IndexSet& indexes, const std::string& node,
                            const Attributes& object);

// A search blocks until the indexes of these resources have loaded.
std::vector<const Resource*> IndexesOfSearch(const Attributes& object);
std::vector<const Resource*> IndexesOfNodeGraph();  // of any search

}  // namespace pintle::server::kube
