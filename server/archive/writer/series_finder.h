// SeriesFinder: finds the series that holds this member's history, among all at the location.
//
// A timeline's ID is not enough: a cluster that was set up alike, or whose machines were rolled
// back, has the same. So the series' newest file must name one of this cluster's data directories,
// and agree with this member's store. One thread.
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
    int64_t revision = 0;       // its newest, if it has this timeline
  };
  struct LookOptions {
    bool writes = false;       // otherwise, the series of other timelines are left out
    bool is_starting = false;  // requests that can wait are left out
  };

  // `max_step`: see running_time.h.
  SeriesFinder(const ArchiveFiles& files, const replica::Clock& clock, absl::Duration max_step)
      : files_(files), clock_(clock), max_step_(max_step) {}

  // Lists the location.
  absl::Status Look(const Capture& capture, LookOptions options);
  // With a capture from after the Look. False: it cannot tell without a quorum.
  absl::StatusOr<bool> Choose(const Capture& capture, const replica::ArchiveFeed& feed);
  // The same for all members and attempts of a term, so that no slow upload splits the archive.
  std::string NameOfNewSeries(const Capture& capture) const;
  // Makes a new series this member's, once its first file is written.
  void Adopt(const std::string& series, const FileName& first_file);

  // As of the last Choose. Null: there is none.
  SeriesIndex* own() const { return own_ == nullptr ? nullptr : &own_->index; }
  const std::vector<Other>& others() const { return others_; }
  // The newest file of that series, until this store is known to agree with it. A compaction can
  // remove the evidence.
  std::optional<FileName> unverified_head() const {
    return own_ == nullptr || own_->is_verified ? std::nullopt : own_->head;
  }
  // This member has written a base.
  void MarkVerified() { own_->is_verified = true; }
  // Reads some of the files that others have added to that series: a copy of this cluster may have.
  absl::Status CheckOthersFiles(const Capture& capture, size_t max_files);
  // True once after a file was found that a restore could not pass.
  bool TakeCorruption() { return std::exchange(own_->is_corrupt, false); }

 private:
  struct Candidate {
    Candidate(const std::string& series, absl::Duration max_step) : index(series, max_step) {}

    SeriesIndex index;
    std::optional<FileName> head;
    std::string read_path;  // of the head that ReadHead has examined
    Origin origin;
    uint64_t witness = 0;
    bool is_verified = false;
    bool is_corrupt = false;
    bool is_foreign = false;  // for good: the evidence may be compacted later
  };
  struct OtherTimeline {
    std::optional<FileName> newest;
    Origin origin;
    absl::Time changed;  // monotonic
    bool has_ended = false;
  };

  absl::Status LookAtCandidate(const std::string& series, const Capture& capture,
                               LookOptions options);
  absl::Status LookAtOtherTimeline(const std::string& series);
  absl::Status ReadHead(Candidate& candidate);
  void ListOthers(const Origin& own);
  absl::Status Compare(Candidate& candidate, const Capture& capture,
                       const replica::ArchiveFeed& feed);

  const ArchiveFiles& files_;
  const replica::Clock& clock_;
  const absl::Duration max_step_;
  std::map<std::string, std::shared_ptr<Candidate>> candidates_;  // of this timeline
  std::map<std::string, OtherTimeline> other_timelines_;
  std::shared_ptr<Candidate> own_;
  std::vector<Other> others_;
  int64_t revision_at_last_choice_ = 0;
  std::optional<absl::Time> conflict_;  // of the newest file in own_ that has another history
};

}  // namespace pintle::server::archive
