// What the API server publishes about authentication: the CAs and headers that extension servers
// trust, and when tokens in Secrets were last used. Threads: any.
#pragma once

#include <string>
#include <vector>

#include "server/kube/handlers/call.h"
#include "server/kube/storage/store_txn.h"

namespace pintle::server::kube {

// The ConfigMaps of kube-system, as they are created.
std::vector<Json> AuthenticationConfigMaps(const FaceContext& face, const PublishedCas& cas);

// Replaces the published CAs, which extension servers would otherwise trust after a rotation, and
// adds this member's allowed names and headers.
StoreTxn PlanChangedCas(const FaceContext& face, const PublishedCas& cas, const StoreView& view);
// False: an empty plan does not mean that they are published.
bool CanReadPublishedCas(const StoreView& view);

// Sets today as the last use of the token in the Secret at `key`. Empty: there is nothing to do.
StoreTxn PlanLastUsed(const FaceContext& face, const std::string& key, const StoreView& view);

}  // namespace pintle::server::kube
