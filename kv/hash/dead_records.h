// DeadRecords: the digests of the records that one compaction deletes. With them, the hash that
// etcd remembers of a compaction can be computed later, if anybody asks, so that the compaction
// itself reads only what it deletes.
//
// Owner and thread: one at a time. Errors: the backend's.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "kv/hash/kv_hash.h"

namespace pintle::kv {

class DeadRecords {
 public:
  // `parts`: from before the first deletion. `span`: the previous compaction and this one.
  DeadRecords(KvHash::Parts parts, KvHashSpan span, size_t max_records)
      : parts_(std::move(parts)), span_(span), max_records_(max_records) {}

  absl::Status Step(size_t max_bytes);
  bool done() const { return too_many_ || (walked_ && read_ == dead_.size()); }

  // Once it is done. With more than `max_records` there are no digests, and `parts` are unchanged.
  bool too_many() const { return too_many_; }
  const KvHash::Parts& parts() const { return parts_; }
  const KvHashSpan& span() const { return span_; }
  std::vector<RecordDigest> TakeDigests() { return std::move(digests_); }

 private:
  void Walk(size_t max_bytes);
  void AddVersionsOf(const KeyEntry& entry);
  absl::Status ReadNext(size_t& bytes);

  KvHash::Parts parts_;
  const KvHashSpan span_;
  const size_t max_records_;
  std::string next_key_;
  bool walked_ = false, too_many_ = false, keeps_some_ = false;
  std::vector<OldVersion> dead_;  // in the order of the disk, once the index has been walked
  size_t read_ = 0;
  std::vector<RecordDigest> digests_;
};

}  // namespace pintle::kv
