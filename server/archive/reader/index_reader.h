// IndexReader: finds and reads the key indexes of a series. It ignores those that are damaged or of
// another history, so its only errors are the bucket's. One thread.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "server/archive/format/archive_files.h"
#include "server/archive/format/key_index.h"
#include "server/archive/reader/series.h"

namespace pintle::server::archive {

// The revisions (after, last].
struct Revisions {
  int64_t after = 0;
  int64_t last = 0;

  bool empty() const { return after >= last; }
  bool Contains(int64_t revision) const { return after < revision && revision <= last; }
  Revisions Within(Revisions other) const;
};

using ListedKeyFilter = std::function<bool(const ListedKey&)>;

class IndexReader {
 public:
  struct Index {
    Revisions range{};
    std::vector<Revisions> matching{};  // the parts with a wanted key, ascending
    std::vector<FileName> names{};      // of those parts
    std::string values_path{};
  };

  IndexReader(const ArchiveFiles& files, const Series& series) : files_(files), series_(series) {}

  // A run or a group that has `revision`.
  absl::StatusOr<std::optional<Index>> Find(IndexKind kind, int64_t revision,
                                            const ListedKeyFilter& wants);
  // After Find has found none: the revisions around this one that have none either.
  Revisions Unindexed(IndexKind kind, int64_t revision) const;
  // Those that no run has, by their first revisions. Reads no file.
  absl::StatusOr<std::vector<FileName>> UnindexedSegments(Revisions range);
  absl::StatusOr<std::optional<Contents>> ReadValues(const Index& index);
  // The paths of the pieces that may have a wanted key.
  absl::StatusOr<std::vector<std::string>> FindPieces(const FileName& base, uint64_t pieces,
                                                      const ListedKeyFilter& wants);

  // Whether a file agrees with those that were accepted before. `records`: of a segment.
  bool Accept(const FileName& name, const Contents& contents,
              const std::vector<StoredRecord>& records = {});

 private:
  absl::Status ListOnce();
  absl::StatusOr<std::optional<Contents>> ReadIfUsable(const std::string& path);

  const ArchiveFiles& files_;
  const Series& series_;
  bool has_listed_ = false;
  std::vector<IndexName> listed_;
  std::set<std::string> unusable_;
  std::map<int64_t, uint64_t> witnesses_;
};

}  // namespace pintle::server::archive
