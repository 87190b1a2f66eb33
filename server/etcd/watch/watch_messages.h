// WatchResponse messages as bytes: the watch id per watch, and the store's records spliced in.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "server/etcd/kv/replies.h"
#include "watch/hub.h"

namespace pintle::server::etcd {

// What clients call the watch id of answers that concern no watch, or none that exists.
inline constexpr int64_t kNoWatch = -1;

// A response without events.
struct WatchControl {
  int64_t watch_id = kNoWatch;
  bool created = false;
  bool canceled = false;
  int64_t compact_revision = 0;
  std::string_view cancel_reason;
};
std::string EncodeWatchControl(const HeaderFacts& facts, int64_t revision,
                               const WatchControl& control);

// The pieces of a response with events: its gRPC prefix and the fields before `event_bytes` of
// events; and `count` bytes of the events, from `offset` on.
std::string EncodeEventsHead(const HeaderFacts& facts, int64_t revision, int64_t watch_id,
                             bool fragment, size_t event_bytes);
size_t EncodedBytesOf(const watch::Batch& batch);
void AppendEvents(const watch::Batch& batch, size_t offset, size_t count, std::string& out);

// The responses that say one batch, for any number of watches: one, or with `fragment_bytes` > 0 as
// many as it takes to stay below that size with more than one event in each; all but the last are
// marked as fragments. What does not depend on the watch is made once.
class EventMessages {
 public:
  EventMessages() = default;
  EventMessages(const HeaderFacts& facts, watch::Batch batch, size_t fragment_bytes);

  const watch::Batch& batch() const { return batch_; }
  size_t count() const { return parts_.size(); }                        // for each watch
  size_t bytes() const { return header_.size() + event_bytes() + 16; }  // for each, roughly
  // At the end of `out`, each behind its prefix (net::GrpcCall::SendFramed).
  void AppendTo(std::string& out, int64_t watch_id) const;

 private:
  struct Part {
    size_t offset = 0;  // in the encoded events
    size_t bytes = 0;
  };

  size_t event_bytes() const {
    return parts_.empty() ? 0 : parts_.back().offset + parts_.back().bytes;
  }

  watch::Batch batch_;
  std::string header_;
  std::string events_;  // each as a field of the response; empty if they are large
  std::vector<Part> parts_;
};

}  // namespace pintle::server::etcd
