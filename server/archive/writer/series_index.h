// SeriesIndex: a summary of the files of one series, kept current with few listings. One thread.
//
// It begins with the newest hours. Until it has listed the others, it assumes that they have no
// gap.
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
#include "server/archive/writer/running_time.h"

namespace pintle::server::archive {

class SeriesIndex {
 public:
  enum class Depth : uint8_t {
    kBrief,   // only the current hour, as long as the log grows there
    kNewest,  // the hours that are new or may have grown
    kOlder,   // also some that were never listed, and one of the others in turn
  };

  // `max_step`: see running_time.h.
  SeriesIndex(std::string series, absl::Duration max_step)
      : series_(std::move(series)), max_step_(max_step) {}

  // Lists the bases and some hours. An error changes nothing.
  absl::Status Refresh(Bucket& bucket, absl::Time now, Depth depth);
  // A file that this member has written.
  void Add(const FileName& file);
  // This corrupt file counts as missing from now on.
  absl::Status Ignore(Bucket& bucket, const FileName& file);

  // The newest segments with records that a Refresh has found, and this member has not added.
  std::vector<FileName> TakeOthersFiles();

  // Every hour has been listed.
  bool is_complete() const { return unlisted_.empty(); }
  bool IsIgnored(const FileName& file) const { return ignored_.contains(PathOf(series_, file)); }
  bool IsLastAdded(const FileName& file) const { return PathOf(series_, file) == last_added_; }
  const std::string& series() const { return series_; }
  const std::vector<FileName>& bases() const { return bases_.files; }
  const std::vector<FileName>& bases_with_pieces() const { return bases_.with_pieces; }
  // The newest segment, unless a base has a later revision.
  std::optional<FileName> Head() const;
  // Of the bases with the newest revision, the nearest to `now`. There must be one.
  const FileName& CurrentBase(absl::Time now) const;
  // At least so long ago, `file` was written.
  absl::Duration ProvenAge(const FileName& file) const;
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
    void Add(const std::vector<FileName>& segments, int64_t base_revision, absl::Duration max_step);

    std::vector<Span> spans;
    std::vector<SteadyRun> runs;
    std::optional<FileName> oldest;
    std::map<uint64_t, int64_t> newest_revisions;
    int64_t counted_after = 0;  // `bytes` are those of the segments after this revision
    uint64_t bytes = 0;
  };

  absl::Status Update(Bucket& bucket, absl::Time now, Depth depth);
  absl::Status UpdateHours(Bucket& bucket, absl::Time now, Depth depth,
                           std::set<std::string> stale);
  absl::Status UpdateHour(Bucket& bucket, const std::string& name);
  absl::Status DropRemovedBases(Bucket& bucket);
  void AddGrowingHours(absl::Time now, std::set<std::string>& stale) const;
  void AddOlderHours(std::set<std::string>& stale) const;
  void NoteRecent(const FileName& segment, bool is_own);
  bool IsHoleListed(const Span& before, const Span& after) const;
  void DropIgnored(std::vector<FileName>& files) const;
  std::vector<Span> Spans() const;
  int64_t BaseRevision() const { return bases().empty() ? 0 : bases().back().last; }

  std::string series_;
  absl::Duration max_step_;
  ListedFiles bases_;
  std::map<std::string, Hour> hours_;
  std::set<std::string> unlisted_;  // of hours_
  std::set<std::string> updated_;   // by the Refresh under way
  std::set<std::string> ignored_;
  std::string last_added_;
  FileName refreshed_head_;
  // The newest segments with records. True: TakeOthersFiles has yet to return it.
  std::map<FileName, bool, decltype(&EndsBefore)> recent_{EndsBefore};
  size_t refreshes_ = 0;
};

}  // namespace pintle::server::archive
