// Archiver: keeps the archive up to date from one member. Every member has one.
//
// The leader writes a segment every few seconds. The others list the archive once a minute, and
// write only what the leader has left undone. Files may overlap, so there is no lock.
//
// It needs a store with epochs. If its series has only files of format 1, it continues them where a
// witness shows that they have its history, and begins a base in any case.
//
// For its first ten minutes, it makes only the requests that it needs to continue the archive.
// Intervals use the monotonic clock; the wall clock only dates the files.
//
// It has no thread: whoever runs it takes a new Capture for each Step, as long as one IsDue. A step
// blocks on the bucket. One thread, except for report().
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "base/mutex.h"
#include "base/timers.h"
#include "server/archive/report.h"
#include "server/archive/writer/base_check.h"
#include "server/archive/writer/base_writer.h"
#include "server/archive/writer/retention.h"
#include "server/archive/writer/segment_writer.h"
#include "server/archive/writer/series_finder.h"
#include "server/replica/clock.h"

namespace pintle::server::archive {

struct ArchiverOptions {
  std::string location;                            // for reports
  absl::Duration retention = absl::Hours(7 * 24);  // 0: forever
  absl::Duration segment_interval = base::Timer("archive.segment", absl::Seconds(5));
  // Also between the empty segments that show an idle cluster's archive to be current.
  absl::Duration look_interval = base::Timer("archive.look", absl::Minutes(1));
  absl::Duration base_interval = absl::Hours(24);  // at most the retention
  // A base comes earlier once the segments since the last exceed the store's size and this.
  uint64_t min_bytes_between_bases = uint64_t{64} << 20;
  absl::Duration min_base_interval = absl::Minutes(10);
  size_t file_bytes = size_t{8} << 20;  // before compression
  IndexerOptions index{};
  std::vector<uint64_t> settings_ids{};  // for SourceCluster
  bool lists_for_free = false;           // an idle leader then looks for clones between its looks

  // The longest time between two segments of a running cluster, with some for the upload.
  absl::Duration max_step() const { return 1.5 * look_interval + 2 * segment_interval; }
};

class Archiver {
 public:
  // `clock` outlives this.
  Archiver(ArchiverOptions options, std::shared_ptr<Bucket> bucket, Keys keys,
           std::shared_ptr<replica::ArchiveFeed> feed, const replica::Clock& clock);

  bool IsDue(bool is_leader) const;
  void Step(const Capture& capture);
  // Before the member stops, whatever its role. True: there is more.
  bool Flush(const Capture& capture);

  // True once after a Step that needs Member::ProposeStamp: a clone continues this idle cluster,
  // whose log must move on to make the fork a fact.
  bool TakeStampRequest() { return std::exchange(wants_stamp_, false); }

  Report report() const;

 private:
  absl::Status TakeStep(const Capture& capture);
  bool IsStarting() const;
  bool IsLookDue(bool is_leader) const;
  absl::Status Look(const Capture& capture);
  absl::Status ChooseSeries(const Capture& capture);
  void PlanRetention(const Capture& capture);
  absl::Duration MeasureStall();
  bool IsBaseOutdated() const;
  bool MustStandIn(const Capture& capture) const;
  void CheckCurrentBase();
  void DateCurrentBase(absl::Time now);
  absl::Status BeginSeries(const Capture& capture);
  void DefendSeries(const Capture& capture);
  std::vector<Interval> Intervals(bool has_planned_base) const;
  bool CanContinue(const Capture& capture, const FileName& end) const;
  std::optional<FileName> EndToContinue(const Capture& capture) const;
  bool NeedsBase(const Capture& capture) const;
  absl::Status BeginBase(Capture capture);
  absl::Status ContinueBase();
  absl::Status WriteSegment(const Capture& capture, const FileName& end);
  void ContinueRetention();
  void DraftRestorable(const Capture& capture);
  void Publish(const Capture& capture, const absl::Status& result);

  const ArchiverOptions options_;
  const std::shared_ptr<replica::ArchiveFeed> feed_;
  const replica::Clock& clock_;
  ArchiveFiles files_;
  SeriesFinder finder_;
  BaseCheck base_check_{files_};
  Indexer indexer_{files_, options_.index};
  SegmentWriter segments_;
  Retention retention_{files_};
  std::optional<BaseWriter> base_;

  // By the steady clock.
  const absl::Time started_ = clock_.Now();
  absl::Time looked_ = absl::InfinitePast();
  absl::Time next_look_ = absl::InfinitePast();
  absl::Time next_segment_ = absl::InfinitePast();
  absl::Time paused_until_ = absl::InfinitePast();
  absl::Time next_idle_segment_ = absl::InfinitePast();
  absl::Time base_written_ = absl::InfinitePast();  // of dated_base_
  absl::Time lost_ = absl::InfinitePast();          // when last nothing could be restored
  absl::Time next_retention_ = absl::InfinitePast();
  absl::Time stall_began_ = started_;

  bool has_chosen_ = false;  // since the last look
  bool was_leader_ = false;  // at the last look
  bool stands_in_ = false;
  bool has_backlog_ = false;
  bool wants_stamp_ = false;
  int64_t kept_revision_ = 0;  // of the oldest base that the retention keeps
  // After a corrupt file or a change of the key: the least revision of the next base.
  std::optional<int64_t> wanted_base_;
  std::optional<int64_t> revision_at_last_look_;
  std::string dated_base_;
  std::string written_base_;  // the last of this member
  std::string stalled_head_;
  std::string damaged_piece_;        // where the last base failed
  std::optional<Point> lost_since_;  // the location has lost this cluster's files
  int failures_in_a_row_ = 0;
  Report draft_;

  mutable base::Mutex mutex_;
  Report report_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace pintle::server::archive
