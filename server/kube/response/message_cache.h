// MessageCache: what is remembered of objects in protobuf (object_messages.h). Any thread.
#pragma once

#include <cstddef>

#include "kv/record/value_cache.h"
#include "server/kube/response/message_sizes.h"

namespace pintle::server::kube {

struct MessageCache {
  explicit MessageCache(size_t budget_bytes)
      : items(budget_bytes - budget_bytes / 16), sizes(budget_bytes / 16) {}

  kv::ValueCache items;
  MessageSizes sizes;
};

}  // namespace pintle::server::kube
