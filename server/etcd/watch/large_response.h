// LargeResponse: the bytes that carry one large revision to one watch, a piece at a time.
//
// With fragments, each part of the revision is a message. Otherwise all parts form one message,
// whose length comes first. The revision is then read twice, which also finds damage before the
// message has begun. A piece is one part if the caller has room for it. If not,
// the part is read again for each piece, so that a stalled client holds no large value.
// One thread at a time; reads the disk.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "server/etcd/kv/replies.h"
#include "watch/large_revision.h"

namespace pintle::server::etcd {

class LargeResponse {
 public:
  // `batch.large` is set.
  LargeResponse(const HeaderFacts& facts, const watch::Batch& batch, int64_t watch_id,
                bool fragment);

  struct Piece {
    std::string bytes{};  // for net::GrpcCall::SendFramed; empty while it measures
    size_t messages = 0;  // that end in it
    bool last = false;
    std::optional<watch::Batch> failure{};  // compacted, or an error
  };
  Piece Next(size_t max_bytes);  // of events
  // The `max_bytes` with which no part that it has seen would be cut.
  size_t wanted_bytes() const { return largest_part_bytes_; }

  int64_t watch_id() const { return watch_id_; }
  // Nothing but the next piece can follow on the stream.
  bool mid_message() const { return mid_message_; }

 private:
  Piece Measure(watch::LargeRevision& unmeasured);

  const HeaderFacts facts_;
  const int64_t header_revision_;
  const int64_t watch_id_;
  const bool fragment_;
  watch::LargeRevision unsent_;
  std::optional<watch::LargeRevision> unmeasured_;
  size_t owed_bytes_ = 0;  // of events that are measured and not sent
  size_t largest_part_bytes_ = 0;
  size_t part_bytes_ = 0;       // of the part that is being sent
  size_t part_sent_bytes_ = 0;  // above 0: it is cut, and unsent_ is still before it
  bool mid_message_ = false;
};

}  // namespace pintle::server::etcd
