// Stamper: the owner's payloads for a leader's no-op entries, which Raft does not interpret. It
// lets the owner date proposals in the log, also those that followers have forwarded.
#pragma once

#include "raft/entry.h"

namespace pintle::raft {

class Stamper {
 public:
  virtual ~Stamper() = default;
  // For the first entry of a term.
  virtual Payload FirstStamp() = 0;
  // Asked at most once for each Ready, before its first proposal is appended. Null: none is due.
  virtual Payload NextStamp() = 0;
};

}  // namespace pintle::raft
