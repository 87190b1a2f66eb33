// TermHistory: the terms in response headers, checked against each other.
//
// A header names a state by its term and revision. Both only grow along the log, so a header with a
// later term never has an earlier revision. A member that shows old data under a new term breaks
// that. No I/O; one thread. Errors describe the first violation.
#pragma once

#include <cstdint>
#include <map>

#include "absl/status/status.h"

namespace pintle::history {

struct Header {
  uint64_t term = 0;
  int64_t revision = 0;
};

class TermHistory {
 public:
  // The newest term of a write or a linearizable read so far.
  uint64_t Floor() const { return floor_; }

  // A write or a linearizable read. `floor` is what Floor() said when the call began.
  absl::Status Linearizable(uint64_t floor, Header header);
  absl::Status Serializable(Header header);
  // Any response of a watch. Its term may be too early, since a snapshot skips terms.
  // `stream_term` is the stream's own: the last term that it was given, at first 0; moved on. Only
  // that term may be later than the state's, because a watch reads old revisions from a new state.
  absl::Status Watched(uint64_t& stream_term, Header header);

 private:
  // `is_exact`: the state with this revision had not reached a later term.
  absl::Status Add(Header header, bool is_exact);

  struct Revisions {
    int64_t lowest = INT64_MAX;
    int64_t highest = 0;  // of the exact headers
  };
  std::map<uint64_t, Revisions> terms_;
  uint64_t floor_ = 0;
};

}  // namespace pintle::history
