#include "server/etcd/watch/large_response.h"

#include <utility>

#include "server/etcd/errors.h"
#include "server/etcd/watch/watch_messages.h"

namespace pintle::server::etcd {
namespace {

constexpr size_t kLargePartBytes = size_t{64} << 10;
constexpr int kPartsMeasuredAtOnce = 16;
constexpr size_t kMaxEventBytes = INT32_MAX - 1024;  // protobuf's limit, less the other fields

}  // namespace

LargeResponse::LargeResponse(const HeaderFacts& facts, const watch::Batch& batch, int64_t watch_id,
                             bool fragment)
    : facts_(facts),
      header_revision_(batch.revision),
      watch_id_(watch_id),
      fragment_(fragment),
      unsent_(*batch.large) {
  if (!fragment) unmeasured_ = unsent_;
}

LargeResponse::Piece LargeResponse::Measure(watch::LargeRevision& unmeasured) {
  for (int i = 0; i < kPartsMeasuredAtOnce && unmeasured_; ++i) {
    watch::Batch part = unmeasured.Next(kLargePartBytes);
    if (part.events.empty()) return {.failure = std::move(part)};
    owed_bytes_ += EncodedBytesOf(part);
    if (owed_bytes_ > kMaxEventBytes)
      return {.failure = watch::Batch{.events = {}, .error = ErrRevisionNeedsFragments()}};
    if (!part.partial) unmeasured_.reset();
  }
  return {};
}

LargeResponse::Piece LargeResponse::Next() {
  if (unmeasured_) return Measure(*unmeasured_);
  watch::Batch part = unsent_.Next(kLargePartBytes);
  if (part.events.empty()) return {.failure = std::move(part)};
  const size_t bytes = EncodedBytesOf(part);
  const bool ends_message = fragment_ || !part.partial;
  if (ends_message && !mid_message_) owed_bytes_ = bytes;
  Piece piece{.messages = ends_message ? 1U : 0U, .last = !part.partial};
  if (!std::exchange(mid_message_, true))
    piece.head = EncodeEventsHead(facts_, header_revision_, watch_id_, fragment_ && part.partial,
                                  owed_bytes_);
  // Previous values have been compacted since they were measured.
  if (ends_message ? bytes != owed_bytes_ : bytes >= owed_bytes_)
    return {.failure = watch::Batch{.events = {}, .compacted = true, .error = {}}};
  unsent_.CountDelivered(part);
  piece.events = std::move(part);
  piece.event_bytes = bytes;
  owed_bytes_ -= bytes;
  mid_message_ = !ends_message;
  return piece;
}

}  // namespace pintle::server::etcd
