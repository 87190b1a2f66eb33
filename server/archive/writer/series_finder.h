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

namespace pintle::server::archive {

class SeriesFinder {
 public:
  struct Other {
    std::string series;
    absl::Time written;
    bool is_superseded = false;
    bool is_removable = false;  // it is this very cluster's past
  };

  explicit SeriesFinder(const ArchiveFiles& files) : files_(files) {}

  // Lists the location. `with_others`: also the series of other timelines.
  absl::Status Look(const Capture& capture, bool with_others);
  // With a capture from after the Look. False: it cannot tell without a quorum.
  absl::StatusOr<bool> Choose(const Capture& capture, const replica::ArchiveFeed& feed);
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
  absl::Status CheckOthersFiles(const Capture& capture);
  // True once after a file was found that a restore could not pass.
  bool TakeCorruption() { return std::exchange(found_corruption_, false); }

 private:
  struct Candidate {
    explicit Candidate(const std::string& series) : index(series) {}

    SeriesIndex index;
    std::optional<FileName> head;
    Origin origin;
    uint64_t witness = 0;
    bool is_verified = false;
    bool is_foreign = false;  // for good: the evidence may be compacted later
  };

  absl::Status AddOtherTimeline(const std::string& series, const Origin& own,
                                std::vector<Other>& others);
  absl::Status ReadHead(Candidate& candidate, absl::Time now);
  absl::Status Compare(Candidate& candidate, const Capture& capture,
                       const replica::ArchiveFeed& feed);

  const ArchiveFiles& files_;
  std::map<std::string, std::shared_ptr<Candidate>> candidates_;  // of this timeline
  std::vector<Other> other_timelines_;
  std::shared_ptr<Candidate> own_;
  std::vector<Other> others_;
  std::map<std::string, uint64_t> cluster_ids_;  // of other_timelines_
  std::optional<absl::Time> conflict_;  // of the newest file in own_ that has another history
  bool found_corruption_ = false;
};

}  // namespace pintle::server::archive
