// LargeResponse: the bytes that carry one large revision to one watch, a piece at a time.
//
// With fragments, each piece is a message. Otherwise all pieces form one message, whose length
// comes first. The revision is then read twice, which also finds damage before the message has
// begun. A piece holds whole events, which the JSON gateway relies on. One thread at a time; reads
// the disk.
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
    // Together, what net::GrpcCall::SendFramed takes. No events while it measures.
    std::string head{};
    watch::Batch events{};
    size_t event_bytes = 0;
    size_t messages = 0;  // that end in it
    bool last = false;
    std::optional<watch::Batch> failure{};  // compacted, or an error
  };
  Piece Next();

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
  bool mid_message_ = false;
};

}  // namespace pintle::server::etcd
