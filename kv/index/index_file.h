// The key index as a file: who opens a store with it reads its newest records only.
//
// It is of one revision, and holds for every later state of the same store, unless a compaction has
// gone beyond that revision: what was deleted in between may have left no trace. Updates, which
// hold the keys that have changed, carry it on to later revisions. It is made again where it is
// lost. Layout: docs/formats/index-file.md. Memory: one part, or what is read.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "kv/byte_source.h"
#include "kv/index/key_index.h"

namespace pintle::kv {

// The file's bytes. `keys` are as of `revision`, and `holder` keeps them alive. With `since` above
// 0, an update from that revision.
ByteSource IndexFileOf(std::shared_ptr<const void> holder, KeyTree::Root keys, int64_t revision,
                       int64_t since);

class IndexFileReader {
 public:
  explicit IndexFileReader(const ByteSource& bytes) : bytes_(bytes) {}
  IndexFileReader(const IndexFileReader&) = delete;
  IndexFileReader& operator=(const IndexFileReader&) = delete;
  ~IndexFileReader();  // with all that Fill has not handed over

  // What the file is of, from its first bytes. DATA_LOSS, here and below: it is not what was
  // written.
  absl::StatusOr<int64_t> ReadRevision();
  int64_t since() const { return since_; }  // 0, unless that was an update
  // Then the rest, and the updates that follow, as far as they are intact, fit and do not pass
  // `newest`. Returns the revision that this leads to.
  absl::StatusOr<int64_t> ReadKeys(int64_t newest);
  // Then: hands everything over to an index that is empty.
  void Fill(KeyIndex& index);

  // Of all records that it knows, with their keys.
  int64_t record_bytes() const { return record_bytes_; }
  // Some version had one.
  bool has_leases() const { return has_leases_; }

 private:
  // Its body is valid until the next call.
  absl::Status ReadPart(char kind, std::string_view& body);
  absl::Status ReadSection(std::vector<KeyEntry*>& entries);
  absl::Status TakeKeys(std::string_view body, std::vector<KeyEntry*>& entries) const;
  void Merge(std::vector<KeyEntry*> changed);

  const ByteSource& bytes_;
  std::string buffer_;
  size_t taken_ = 0;  // of the buffer
  uint64_t checksum_ = 0;
  int64_t revision_ = 0, since_ = 0;  // of the last head
  std::vector<KeyEntry*> entries_;
  int64_t record_bytes_ = 0;
  bool has_leases_ = false;
};

}  // namespace pintle::kv
