// Counts the writes that only one of two copies has, by their timelines, while one has no epochs.
// It cannot see a clone or a disk that was rolled back. Pure.
#pragma once

#include <vector>

#include "server/replica/membership/timeline.h"

namespace pintle::server::replica {

WriteCount WritesOnlyIn(const std::vector<Timeline::Ancestor>& lineage,
                        const std::vector<Timeline::Ancestor>& other);

}  // namespace pintle::server::replica
