// CONNECT: admission for the subresources that open a connection. Thread: the exchange's.
#pragma once

#include "server/kube/handlers/call.h"

namespace pintle::server::kube {

// Gets the options as admission left them, and a view that is at least as new as the request.
using OpenConnection = Result<Done> (*)(const Call& call, const Json& options,
                                        const StoreView& view);

// Sends `options` (PodExecOptions, say) through the write pipeline, then calls `open`, which
// responds unless it returns an error.
void Connect(const CallPtr& call, Json options, OpenConnection open);

}  // namespace pintle::server::kube
