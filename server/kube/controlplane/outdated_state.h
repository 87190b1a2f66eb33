// Frees what the API server has kept for CRDs, webhooks, APIServices and FlowSchemas that have been
// deleted or replaced. It compares with what exists now, so it cannot miss a deletion.
// It writes nothing. Threads: any.
#pragma once

#include "server/kube/handlers/face_context.h"

namespace pintle::server::kube {

// Selector indexes, and the discovery documents of aggregated APIs.
void DropOutdatedCaches(FaceContext& face);
// Metric series. This costs about as much as listing them.
void DropOutdatedSeries(FaceContext& face);

}  // namespace pintle::server::kube
