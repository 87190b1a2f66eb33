// A subscription whose events have plain values, as those of a StoreView.
#pragma once

#include <functional>
#include <memory>

#include "watch/hub.h"

namespace pintle::server::kube {

class Encryption;
class Store;

// What happens at an event whose key has yet to come from a KMS plugin.
enum class OnPendingKey {
  kDeliver,  // it is delivered sealed
  kWait,     // the subscription holds its position until the plugin has responded or failed
};

// `store` outlives the result.
std::unique_ptr<watch::Subscription> SubscribeDecrypted(
    const Store& store, watch::Hub& hub, watch::SubscribeOptions options,
    std::function<void()> wake, std::shared_ptr<const Encryption> encryption,
    OnPendingKey on_pending);

}  // namespace pintle::server::kube
