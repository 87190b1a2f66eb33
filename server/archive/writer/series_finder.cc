#include "server/archive/writer/series_finder.h"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "base/hash64.h"
#include "base/log.h"
#include "base/status_macros.h"
#include "server/archive/format/envelope.h"
#include "server/archive/format/lineage.h"
#include "server/archive/writer/slices.h"

namespace pintle::server::archive {

absl::Status SeriesFinder::Look(const Capture& capture, LookOptions options) {
  PINTLE_ASSIGN_OR_RETURN(const std::vector<std::string> listed, ListSeries(files_.bucket()));
  const auto is_gone = [&](const auto& each) {
    return !std::ranges::binary_search(listed, each.first);
  };
  std::erase_if(candidates_, is_gone);
  std::erase_if(other_timelines_, is_gone);
  if (!options.writes) other_timelines_.clear();
  bool has_added = false;
  for (const std::string& series : listed) {
    if (TimelineOfSeries(series) == capture.origin.timeline.id) {
      PINTLE_RETURN_IF_ERROR(LookAtCandidate(series, capture, options));
    } else if (options.writes &&
               (!options.is_starting || (!has_added && !other_timelines_.contains(series)))) {
      has_added = true;
      PINTLE_RETURN_IF_ERROR(LookAtOtherTimeline(series));
    }
  }
  return absl::OkStatus();
}

absl::Status SeriesFinder::LookAtCandidate(const std::string& series, const Capture& capture,
                                           LookOptions options) {
  using Depth = SeriesIndex::Depth;
  std::shared_ptr<Candidate>& candidate = candidates_[series];
  if (candidate == nullptr) candidate = std::make_shared<Candidate>(series, max_step_);
  if (options.is_starting && own_ != nullptr && candidate != own_ && candidate->head &&
      (candidate->is_foreign || capture.time - candidate->head->time > max_step_))
    return absl::OkStatus();
  SeriesIndex& index = candidate->index;
  const Depth depth = candidate == own_ ? Depth::kOlder : Depth::kNewest;
  PINTLE_RETURN_IF_ERROR(
      index.Refresh(files_.bucket(), capture.time, options.is_starting ? Depth::kBrief : depth));
  const std::optional<FileName> head = index.Head();
  if (!head || candidate->is_foreign) {
    candidate->head = head;
    candidate->read_path.clear();
  } else if (options.is_starting && candidate->is_verified &&
             (!options.writes || index.IsLastAdded(*head))) {
    candidate->head = head;
    candidate->origin = capture.origin;
    candidate->witness = 0;
    candidate->read_path.clear();
  } else if (PathOf(series, *head) != candidate->read_path) {
    return ReadHead(*candidate);
  }
  return absl::OkStatus();
}

absl::Status SeriesFinder::LookAtOtherTimeline(const std::string& series) {
  PINTLE_ASSIGN_OR_RETURN(const std::optional<FileName> newest,
                          FindNewestSegment(files_.bucket(), series));
  OtherTimeline& other = other_timelines_[series];
  if (!newest || !other.newest || EndsBefore(*other.newest, *newest)) other.changed = clock_.Now();
  other.has_ended = clock_.Now() - other.changed > max_step_;
  other.newest = newest;
  if (newest && other.origin.cluster_id == 0)
    other.origin = files_.Read(PathOf(series, *newest)).value_or(Contents()).origin;
  return absl::OkStatus();
}

// Steps back over corrupt files. After a few segments, a base tells whose series it is.
absl::Status SeriesFinder::ReadHead(Candidate& candidate) {
  constexpr int kMaxCorruptHeads = 3;
  SeriesIndex& index = candidate.index;
  candidate.head.reset();
  candidate.read_path.clear();
  for (int corrupt = 0;; ++corrupt) {
    const std::optional<FileName> head = index.Head();
    if (!head) break;
    const bool reads_head = corrupt < kMaxCorruptHeads || index.bases().empty();
    const FileName file = reads_head ? *head : index.bases().back();
    absl::StatusOr<Contents> contents = files_.Read(PathOf(index.series(), file));
    if (contents.ok()) {
      candidate.head = head;
      candidate.read_path = PathOf(index.series(), *head);
      candidate.origin = std::move(contents->origin);
      candidate.witness = reads_head ? contents->witness : 0;
      return absl::OkStatus();
    }
    // After a lost key. A member without any key stops instead: it must not go on unencrypted.
    if (IsKeyError(contents.status()) && !files_.keys().all.empty()) break;
    if (!absl::IsDataLoss(contents.status())) return contents.status();
    if (corrupt == 2 * kMaxCorruptHeads) break;
    base::LogWarning("{}", std::string(contents.status().message()));
    candidate.is_corrupt = true;
    PINTLE_RETURN_IF_ERROR(index.Ignore(files_.bucket(), file));
  }
  candidate.head = index.Head();
  candidate.is_foreign = true;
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
  // Where the cluster has several series, the leader takes the one that is furthest, and the others
  // follow it. All members break a tie alike.
  const auto rank = [&](const Candidate& each) {
    const bool has_leader =
        !capture.status.is_leader && revision_at_last_choice_ > 0 &&
        each.index.NewestRevisions()[capture.status.leader_id] >= revision_at_last_choice_;
    // Once the evidence is compacted, only the time tells which one a rollback has abandoned.
    const absl::Time used = each.is_verified ? absl::InfiniteFuture() : each.head->time;
    return std::tuple(has_leader, each.head->last, used, each.index.bases().size());
  };
  std::shared_ptr<Candidate> best;
  for (const auto& [series, candidate] : candidates_) {
    if (!candidate->head || candidate->is_foreign) continue;
    // A member that is behind may not know the newest members either.
    if (!capture.is_current && (candidate->head->last > capture.store.revision ||
                                !candidate->origin.SharesDataWith(capture.origin)))
      return false;
    PINTLE_RETURN_IF_ERROR(Compare(*candidate, capture, feed));
    if (!candidate->is_foreign && (best == nullptr || rank(*best) < rank(*candidate)))
      best = candidate;
  }
  own_ = best;
  revision_at_last_choice_ = capture.store.revision;
  ListOthers(capture.origin);
  return true;
}

void SeriesFinder::ListOthers(const Origin& own) {
  others_.clear();
  for (const auto& [series, other] : other_timelines_) {
    if (!other.newest) continue;
    const uint64_t timeline = *TimelineOfSeries(series);
    const auto is_superseded = [&](const OtherTimeline& each) {
      return Supersedes(own, timeline, each.origin.cluster_id, each.newest->time);
    };
    bool is_removable = other.origin.cluster_id == own.cluster_id && DescendsFrom(own, timeline);
    // An empty cluster that was started by mistake has the IDs of the lost one, but other disks.
    // With a wrong clock, even a series that still grows can pass for superseded.
    for (const auto& [name, each] : other_timelines_) {
      if (TimelineOfSeries(name) == timeline && each.newest)
        is_removable &=
            each.has_ended && is_superseded(each) && each.origin.SharesDataWith(other.origin);
    }
    others_.push_back({series, other.newest->time, is_superseded(other), is_removable});
  }
  for (const auto& [series, candidate] : candidates_) {
    if (!candidate->head || candidate == own_) continue;
    const bool is_own = !candidate->is_foreign;
    others_.push_back({series, candidate->head->time, is_own, is_own, candidate->head->last});
  }
  if (own_ != nullptr && conflict_) others_.push_back({own_->index.series(), *conflict_});
}

absl::Status SeriesFinder::CheckOthersFiles(const Capture& capture, size_t max_files) {
  std::vector<FileName> files = own_->index.TakeOthersFiles();
  std::erase_if(files, [&](const FileName& file) {
    return file.last > capture.store.revision ||
           PathOf(own_->index.series(), file) == own_->read_path;
  });
  for (size_t i = files.size() - std::min(files.size(), max_files); i < files.size(); ++i) {
    const FileName& file = files[i];
    const std::string path = PathOf(own_->index.series(), file);
    const absl::StatusOr<Contents> contents = files_.Read(path);
    const std::vector<FileName>& bases = own_->index.bases();
    // Retention may just have removed a file from before the newest base.
    if (absl::IsDataLoss(contents.status()) && !bases.empty() && file.last > bases.back().last) {
      base::LogWarning("{}", std::string(contents.status().message()));
      own_->is_corrupt = true;
      PINTLE_RETURN_IF_ERROR(own_->index.Ignore(files_.bucket(), file));
    }
    const uint64_t archived = contents.ok() ? contents->witness : 0;
    PINTLE_ASSIGN_OR_RETURN(const uint64_t witness, ReadWitness(capture.store, file.last));
    if (archived == 0 || witness == 0 || archived == witness) continue;
    base::LogWarning("the archive's file {} has another history: a copy of this cluster wrote it",
                     path);
    conflict_ = capture.time;
    own_->is_corrupt = true;
  }
  return absl::OkStatus();
}

// Without the term and the day, a location that seems empty, as before it is mounted, would get the
// name of a series from before a rollback or a lost key.
std::string SeriesFinder::NameOfNewSeries(const Capture& capture) const {
  const Origin& origin = capture.origin;
  const int64_t day = (capture.time - absl::UnixEpoch()) / absl::Hours(24);
  for (uint64_t attempt = 0;; ++attempt) {
    const uint64_t suffix = base::Hash64(
        absl::StrCat(capture.status.raft_term, " ", day, " ", attempt), origin.data_dirs.front());
    std::string series = SeriesName(origin.timeline.id, static_cast<uint32_t>(suffix));
    const auto found = candidates_.find(series);
    if (found == candidates_.end() || !found->second->is_foreign) return series;
  }
}

void SeriesFinder::Adopt(const std::string& series, const FileName& first_file) {
  own_ = candidates_[series] = std::make_shared<Candidate>(series, max_step_);
  own_->index.Add(first_file);
  own_->is_verified = true;
}

}  // namespace pintle::server::archive
