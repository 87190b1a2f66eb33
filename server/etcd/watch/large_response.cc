#include "server/etcd/watch/large_response.h"

#include <algorithm>
#include <utility>

#include "server/etcd/errors.h"
#include "server/etcd/watch/watch_messages.h"

namespace pintle::server::etcd {
namespace {

// With the event that exceeds this, a part is usually still a small answer (net/io/room.h).
constexpr size_t kLargePartBytes = size_t{48} << 10;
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
    const size_t bytes = EncodedBytesOf(part);
    largest_part_bytes_ = std::max(largest_part_bytes_, bytes);
    owed_bytes_ += bytes;
    if (owed_bytes_ > kMaxEventBytes)
      return {.failure = watch::Batch{.events = {}, .error = ErrRevisionNeedsFragments()}};
    if (!part.partial) unmeasured_.reset();
  }
  return {};
}

LargeResponse::Piece LargeResponse::Next(size_t max_bytes) {
  if (unmeasured_) return Measure(*unmeasured_);
  watch::LargeRevision rest = unsent_;
  watch::Batch part = rest.Next(kLargePartBytes);
  if (part.events.empty()) return {.failure = std::move(part)};
  const size_t bytes = EncodedBytesOf(part);
  largest_part_bytes_ = std::max(largest_part_bytes_, bytes);
  if (part_sent_bytes_ == 0) part_bytes_ = bytes;
  const bool ends_message = fragment_ || !part.partial;
  if (ends_message && !mid_message_) owed_bytes_ = bytes;
  Piece piece;
  if (!std::exchange(mid_message_, true))
    piece.bytes = EncodeEventsHead(facts_, header_revision_, watch_id_, fragment_ && part.partial,
                                   owed_bytes_);
  // Previous values have been compacted since they were measured, and are no longer kept.
  if (bytes != part_bytes_ || (ends_message ? bytes != owed_bytes_ : bytes >= owed_bytes_))
    return {.failure = watch::Batch{.events = {}, .compacted = true, .error = {}}};
  const size_t count = std::min(max_bytes, bytes - part_sent_bytes_);
  piece.bytes.reserve(piece.bytes.size() + count);
  AppendEvents(part, part_sent_bytes_, count, piece.bytes);
  part_sent_bytes_ += count;
  if (part_sent_bytes_ < bytes) return piece;
  part_sent_bytes_ = 0;
  unsent_ = std::move(rest);
  unsent_.CountDelivered(part);
  owed_bytes_ -= bytes;
  mid_message_ = !ends_message;
  piece.messages = ends_message ? 1 : 0;
  piece.last = !part.partial;
  return piece;
}

}  // namespace pintle::server::etcd
