// DeadSet: the revisions of one segment's dead records, in about two bytes each.
//
// Immutable, so any thread may read it. The encoding is the manifest's (docs/formats/segments.md).
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/byte_codec.h"
#include "kv/types.h"

namespace pintle::server::storage {

class DeadSet {
 public:
  DeadSet() = default;
  // `revisions` ascend. `record_bytes`: the size of their records, with the keys.
  DeadSet(std::span<const kv::Revision> revisions, uint64_t record_bytes);
  // The parts have no revision in common.
  static DeadSet Union(std::span<const DeadSet* const> parts);

  void AppendTo(std::string& out) const;
  static std::optional<DeadSet> Take(base::ByteReader& reader);

  std::vector<kv::Revision> revisions() const;
  uint64_t count() const { return count_; }
  uint64_t record_bytes() const { return record_bytes_; }

  // Answers for ascending revisions. The set outlives it.
  class Cursor {
   public:
    explicit Cursor(const DeadSet& set) : set_(set), reader_(set.deltas_) {}
    bool Contains(kv::Revision revision);

   private:
    const DeadSet& set_;
    base::ByteReader reader_;
    kv::Revision current_;
    size_t next_mark_ = 0;
  };

 private:
  // Decoding can resume at `offset`, after `revision`.
  struct Mark {
    kv::Revision revision;
    size_t offset = 0;
  };

  std::string deltas_;
  std::vector<Mark> marks_;
  uint64_t count_ = 0;
  uint64_t record_bytes_ = 0;
};

}  // namespace pintle::server::storage
