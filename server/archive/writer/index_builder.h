// IndexBuilder: collects the key index of consecutive parts, and the last record of each key.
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
  // False if the part, which touches or overlaps the last one, has another history.
  bool AgreesWith(const FileName& name, const Contents& part,
                  const std::vector<StoredRecord>& records) const;
  void AddPart(const FileName& name, const Contents& part, std::string_view key_list);
  void AddValues(const std::vector<StoredRecord>& records);
  // The index is then written without values.
  void DropValues();
  absl::Status Write(ArchiveFiles& files, const std::string& series, IndexKind kind,
                     uint64_t writer) const;

  bool empty() const { return index_.entries.empty(); }
  bool has_values() const { return has_values_; }
  bool is_full() const { return index_.entries.size() + last_bytes_ >= kMaxIndexBytes; }

 private:
  struct LastRecord {
    kv::Revision revision;
    std::string entry;
  };

  FileName range_;
  Contents index_;
  bool has_values_ = true;
  absl::flat_hash_map<std::string, LastRecord> last_;
  size_t last_bytes_ = 0;
};

}  // namespace pintle::server::archive
