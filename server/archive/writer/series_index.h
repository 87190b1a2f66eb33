// SeriesIndex: a summary of the files of one series, kept current with few listings. One thread.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "server/archive/format/coverage.h"
#include "server/archive/format/listing.h"

namespace pintle::server::archive {

class SeriesIndex {
 public:
  explicit SeriesIndex(std::string series) : series_(std::move(series)) {}

  // Lists the bases, the hours that are new or may have grown, and one of the others in turn.
  absl::Status Refresh(Bucket& bucket, absl::Time now);
  // A file that this member has written.
  void Add(const FileName& file);
  // From the next Refresh on, this corrupt file counts as missing.
  void Ignore(const FileName& file);

  // The newest few segments with records that a Refresh has found, and this member has not added.
  std::vector<FileName> TakeOthersFiles() { return std::exchange(others_files_, {}); }

  const std::string& series() const { return series_; }
  const std::vector<FileName>& bases() const { return bases_.files; }
  const std::vector<FileName>& bases_with_pieces() const { return bases_.with_pieces; }
  std::optional<FileName> NewestSegment() const;
  // By writer.
  std::map<uint64_t, int64_t> NewestRevisions() const;
  // With `planned`, as if that base were complete.
  std::vector<Interval> Intervals(const FileName* planned = nullptr) const;
  // Of the segments after the newest base.
  uint64_t BytesSinceBase() const;
  // Those that have a segment which ends before `file`.
  std::vector<std::string> HoursBefore(const FileName& file) const;

 private:
  struct Hour {
    void Add(const std::vector<FileName>& segments, int64_t base_revision);

    std::vector<Span> spans;
    std::optional<FileName> oldest;
    std::map<uint64_t, int64_t> newest_revisions;
    int64_t counted_after = 0;  // `bytes` are those of the segments after this revision
    uint64_t bytes = 0;
  };

  std::set<std::string> StaleHours(const std::vector<std::string>& listed, absl::Time now);
  void NoteOthersFiles(const std::vector<FileName>& listed, absl::Time now);
  void DropIgnored(std::vector<FileName>& files) const;
  std::vector<Span> Spans() const;
  int64_t BaseRevision() const { return bases().empty() ? 0 : bases().back().last; }

  const std::string series_;
  ListedFiles bases_;
  std::map<std::string, Hour> hours_;
  std::set<std::string> ignored_;
  std::set<FileName, decltype(&EndsBefore)> recent_{EndsBefore};  // segments of the last minutes
  std::vector<FileName> others_files_;
  size_t refreshes_ = 0;
};

}  // namespace pintle::server::archive
