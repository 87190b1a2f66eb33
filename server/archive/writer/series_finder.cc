#include "server/archive/writer/series_finder.h"

#include <algorithm>
#include <tuple>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/hash64.h"
#include "base/log.h"
#include "base/status_macros.h"
#include "server/archive/format/envelope.h"
#include "server/archive/format/trunk.h"
#include "server/archive/writer/slices.h"

namespace pintle::server::archive {
namespace {

using replica::EpochChain;

constexpr int kMaxCorruptHeads = 3;
// A clone's first file follows the fork by about two entries. Readers that cannot open it take it
// for a continuation until the original has passed it.
constexpr uint64_t kMaxDefendingEntries = 8;

// Whether `own` has taken the place of a series that was last written at that time: it continues
// that, or is a later restore of the same cluster. One that went on belongs to another cluster,
// such as the production of a restored staging cluster.
bool HasReplaced(const SourceCluster& own, uint64_t timeline, uint64_t cluster,
                 absl::Time written) {
  constexpr absl::Duration kMaxOverlap = absl::Minutes(1);
  return written <= own.timeline.began + kMaxOverlap &&
         (cluster == own.cluster_id || own.DescendsFrom(timeline));
}

}  // namespace

void SeriesFinder::Growth::Note(const std::optional<FileName>& end, absl::Time now) {
  if (!end || !newest || EndsBefore(*newest, *end)) seen = now;
  newest = end;
  still = now - seen;
}

absl::Status SeriesFinder::Look(const Capture& capture, LookOptions options) {
  using Depth = SeriesIndex::Depth;
  PINTLE_ASSIGN_OR_RETURN(listed_, ListSeries(files_.bucket()));
  options_ = options;
  const auto is_gone = [&](const auto& each) {
    return !std::ranges::binary_search(listed_, each.first);
  };
  std::erase_if(candidates_, is_gone);
  std::erase_if(other_timelines_, is_gone);
  if (!options.writes) other_timelines_.clear();
  bool has_added = false;
  for (const std::string& series : listed_) {
    if (TimelineOfSeries(series) != capture.origin.timeline.id) {
      if (options.writes && (!options.is_starting || (!other_timelines_.contains(series) &&
                                                      !std::exchange(has_added, true))))
        LookAtOtherTimeline(series);
      continue;
    }
    std::shared_ptr<Candidate>& candidate = candidates_[series];
    if (candidate == nullptr) {
      candidate = std::make_shared<Candidate>(Candidate{{files_.bucket(), series, max_step_}});
    } else if (options.is_starting && own_ != nullptr && candidate != own_ &&
               (candidate->head
                    ? !candidate->is_own || capture.time - candidate->head->time > max_step_
                    : !candidate->index.ForeignEpochs().empty())) {
      continue;
    }
    const Depth depth = candidate->is_own ? Depth::kOlder : Depth::kNewest;
    candidate->listed = candidate->index.List(options.is_starting ? Depth::kBrief : depth);
    if (candidate == own_) PINTLE_RETURN_IF_ERROR(candidate->listed);
  }
  return absl::OkStatus();
}

// What cannot be listed or read is kept.
void SeriesFinder::LookAtOtherTimeline(const std::string& series) {
  const std::optional<FileName> newest =
      FindNewestSegment(files_.bucket(), series).value_or(std::nullopt);
  OtherTimeline& other = other_timelines_[series];
  other.growth.Note(newest, clock_.Now());
  if (!newest) return;
  EpochChain& chain = other.origin.epochs;
  if (other.origin.cluster_id == 0 ||
      newest->epoch_id != (chain.empty() ? 0 : chain.epochs.back().id))
    other.origin = files_.Read(PathOf(series, *newest)).value_or(Contents()).origin;
  chain.end = newest->end();
}

absl::StatusOr<bool> SeriesFinder::Choose(const Capture& capture,
                                          const replica::ArchiveFeed& feed) {
  for (const auto& [series, candidate] : candidates_) {
    const bool is_classified = candidate->index.Classify(capture.origin.epochs, capture.is_current);
    if (!is_classified && (own_ == nullptr || candidate == own_)) return false;
  }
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
  absl::Status doubt;
  for (const auto& [series, candidate] : candidates_) {
    const absl::StatusOr<Verdict> verdict = Examine(*candidate, capture, feed);
    if (verdict.ok() && *verdict == Verdict::kNeedsQuorum) return false;
    if (candidate == own_) PINTLE_RETURN_IF_ERROR(verdict.status());
    doubt.Update(verdict.status());
    candidate->is_own = verdict.ok() && *verdict == Verdict::kOwn;
    if (candidate->is_own && (best == nullptr || rank(*best) < rank(*candidate))) best = candidate;
  }
  if (best == nullptr) PINTLE_RETURN_IF_ERROR(doubt);
  own_ = best;
  revision_at_last_choice_ = capture.store.revision;
  ListOthers(capture.origin);
  return true;
}

// An error: the series may be this member's, and is worth waiting for.
absl::StatusOr<SeriesFinder::Verdict> SeriesFinder::Examine(Candidate& candidate,
                                                            const Capture& capture,
                                                            const replica::ArchiveFeed& feed) {
  const SeriesIndex& index = candidate.index;
  const std::optional<FileName> head = candidate.head = index.Head();
  candidate.growth.Note(candidate.listed.ok() ? head : std::nullopt, clock_.Now());
  if (candidate.is_foreign) return Verdict::kForeign;
  const absl::StatusOr<bool> is_trunk = IsTrunk(candidate, capture);
  if (!is_trunk.ok() && WaitsFor(candidate, capture)) return is_trunk.status();
  if (!is_trunk.value_or(false)) return Verdict::kForeign;

  absl::Status read;
  if (options_.is_starting && candidate.is_verified &&
      (!options_.writes || index.IsLastAdded(*head))) {
    candidate.read_path.clear();
  } else if (PathOf(index.series(), *head) != candidate.read_path) {
    read = ReadHead(candidate);
  }
  if (read.ok()) candidate.failing_since = absl::InfiniteFuture();
  // A member without any key must not go on unencrypted.
  if (IsKeyError(read) || (!read.ok() && !candidate.is_own && WaitsFor(candidate, capture)))
    return read;
  if (candidate.is_foreign || !candidate.head) return Verdict::kForeign;
  const Verdict verdict =
      candidate.head->has_epoch() ? Verdict::kOwn : CompareDataDirs(candidate, capture);
  return verdict == Verdict::kOwn ? CompareHead(candidate, capture, feed) : verdict;
}

// A head without an epoch is this cluster's only if it names one of its data directories, and is
// not ahead of its store.
SeriesFinder::Verdict SeriesFinder::CompareDataDirs(Candidate& candidate, const Capture& capture) {
  const bool is_read = !candidate.read_path.empty();
  if (!is_read && !candidate.is_verified && !candidate.is_own) return Verdict::kForeign;
  if (candidate.head->last <= capture.store.revision &&
      (!is_read || candidate.origin.SharesDataWith(capture.origin)))
    return Verdict::kOwn;
  // A member that is behind may not know the newest members either.
  candidate.is_foreign = capture.is_current;
  return capture.is_current ? Verdict::kForeign : Verdict::kNeedsQuorum;
}

// A cluster that was founded in this epoch has hardly had the time to lose a series.
bool SeriesFinder::WaitsFor(Candidate& candidate, const Capture& capture) {
  const EpochChain& chain = capture.origin.epochs;
  const bool is_new = chain.epochs.back().number == 1 &&
                      chain.epochs.back().start.revision <= capture.origin.timeline.first_revision;
  const bool is_named = candidate.head && IsWithin(*candidate.head, chain);
  candidate.failing_since = std::min(candidate.failing_since, clock_.Now());
  return clock_.Now() - candidate.failing_since < max_step_ / (is_new || is_named ? 10 : 1);
}

// Also finds the series' clones.
absl::StatusOr<bool> SeriesFinder::IsTrunk(Candidate& candidate, const Capture& capture) {
  PINTLE_RETURN_IF_ERROR(candidate.listed);
  if (!candidate.head) return false;
  const EpochChain& chain = capture.origin.epochs;
  const FileName& head = *candidate.head;
  const bool is_current_series = &candidate == own_.get();
  candidate.clones.clear();
  if (!head.has_epoch()) return candidate.index.ForeignEpochs().empty();
  if (!IsWithin(head, chain) && !(is_current_series && IsOwnFile(head, chain))) return false;
  // What a member has not archived counts only if it has been writing here: a disk that was rolled
  // back must not take the series over, whatever its clock says.
  const bool has_run = is_current_series || head.epoch_id == chain.epochs.back().id;
  const EpochChain claim = has_run ? chain : chain.Until(head.epoch_number, head.end());
  int corrupt = 0;
  for (const Span& epoch : candidate.index.ForeignEpochs()) {
    const auto has_it = [&](const EpochChain& clone) { return IsWithin(epoch.end, clone); };
    if (!epoch.end.has_epoch() || std::ranges::any_of(candidate.clones, has_it)) continue;
    absl::StatusOr<EpochChain> clone = ChainOf(candidate, epoch.end);
    // The name is enough for a file that continues one of this member's epochs.
    if (const replica::Epoch* const shared = chain.Find(epoch.end.epoch_number);
        absl::IsUnavailable(clone.status()) && shared != nullptr &&
        shared->id == epoch.end.epoch_id)
      clone = chain.Until(shared->number, epoch.end.end());
    if (absl::IsDataLoss(clone.status()) && ++corrupt <= kMaxCorruptHeads) {
      base::LogWarning("{}", std::string(clone.status().message()));
      candidate.index.Ignore(epoch.end);
    }
    if (is_current_series &&
        (IsKeyError(clone.status()) || absl::IsUnimplemented(clone.status()))) {
      candidate.indexes_to_reach.try_emplace(
          epoch.end.epoch_id, std::min(epoch.end.index, chain.end.index + kMaxDefendingEntries));
    }
    if (!clone.ok()) {
      // If the series shows the fork already, no further file changes which side is the trunk.
      if (is_current_series || head.epoch_number > epoch.end.epoch_number ||
          candidate.index.ForeignEpochs().empty())
        continue;
      return clone.status();
    }
    // An idle cluster that a clone continues becomes the trunk with one more entry.
    const bool is_idle = has_run && Compare(claim, *clone).is_within() &&
                         clone->EndOf(claim.epochs.back()) == claim.end;
    if (!is_idle && !Outranks(claim, *clone)) return false;
    candidate.clones.push_back(*clone);
  }
  return true;
}

// Reads one file of each epoch.
absl::StatusOr<EpochChain> SeriesFinder::ChainOf(Candidate& candidate, const FileName& file) {
  if (candidate.chains.size() > EpochChain::kMaxEpochs) candidate.chains.clear();
  EpochChain& chain = candidate.chains[file.epoch_id];
  if (chain.empty() || chain.epochs.back().number != file.epoch_number) {
    const std::string path = PathOf(candidate.index.series(), file);
    PINTLE_ASSIGN_OR_RETURN(const Contents contents, files_.Read(path));
    if (!IsWithin(file, contents.origin.epochs)) return CorruptFile(path, "has another epoch");
    chain = contents.origin.epochs.Until(file.epoch_number, file.end());
  }
  return chain.Until(file.epoch_number, file.end());
}

// Steps back over corrupt files. After a few segments, a base tells whose series it is.
absl::Status SeriesFinder::ReadHead(Candidate& candidate) {
  SeriesIndex& index = candidate.index;
  candidate.read_path.clear();
  for (int corrupt = 0; (candidate.head = index.Head()); ++corrupt) {
    const bool reads_head = corrupt < kMaxCorruptHeads || index.bases().empty();
    const FileName file = reads_head ? *candidate.head : index.bases().back();
    absl::StatusOr<Contents> contents = files_.Read(PathOf(index.series(), file));
    if (contents.ok()) {
      candidate.read_path = PathOf(index.series(), *candidate.head);
      candidate.origin = std::move(contents->origin);
      candidate.witness = reads_head ? contents->witness : 0;
      return absl::OkStatus();
    }
    if (IsKeyError(contents.status()) && !files_.keys().all.empty()) break;  // the key is lost
    if (absl::IsUnimplemented(contents.status())) break;
    if (!absl::IsDataLoss(contents.status())) return contents.status();
    if (corrupt == 2 * kMaxCorruptHeads) break;
    base::LogWarning("{}", std::string(contents.status().message()));
    candidate.is_corrupt = true;
    index.Ignore(file);
  }
  candidate.is_foreign = true;
  return absl::OkStatus();
}

absl::StatusOr<SeriesFinder::Verdict> SeriesFinder::CompareHead(Candidate& candidate,
                                                                const Capture& capture,
                                                                const replica::ArchiveFeed& feed) {
  const int64_t revision = candidate.head->last;
  const bool is_read = !candidate.read_path.empty();
  PINTLE_ASSIGN_OR_RETURN(uint64_t witness, ReadWitness(capture.store, revision));
  if (const std::optional<replica::HeldStore> held = feed.HeldAfter(revision); held && witness == 0)
    witness = ReadWitness(*held, revision).value_or(0);
  const bool has_both = is_read && witness != 0 && candidate.witness != 0;
  candidate.is_foreign = has_both && witness != candidate.witness;
  // A timeline's first revision has no record, and only one possible state.
  const bool has_evidence = has_both || revision == capture.origin.timeline.first_revision;
  if (has_evidence && !candidate.is_foreign) candidate.verified_revision = revision;
  candidate.is_verified |= has_evidence || candidate.head->has_epoch();
  return candidate.is_foreign ? Verdict::kForeign : Verdict::kOwn;
}

// All series of that timeline must have ended, and be one history: an empty cluster that was
// started by mistake has the IDs of the lost one.
bool SeriesFinder::IsRemovable(uint64_t timeline, const SourceCluster& origin,
                               const SourceCluster& own) const {
  if (origin.cluster_id != own.cluster_id || !own.DescendsFrom(timeline) ||
      (!origin.epochs.empty() && Compare(origin.epochs, own.epochs).common_epoch == 0))
    return false;
  return std::ranges::all_of(other_timelines_, [&](const auto& each) {
    const auto& [growth, other] = each.second;
    if (TimelineOfSeries(each.first) != timeline || !growth.newest) return true;
    return growth.still > max_step_ &&
           HasReplaced(own, timeline, other.cluster_id, growth.newest->time) &&
           (origin.epochs.empty() || other.epochs.empty()
                ? origin.SharesDataWith(other)
                : Compare(origin.epochs, other.epochs).is_one_history());
  });
}

void SeriesFinder::ListOthers(const SourceCluster& own) {
  others_.clear();
  for (const auto& [series, other] : other_timelines_) {
    if (!other.growth.newest) continue;
    const uint64_t timeline = *TimelineOfSeries(series);
    const absl::Time written = other.growth.newest->time;
    others_.push_back({series, written,
                       HasReplaced(own, timeline, other.origin.cluster_id, written),
                       IsRemovable(timeline, other.origin, own)});
  }
  for (const auto& [series, candidate] : candidates_) {
    const std::vector<Span> foreign = candidate->index.ForeignEpochs();
    if (!foreign.empty()) {
      others_.push_back({series, foreign.front().end.time});
    } else if (candidate == own_) {
      if (conflict_) others_.push_back({series, *conflict_});
    } else if (candidate->head) {
      const bool has_ended = candidate->index.is_complete() && candidate->growth.still > max_step_;
      others_.push_back({series, candidate->head->time, candidate->is_own,
                         candidate->is_own && has_ended, *candidate->head});
    }
  }
}

std::optional<FileName> SeriesFinder::unverified_head() const {
  const std::optional<FileName> head = own_->index.Head();
  return head && !head->has_epoch() && !HasVerified(*head) ? head : std::nullopt;
}

bool SeriesFinder::IsContested(const EpochChain& chain) const {
  const auto is_ahead = [&](const auto& each) { return chain.end.index < each.second; };
  if (!chain.empty() && std::ranges::any_of(own_->indexes_to_reach, is_ahead)) return true;
  return std::ranges::any_of(own_->clones,
                             [&](const auto& clone) { return !Outranks(chain, clone); });
}

std::vector<EpochChain> SeriesFinder::DependentClones(const EpochChain& chain) {
  std::vector<EpochChain> clones = own_->clones;
  // Of a clone that cannot be read, the names show where it begins.
  for (const Span& epoch : own_->index.ForeignEpochs()) {
    if (std::ranges::none_of(own_->clones, [&](auto& each) { return IsWithin(epoch.end, each); })) {
      EpochChain shared = chain.UntilRevision(epoch.first - 1);
      if (!shared.empty()) shared.end.index = chain.EndOf(shared.epochs.back()).index;
      clones.push_back(std::move(shared));
    }
  }
  for (const auto& [series, other] : candidates_) {
    if (clones.empty() || other == own_ || !other->index.has_foreign_base()) continue;
    const FileName newest = other->index.ForeignEpochs().front().end;
    if (!newest.has_epoch()) continue;
    const EpochChain continued = ChainOf(*other, newest).value_or(EpochChain());
    std::erase_if(clones, [&](const EpochChain& clone) {
      // If the newest file is a part of a backlog, its index is too low to compare.
      const bool is_passed = !clone.empty() && clone.epochs.back().id == newest.epoch_id &&
                             clone.end.revision < newest.last;
      return (is_passed || Compare(clone, continued).is_within()) &&
             !Compare(clone, chain).is_within();
    });
  }
  return clones;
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
      own_->index.Ignore(file);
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

std::string SeriesFinder::NameOfNewSeries(const Capture& capture) const {
  PINTLE_CHECK(own_ == nullptr, "a member continues its series if it can");
  const SourceCluster& origin = capture.origin;
  const uint64_t seed = origin.epochs.epochs.back().id;
  for (uint64_t attempt = 0;; ++attempt) {
    const uint64_t suffix = base::Hash64(absl::StrCat(attempt), seed);
    std::string series = SeriesName(origin.timeline.id, static_cast<uint32_t>(suffix));
    const auto found = candidates_.find(series);
    if (found == candidates_.end()) return series;
    const Candidate& taken = *found->second;
    if (taken.listed.ok() && !taken.is_foreign && !taken.head &&
        taken.index.ForeignEpochs().empty())
      return series;
  }
}

void SeriesFinder::Adopt(const std::string& series, const FileName& first_file) {
  PINTLE_CHECK(own_ == nullptr, "a member has one series at a time");
  own_ = candidates_[series] = std::make_shared<Candidate>(Candidate{
      .index = {files_.bucket(), series, max_step_}, .is_own = true, .is_verified = true});
  own_->index.Add(first_file);
}

}  // namespace pintle::server::archive
