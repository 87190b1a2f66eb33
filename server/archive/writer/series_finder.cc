#include "server/archive/writer/series_finder.h"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "base/log.h"
#include "base/status_macros.h"
#include "server/archive/format/envelope.h"
#include "server/archive/format/lineage.h"
#include "server/archive/writer/slices.h"

namespace pintle::server::archive {

absl::Status SeriesFinder::Look(const Capture& capture, bool with_others) {
  PINTLE_ASSIGN_OR_RETURN(const std::vector<std::string> listed, ListSeries(files_.bucket()));
  std::erase_if(candidates_,
                [&](const auto& each) { return !std::ranges::binary_search(listed, each.first); });
  std::vector<Other> others;
  for (const std::string& series : listed) {
    if (TimelineOfSeries(series) == capture.origin.timeline.id) {
      std::shared_ptr<Candidate>& candidate = candidates_[series];
      if (candidate == nullptr) candidate = std::make_shared<Candidate>(series);
      PINTLE_RETURN_IF_ERROR(ReadHead(*candidate, capture.time));
    } else if (with_others) {
      PINTLE_RETURN_IF_ERROR(AddOtherTimeline(series, capture.origin, others));
    }
  }
  // An empty cluster that was started by mistake has the IDs of the lost one.
  for (Other& other : others) {
    other.is_removable &=
        std::ranges::count(listed, TimelineOfSeries(other.series), TimelineOfSeries) == 1;
  }
  other_timelines_ = std::move(others);
  return absl::OkStatus();
}

absl::Status SeriesFinder::AddOtherTimeline(const std::string& series, const Origin& own,
                                            std::vector<Other>& others) {
  PINTLE_ASSIGN_OR_RETURN(const std::optional<FileName> newest,
                          FindNewestSegment(files_.bucket(), series));
  if (!newest) return absl::OkStatus();
  uint64_t& cluster_id = cluster_ids_[series];
  if (cluster_id == 0)
    cluster_id = files_.Read(PathOf(series, *newest)).value_or(Contents()).origin.cluster_id;
  const uint64_t timeline = *TimelineOfSeries(series);
  const bool is_superseded = Supersedes(own, timeline, cluster_id, newest->time);
  others.push_back({series, newest->time, is_superseded,
                    is_superseded && cluster_id == own.cluster_id && DescendsFrom(own, timeline)});
  return absl::OkStatus();
}

absl::Status SeriesFinder::ReadHead(Candidate& candidate, absl::Time now) {
  SeriesIndex& index = candidate.index;
  PINTLE_RETURN_IF_ERROR(index.Refresh(files_.bucket(), now));
  candidate.head = index.NewestSegment();
  if (!candidate.head || candidate.is_foreign) return absl::OkStatus();
  absl::StatusOr<Contents> contents = files_.Read(PathOf(index.series(), *candidate.head));
  // After a lost key. A member without any key stops instead: it must not go on unencrypted.
  candidate.is_foreign = IsKeyError(contents.status()) && !files_.keys().all.empty();
  if (candidate.is_foreign) return absl::OkStatus();
  if (absl::IsDataLoss(contents.status())) {
    index.Ignore(*candidate.head);
    found_corruption_ = true;
  }
  PINTLE_RETURN_IF_ERROR(contents.status());
  candidate.origin = std::move(contents->origin);
  candidate.witness = contents->witness;
  return absl::OkStatus();
}

absl::Status SeriesFinder::Compare(Candidate& candidate, const Capture& capture,
                                   const replica::ArchiveFeed& feed) {
  const int64_t revision = candidate.head->last;
  PINTLE_ASSIGN_OR_RETURN(uint64_t witness, ReadWitness(capture.store, revision));
  if (const std::optional<replica::HeldStore> held = feed.HeldAfter(revision); held && witness == 0)
    witness = ReadWitness(*held, revision).value_or(0);
  candidate.is_foreign = !candidate.origin.SharesDataWith(capture.origin) ||
                         revision > capture.store.revision ||
                         (witness != 0 && candidate.witness != 0 && witness != candidate.witness);
  candidate.is_verified |= (witness != 0 && witness == candidate.witness) ||
                           revision == capture.origin.timeline.first_revision;
  return absl::OkStatus();
}

absl::StatusOr<bool> SeriesFinder::Choose(const Capture& capture,
                                          const replica::ArchiveFeed& feed) {
  std::shared_ptr<Candidate> best;
  for (const auto& [series, candidate] : candidates_) {
    if (!candidate->head || candidate->is_foreign) continue;
    // A member that is behind may not know the newest members either.
    if (!capture.is_current && (candidate->head->last > capture.store.revision ||
                                !candidate->origin.SharesDataWith(capture.origin)))
      return false;
    PINTLE_RETURN_IF_ERROR(Compare(*candidate, capture, feed));
    // Two members may have begun a series at once.
    if (!candidate->is_foreign && (best == nullptr || EndsBefore(*best->head, *candidate->head)))
      best = candidate;
  }
  own_ = best;
  others_ = other_timelines_;
  for (const auto& [series, candidate] : candidates_) {
    if (candidate->head && candidate != own_)
      others_.push_back(
          {series, candidate->head->time, !candidate->is_foreign, !candidate->is_foreign});
  }
  if (own_ != nullptr && conflict_) others_.push_back({own_->index.series(), *conflict_});
  return true;
}

absl::Status SeriesFinder::CheckOthersFiles(const Capture& capture) {
  for (const FileName& file : own_->index.TakeOthersFiles()) {
    if (file.last > capture.store.revision) continue;
    const std::string path = PathOf(own_->index.series(), file);
    const uint64_t archived = files_.Read(path).value_or(Contents()).witness;
    PINTLE_ASSIGN_OR_RETURN(const uint64_t witness, ReadWitness(capture.store, file.last));
    if (archived == 0 || witness == 0 || archived == witness) continue;
    base::LogWarning("the archive's file {} has another history: a copy of this cluster wrote it",
                     path);
    conflict_ = capture.time;
    found_corruption_ = true;
  }
  return absl::OkStatus();
}

void SeriesFinder::Adopt(const std::string& series, const FileName& first_file) {
  own_ = candidates_[series] = std::make_shared<Candidate>(series);
  own_->index.Add(first_file);
  own_->is_verified = true;
}

}  // namespace pintle::server::archive
