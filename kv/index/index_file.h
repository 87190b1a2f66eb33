// The key index as a file: who opens a store with it reads its newest records only.
//
// It is of one revision, and holds for every later state of the same store, unless a compaction has
// gone beyond that revision: what was deleted in between may have left no trace. It is made again
// where it is lost. Layout: docs/formats/index-file.md. Memory: one part, or what is read.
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

// The file's bytes. `keys` are as of `revision`, and `holder` keeps them alive.
ByteSource IndexFileOf(std::shared_ptr<const void> holder, const KeyTree::Node* keys,
                       int64_t revision);

class IndexFileReader {
 public:
  explicit IndexFileReader(const ByteSource& bytes) : bytes_(bytes) {}
  IndexFileReader(const IndexFileReader&) = delete;
  IndexFileReader& operator=(const IndexFileReader&) = delete;
  ~IndexFileReader();  // with all that Fill has not handed over

  // What the file is of, from its first bytes. DATA_LOSS, here and below: it is not what was
  // written.
  absl::StatusOr<int64_t> ReadRevision();
  // Then all the rest.
  absl::Status ReadKeys();
  // Then: hands everything over to an index that is empty.
  void Fill(KeyIndex& index);

  // Of all records that it knows, with their keys.
  int64_t record_bytes() const { return record_bytes_; }
  // Some version had one.
  bool has_leases() const { return has_leases_; }

 private:
  // Its body is valid until the next call.
  absl::Status ReadPart(char kind, std::string_view& body);
  absl::Status TakeKeys(std::string_view body);

  const ByteSource& bytes_;
  std::string buffer_;
  size_t taken_ = 0;  // of the buffer
  uint64_t checksum_ = 0;
  int64_t revision_ = 0;
  std::vector<KeyEntry*> entries_;
  int64_t record_bytes_ = 0;
  bool has_leases_ = false;
};

}  // namespace pintle::kv
