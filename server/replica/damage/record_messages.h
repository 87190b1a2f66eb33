// A request for records and its response (docs/formats/peers.md, "Records"). Pure.
//
// The request travels as a report, to which earlier releases respond with nothing. Decoders return
// nullopt for anything that the encoder cannot have made.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "kv/record/gap.h"
#include "server/storage/store/record_buffer.h"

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

std::string EncodeRecordRequest(const RecordRequest& request);
std::optional<RecordRequest> DecodeRecordRequest(std::string_view body);
std::string EncodeRecordResponse(const RecordResponse& response);
std::optional<RecordResponse> DecodeRecordResponse(std::string_view body);

}  // namespace pintle::server::replica
