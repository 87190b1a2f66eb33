// SeriesFinder: finds the series that this member continues, among all at the location.
//
// That is a series of its timeline whose trunk (format/trunk.h) is its own history. Names decide
// wherever they can, and a series that cannot be read holds the writer up only if it has no other,
// and only for a while. One thread.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "server/archive/format/archive_files.h"
#include "server/archive/writer/capture.h"
#include "server/archive/writer/series_index.h"
#include "server/replica/clock.h"

namespace pintle::server::archive {

class SeriesFinder {
 public:
  struct Other {
    std::string series;
    absl::Time written;
    bool is_superseded = false;
    bool is_removable = false;  // it is this very cluster's past
    FileName head{};            // if it has this timeline
  };
  struct LookOptions {
    bool writes = false;       // otherwise, the series of other timelines are left out
    bool is_starting = false;  // requests that can wait are left out
  };

  // `max_step`: the longest time between two segments of a running cluster.
  SeriesFinder(const ArchiveFiles& files, const replica::Clock& clock, absl::Duration max_step)
      : files_(files), clock_(clock), max_step_(max_step) {}

  // Lists the location.
  absl::Status Look(const Capture& capture, LookOptions options);
  // With a capture from after the Look. False: it cannot tell without a quorum.
  absl::StatusOr<bool> Choose(const Capture& capture, const replica::ArchiveFeed& feed);
  // The same for all members and attempts of an epoch, so that no slow upload splits the archive.
  std::string NameOfNewSeries(const Capture& capture) const;
  // Makes a new series this member's, once its first file is written.
  void Adopt(const std::string& series, const FileName& first_file);

  // As of the last Choose. Null: there is none. The functions after others() require one.
  SeriesIndex* own() const { return own_ == nullptr ? nullptr : &own_->index; }
  const std::vector<Other>& others() const { return others_; }
  // Whether a clone in that series has as good a claim to it as `chain`.
  bool IsContested(const replica::EpochChain& chain) const;
  // Whether the last file that was read there comes from a member with other settings.
  bool HadOtherSettings(const SourceCluster& own) const {
    return !own_->origin.settings_ids.empty() && own_->origin.settings_ids != own.settings_ids;
  }
  // The clones in that series that no other series continues. They need some of its files.
  std::vector<replica::EpochChain> DependentClones(const replica::EpochChain& chain);
  // Whether a witness has shown that the series has this member's history at the end of `file`.
  bool HasVerified(const FileName& file) const { return own_->verified_revision == file.last; }
  // The newest file, if it has no epoch and a compaction has removed its witness.
  std::optional<FileName> unverified_head() const;
  // Reads some of the files that others have added. A leader that was resumed from a memory image
  // continues its epoch, so only the witnesses tell its files apart.
  absl::Status CheckOthersFiles(const Capture& capture, size_t max_files);
  // True once after a file was found that a restore could not pass.
  bool TakeCorruption() { return std::exchange(own_->is_corrupt, false); }

 private:
  // When a series was last seen to grow, by the monotonic clock.
  struct Growth {
    void Note(const std::optional<FileName>& end, absl::Time now);

    std::optional<FileName> newest;
    absl::Time seen;
    absl::Duration still;  // until the last listing
  };
  struct Candidate {
    SeriesIndex index;
    absl::Status listed{};
    Growth growth{};
    std::optional<FileName> head{};
    std::string read_path{};  // of the head that ReadHead has examined
    SourceCluster origin{};
    uint64_t witness = 0;
    std::map<uint64_t, replica::EpochChain> chains{};  // of foreign epochs, by ID
    std::vector<replica::EpochChain> clones{};
    // For the clones that have another key or a later format, by the ID of their epoch.
    std::map<uint64_t, uint64_t> indexes_to_reach{};
    absl::Time failing_since = absl::InfiniteFuture();
    std::optional<int64_t> verified_revision{};
    bool is_own = false;  // at the last Choose
    bool is_verified = false;
    bool is_corrupt = false;
    bool is_foreign = false;  // for good: the evidence may be compacted later
  };
  struct OtherTimeline {
    Growth growth;
    SourceCluster origin;
  };
  enum class Verdict : uint8_t { kOwn, kForeign, kNeedsQuorum };

  void LookAtOtherTimeline(const std::string& series);
  absl::StatusOr<Verdict> Examine(Candidate& candidate, const Capture& capture,
                                  const replica::ArchiveFeed& feed);
  absl::StatusOr<bool> IsTrunk(Candidate& candidate, const Capture& capture);
  absl::StatusOr<replica::EpochChain> ChainOf(Candidate& candidate, const FileName& file);
  absl::Status ReadHead(Candidate& candidate);
  absl::StatusOr<Verdict> CompareHead(Candidate& candidate, const Capture& capture,
                                      const replica::ArchiveFeed& feed);
  static Verdict CompareDataDirs(Candidate& candidate, const Capture& capture);
  bool WaitsFor(Candidate& candidate, const Capture& capture);
  bool IsRemovable(uint64_t timeline, const SourceCluster& origin, const SourceCluster& own) const;
  void ListOthers(const SourceCluster& own);

  const ArchiveFiles& files_;
  const replica::Clock& clock_;
  const absl::Duration max_step_;
  LookOptions options_;
  std::vector<std::string> listed_;
  std::map<std::string, std::shared_ptr<Candidate>> candidates_;  // of this timeline
  std::map<std::string, OtherTimeline> other_timelines_;
  std::shared_ptr<Candidate> own_;
  std::vector<Other> others_;
  int64_t revision_at_last_choice_ = 0;
  std::optional<absl::Time> conflict_;  // when a witness in own_ last showed another history
};

}  // namespace pintle::server::archive
