// SeriesIndex: a summary of the files of one series, kept current with few listings. One thread.
//
// The names tell this member's history from those of clones. The summary is of the former.
//
// It begins with the newest directories. Until it has listed the others, it assumes that they have
// no gap.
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

// Whether a file of a series that `chain` continues has its history. A file from before the chain's
// oldest epoch counts if its revisions fit, so this alone is no reason to join a series.
bool IsOwnFile(const FileName& file, const replica::EpochChain& chain);

class SeriesIndex {
 public:
  static constexpr size_t kFilesPerDirectory = 900;  // one request lists 1,000

  enum class Depth : uint8_t {
    kBrief,   // only the last directory, as long as the log grows there
    kNewest,  // the directories that are new or may have grown
    kOlder,   // also some that were never listed, and one of the others in turn
  };

  // `max_step`: the longest time between two segments of a running cluster.
  SeriesIndex(Bucket& bucket, std::string series, absl::Duration max_step)
      : bucket_(bucket), series_(std::move(series)), max_step_(max_step) {}

  // Lists the bases and some directories. Only Classify changes the summary.
  absl::Status List(Depth depth);
  // Whether another writer has appended since the last listing. It takes one request.
  bool HasUnlistedSegments() const;
  // With a chain from after the listing. False: a file continues the chain, so only a state that a
  // quorum has confirmed can tell whose it is.
  bool Classify(const replica::EpochChain& chain, bool is_current);
  // A file that this member has written.
  void Add(const FileName& file);
  // This corrupt file of the last listing counts as missing from now on.
  void Ignore(const FileName& file);

  // The newest segments with records that a listing has found, and this member has not added.
  std::vector<FileName> TakeOthersFiles();

  // Every directory has been listed.
  bool is_complete() const { return unlisted_.empty(); }
  bool has_foreign_base() const { return !foreign_bases_.empty(); }
  bool IsIgnored(const FileName& file) const { return ignored_.contains(PathOf(series_, file)); }
  bool IsLastAdded(const FileName& file) const { return PathOf(series_, file) == last_added_; }
  const std::string& series() const { return series_; }
  const std::vector<FileName>& bases() const { return bases_.files; }
  const std::vector<FileName>& bases_with_pieces() const { return bases_.with_pieces; }
  // The newest segment, unless a base has a later revision.
  std::optional<FileName> Head() const;
  // The files of each epoch that are outside this history. The highest epoch comes first.
  std::vector<Span> ForeignEpochs() const;
  // For the next segment.
  uint32_t OpenDirectory() const;
  // At least so long ago, `file` was written. No wall clock counts in format 2.
  absl::Duration ProvenAge(const FileName& file) const;
  // By writer.
  std::map<uint64_t, int64_t> NewestRevisions() const;
  // With `planned`, as if that base were complete.
  std::vector<Interval> Intervals(const FileName* planned = nullptr) const;
  // Of the segments after the newest base.
  uint64_t BytesSinceBase() const;
  // Those that have a segment which ends before `file`.
  std::vector<std::string> DirectoriesBefore(const FileName& file) const;

 private:
  using Epochs = std::map<uint64_t, Span>;  // by ID
  struct Directory {
    size_t files = 0;  // with the foreign ones
    std::vector<Span> spans;
    std::vector<SteadyRun> runs;                 // of format 1
    std::map<uint64_t, absl::Duration> elapsed;  // the most, by epoch number
    Epochs foreign;
    std::optional<FileName> oldest;
    std::map<uint64_t, int64_t> newest_revisions;
    int64_t counted_after = 0;  // `bytes` are those of the segments after this revision
    uint64_t bytes = 0;
  };
  struct Listed {
    ListedFiles bases;
    std::optional<std::vector<std::string>> log;  // the directories' names
    std::map<std::string, std::vector<FileName>> segments;
  };

  // Returns the directory's last segment.
  absl::StatusOr<std::optional<FileName>> ListOnce(const std::string& directory, Listed& listed);
  absl::StatusOr<bool> ListOpenDirectory(Listed& listed);
  absl::Status ListNewest(Listed& listed);
  void ListOlder(Listed& listed);
  void Summarize();
  void AddSegment(const FileName& segment, bool is_added);
  void DropRemovedBases();
  std::vector<Span> Spans() const;
  int64_t BaseRevision() const { return bases().empty() ? 0 : bases().back().last; }

  Bucket& bucket_;
  const std::string series_;
  const absl::Duration max_step_;
  std::optional<Listed> listed_;  // until a file is added
  replica::EpochChain chain_;     // that has classified it
  ListedFiles bases_;
  Epochs foreign_bases_;
  std::map<std::string, Directory> directories_;
  std::set<std::string> unlisted_;  // of directories_
  std::set<std::string> ignored_;
  uint32_t last_counter_ = 0;  // 0: the log has no directory of format 2
  std::string last_added_;
  FileName listed_head_;
  // The newest segments with records. True: TakeOthersFiles has yet to return it.
  std::map<FileName, bool, decltype(&EndsBefore)> recent_{EndsBefore};
  size_t listings_ = 0;
};

}  // namespace pintle::server::archive
