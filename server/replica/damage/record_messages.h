// A request for records and its response, which travel as in proto/pintle/peer.proto. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "kv/record/gap.h"
#include "server/storage/store/record_buffer.h"

namespace pintlepb {
class RecordRequest;
class RecordResponse;
}  // namespace pintlepb

namespace pintle::server::replica {

using RecordCopy = storage::RecordBuffer::Record;

struct StorePosition {
  uint64_t timeline = 0;
  uint64_t index = 0;
  uint64_t hash = 0;       // of the chain there; 0: not known
  int64_t compacted = -1;  // the last finished compaction
};

struct RecordRequest {
  static constexpr size_t kMaxSpans = 1024;

  uint64_t index = 0;                   // of the requester's store
  std::vector<kv::RevisionSpan> spans;  // ascending
  int64_t compacted = -1;  // the requester does not need what this compaction has removed
};

struct RecordResponse {
  static constexpr size_t kPageBytes = size_t{256} << 10;  // and one record more

  StorePosition position;  // index 0: the member has no store to read from
  uint64_t hash_at_requested_index = 0;
  bool met_gap = false;  // it cannot read all of the spans either, or has not reached their end
  kv::Revision through;  // the spans are answered up to here
  std::vector<RecordCopy> records;
};

// FromProto returns false for anything that ToProto cannot have made.
void ToProto(const RecordRequest& request, pintlepb::RecordRequest& out);
bool FromProto(const pintlepb::RecordRequest& in, RecordRequest& request);
void ToProto(const RecordResponse& response, pintlepb::RecordResponse& out);
bool FromProto(const pintlepb::RecordResponse& in, RecordResponse& response);

}  // namespace pintle::server::replica
