// IndexBuilder: collects one key index in memory, and writes it (format/key_index.h).
//
// An index covers consecutive *parts*: the segments of a run, or the runs of a group. It has two
// files. The index itself lists the keys of each part, so that a reader can skip the other parts.
// The values file has the last record of each key, so that a reader who wants the state at the end
// needs none of the parts. The values are optional. One thread at a time.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/status/status.h"
#include "server/archive/format/archive_files.h"
#include "server/archive/format/key_index.h"

namespace pintle::server::archive {

class IndexBuilder {
 public:
  // Whether `part`, which follows or overlaps the last part, is of the same history. `records` are
  // its own; they are needed only if it overlaps.
  bool AgreesWith(const FileName& name, const Contents& part,
                  const std::vector<StoredRecord>& records) const;
  void AddPart(const FileName& name, const Contents& part, std::string_view key_list);
  // For the records of each part, in the order of their revisions.
  void AddValues(const std::vector<StoredRecord>& records);
  // The index is then written without values, since incomplete ones would give a wrong state.
  void DropValues();
  // It needs at least one part.
  absl::Status Write(ArchiveFiles& files, const std::string& series, IndexKind kind,
                     uint64_t writer) const;

  bool empty() const { return index_.entries.empty(); }
  bool has_values() const { return has_values_; }
  bool is_full() const { return index_.entries.size() + values_bytes_ >= kMaxIndexBytes; }

 private:
  struct LastRecord {
    kv::Revision revision;
    std::string entry;  // as the values file has it
  };

  Contents ValuesFile() const;

  FileName range_;  // from the first part's first revision to the end of the last part
  Contents index_;
  bool has_values_ = true;
  absl::flat_hash_map<std::string, LastRecord> last_records_;  // by key
  size_t values_bytes_ = 0;                                    // the memory of last_records_
};

}  // namespace pintle::server::archive
