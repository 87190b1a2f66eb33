// Repairable: a backend that notices unreadable records, and takes copies of them.
//
// Threads: TakeNoticed from any; the rest from one at a time, and the last two never concurrently
// with kv::Backend::Apply. Errors of those two: as kv::Backend::Flush.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "kv/record/gap.h"
#include "server/storage/store/record_buffer.h"

namespace pintle::server::storage {

struct DamagedSegment {
  std::string path;
  std::string error;                 // empty: it only lacks its key list
  uint64_t missing = 0;              // live records without a copy; 0: it only has to be rewritten
  std::vector<kv::Gap> gaps;         // where they are, ascending
  std::vector<kv::Revision> copied;  // unreadable records that have a copy, ascending
};

class Repairable {
 public:
  virtual ~Repairable() = default;

  // Whether a reader has met new damage since the last call.
  virtual bool TakeNoticed() = 0;
  virtual std::vector<uint64_t> SuspectSegments() const = 0;
  // `reread`: first check the file for damage again. NOT_FOUND: it is intact, or has left the
  // store.
  virtual absl::StatusOr<DamagedSegment> Examine(uint64_t segment, bool reread) = 0;
  // Reads the first segment that reaches `from`, and moves that behind it. Returns the file's size;
  // 0: there is none.
  virtual absl::StatusOr<uint64_t> ScrubSegment(kv::Revision& from) = 0;

  // Readers get these in place of the unreadable records. Dead and readable ones are ignored, and
  // all of them if they outnumber the missing ones. Returns how many were taken.
  virtual uint64_t AddCopies(uint64_t segment, std::vector<RecordBuffer::Record> copies) = 0;

  // Replaces the file if no record is missing. False: it stays, and its copies are saved, unless
  // they contradict the manifest or too many are in memory.
  virtual absl::StatusOr<bool> RewriteDamaged(uint64_t segment) = 0;
  // Reads the manifest, and writes it anew from memory if it is damaged.
  virtual absl::Status ScrubManifest() = 0;
};

}  // namespace pintle::server::storage
