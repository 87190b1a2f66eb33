#include "server/archive/reader/cluster_series.h"

#include <algorithm>
#include <map>
#include <tuple>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/advice.h"
#include "base/check.h"
#include "base/status_macros.h"
#include "server/archive/format/listing.h"
#include "server/archive/reader/format1.h"
#include "server/archive/reader/leaves.h"

namespace pintle::server::archive {
namespace {

using Ancestor = replica::Timeline::Ancestor;

const Ancestor* AncestorOf(const Series& series, uint64_t timeline) {
  if (!series.origin.ok()) return nullptr;
  const std::vector<Ancestor>& all = series.origin->timeline.ancestors;
  const auto found = std::ranges::find(all, timeline, &Ancestor::id);
  return found == all.end() ? nullptr : &*found;
}

// For two series of one timeline: whether `own` is the better one of one history.
bool Continues(const Series& own, const Series& other) {
  if (own.timeline() != other.timeline() || &own == &other) return false;
  const auto rank = [](const Series& each) {
    return std::tuple(each.last_file().last, !each.bases.empty(), each.epochs().end.index,
                      each.name == each.directory(), each.name);
  };
  if (!other.origin.ok()) return IsWithin(other.last_file(), own.epochs());
  return Compare(other.epochs(), own.epochs()).is_one_history() && rank(other) < rank(own);
}

// Its timeline is dated before the archive that it was restored from.
bool BeganTooEarly(const Series& own, const Series& parent) {
  return AncestorOf(own, parent.timeline()) != nullptr && !parent.bases.empty() &&
         own.origin->timeline.began < parent.bases.front().time - absl::Minutes(1);
}

class ClusterFinder {
 public:
  ClusterFinder(const ArchiveFiles& files, const std::string& choice)
      : files_(files), choice_(choice) {}

  absl::StatusOr<ClusterSeries> Find() {
    PINTLE_RETURN_IF_ERROR(ListRelated());
    PINTLE_ASSIGN_OR_RETURN(const Series* own, Choose());
    if (own->origin.ok()) FollowLineage(*own);
    cluster_.listed = std::move(listed_.at(own->directory()));
    if (own->bases.empty()) {
      cluster_.until = own->segments.front().time;
      cluster_.rest =
          base::WithAdvice(absl::DataLossError(absl::StrCat(
                               "the archive has no base in ", BaseDirectory(own->directory()),
                               ": it is missing, or is still being written")),
                           absl::StrCat("--series chooses an earlier series. ", kSeeList));
    }
    if (!cluster_.lineage.empty()) return std::move(cluster_);
    if (own->bases.empty()) return cluster_.rest;
    const absl::Status& unreadable = own->origin.status();
    PINTLE_CHECK(!unreadable.ok(), "a readable series with a base is in its own lineage");
    if (all_.size() == 1 || !base::AdviceOf(unreadable).empty()) return unreadable;
    return base::WithAdvice(unreadable,
                            absl::StrCat("--series chooses another series. ", kSeeList));
  }

 private:
  bool IsChosen(const std::string& name) const {
    return choice_.empty() || name == choice_ || name.starts_with(choice_ + "-");
  }

  absl::Status ListRelated() {
    PINTLE_ASSIGN_OR_RETURN(const std::vector<std::string> names, ListSeries(files_.bucket()));
    for (const std::string& name : names) {
      if (IsChosen(name) || choice_.starts_with(name + ".")) PINTLE_RETURN_IF_ERROR(Add(name));
    }
    const auto own =
        std::ranges::find_if(all_, [&](const auto& each) { return IsChosen(each.name); });
    if (own == all_.end()) {
      if (choice_.empty() || names.empty()) return NoArchive();
      return base::WithAdvice(absl::OutOfRangeError("the archive has no series " + choice_),
                              kSeeList);
    }
    const Series chosen{.name = own->name, .origin = own->origin};
    for (const std::string& name : names) {
      if (listed_.contains(name) || !chosen.origin.ok()) continue;
      PINTLE_ASSIGN_OR_RETURN(const bool is_related, MayBeRelated(name, chosen));
      if (is_related) PINTLE_RETURN_IF_ERROR(Add(name));
    }
    return absl::OkStatus();
  }

  // This saves the listing of other clusters' logs.
  absl::StatusOr<bool> MayBeRelated(const std::string& name, const Series& own) const {
    const uint64_t timeline = *TimelineOfSeries(name);
    if (AncestorOf(own, timeline) != nullptr) return true;
    PINTLE_ASSIGN_OR_RETURN(const ListedFiles bases, ListBases(files_.bucket(), name));
    if (timeline == own.timeline()) {
      return std::ranges::any_of(bases.files,
                                 [&](const auto& base) { return IsWithin(base, own.epochs()); });
    }
    const absl::StatusOr<SourceCluster> other = ReadOrigin(files_, name, bases.files);
    PINTLE_RETURN_IF_ERROR(FailureOfLocation(other.status()));
    return other.ok() && other->cluster_id == own.origin->cluster_id;
  }

  absl::Status Add(const std::string& name) {
    Series& listed = listed_[name] = {name};
    PINTLE_RETURN_IF_ERROR(listed.List(files_.bucket()));
    PINTLE_ASSIGN_OR_RETURN(std::vector<Series> leaves, SplitIntoLeaves(files_, listed));
    if (const size_t count = leaves.empty() ? 0 : leaves.front().strays.size(); count > 0) {
      files_.Warn(absl::StrCat(StrayFile(*leaves.front().strays.begin()).message(),
                               ", and is ignored",
                               count > 1 ? absl::StrCat(" with ", count - 1, " more") : ""));
    }
    std::ranges::move(leaves, std::back_inserter(all_));
    return absl::OkStatus();
  }

  bool IsContinued(const Series& series, bool needs_base = false) const {
    return std::ranges::any_of(all_, [&](const Series& each) {
      return !(needs_base && each.bases.empty()) && Continues(each, series);
    });
  }

  absl::StatusOr<const Series*> Choose() const {
    std::vector<const Series*> chosen;
    for (const Series& each : all_) {
      if (each.name == choice_) return &each;
      if (IsChosen(each.name) && !IsContinued(each)) chosen.push_back(&each);
    }
    std::ranges::stable_sort(chosen, {}, [](const auto* each) { return each->last_file().time; });
    for (const Series* own : chosen) {
      const auto is_replaced = [&](const Series* each) {
        return each == own || Replaces(*own, *each);
      };
      if (std::ranges::all_of(chosen, is_replaced)) return own;
    }
    if (!chosen.empty() && (chosen.back()->bases.empty() || !chosen.back()->origin.ok()))
      return chosen.back();  // for its error
    std::string text = "the archive holds several clusters:";
    for (const Series* each : chosen)
      absl::StrAppend(&text, "\n  ", each->name, ", up to ", PointText(each->newest()));
    return base::WithAdvice(absl::FailedPreconditionError(text), "Choose one with --series.");
  }

  // Whether `own` has taken the place of `other`, which it does not simply continue. No chain shows
  // whether an original has gone on beside its copy, so its later files make the choice the user's.
  bool Replaces(const Series& own, const Series& other) const {
    if (!own.origin.ok() || AncestorOf(other, own.timeline()) != nullptr) return false;
    const Ancestor* const ancestor = AncestorOf(own, other.timeline());
    const bool has_all = ancestor != nullptr && other.last_file().last <= ancestor->last_revision;
    if (other.bases.empty())
      return has_all || (!own.bases.empty() && other.last_file().time <= own.last_file().time);
    // An empty cluster that was started by mistake must not hide the one that was lost.
    const auto is_rival = [&](const Series& each) {
      return each.timeline() == other.timeline() && &each != &other && !each.bases.empty() &&
             !IsContinued(each);
    };
    if (own.timeline() == other.timeline() || std::ranges::any_of(all_, is_rival)) return false;
    const bool is_in_place =
        other.origin.ok() && other.origin->cluster_id == own.origin->cluster_id;
    if (is_in_place && (has_all || BeganTooEarly(own, other))) return true;
    const auto is_misdated = [&](const Series& parent) { return BeganTooEarly(other, parent); };
    if (ancestor == nullptr &&
        (!is_in_place || other.origin->timeline.began >= own.origin->timeline.began ||
         std::ranges::any_of(all_, is_misdated)))
      return false;
    return other.last_file().time <= own.origin->timeline.began + absl::Minutes(1);
  }

  // The series of an earlier timeline that `successor` was restored or recovered from. Null: there
  // is none, or nothing says which.
  const Series* FindSource(const Series& successor, const Ancestor& ancestor) const {
    const auto rank = [&](const Series* each) {
      const replica::Relation relation = Compare(each->epochs(), successor.epochs());
      return std::tuple(relation.common.revision, -each->bases.front().last,
                        each->name == each->directory());
    };
    std::vector<const Series*> known;
    std::vector<const Series*> possible;
    for (const Series& each : all_) {
      if (each.timeline() != ancestor.id || each.bases.empty() ||
          IsContinued(each, /*needs_base=*/true))
        continue;
      const replica::Relation relation = Compare(each.epochs(), successor.epochs());
      if (relation.common_epoch != 0) known.push_back(&each);
      // A state without an epoch has no chain, so only its timeline's ID and its revision are left.
      if (relation.kind == replica::Relation::Kind::kUnknown || !each.bases.front().has_epoch())
        possible.push_back(&each);
    }
    if (!known.empty()) return std::ranges::max(known, {}, rank);
    if (possible.size() > 1) {
      std::erase_if(possible, [&](const Series* each) {
        return each->newest().last < ancestor.last_revision ||
               each->bases.front().last > ancestor.last_revision;
      });
    }
    return possible.size() == 1 ? possible.front() : nullptr;
  }

  // Adds `series`, and then the parts of other series that lead to it within its timeline.
  void AddParts(Series series, int64_t last_revision, int64_t parallel_from) {
    const int64_t first = series.bases.empty() ? INT64_MAX : series.bases.front().last;
    const replica::EpochChain& chain = series.epochs();
    Series parent;
    for (const Series& each : all_) {
      if (each.timeline() != series.timeline() || each.directory() == series.directory() ||
          Compare(each.epochs(), chain).common_epoch == 0)
        continue;
      Series shared = each;
      shared.RemoveIf([&](const FileName& file) {
        return (file.is_base() ? file.last >= first : file.first > first) || !IsOnPath(file, chain);
      });
      if (!shared.bases.empty() && (parent.empty() || EndsBefore(parent.newest(), shared.newest())))
        parent = std::move(shared);
    }
    if (!series.bases.empty())
      cluster_.lineage.push_back({std::move(series), last_revision, parallel_from});
    if (parent.empty()) return;
    const int64_t last = parent.last_file().last;
    AddParts(std::move(parent), std::min(last_revision, last),
             std::min({parallel_from, last, first}));
  }

  void FollowLineage(const Series& own) {
    AddParts(own, INT64_MAX, INT64_MAX);
    const Series* successor = &own;
    for (const Ancestor& ancestor : own.origin->timeline.ancestors) {
      const Series* const source = FindSource(*successor, ancestor);
      if (source == nullptr) continue;
      const replica::Relation relation = Compare(source->epochs(), successor->epochs());
      const int64_t last = relation.kind == replica::Relation::Kind::kFork && relation.common_epoch
                               ? std::min(ancestor.last_revision, relation.common.revision)
                               : ancestor.last_revision;
      const bool has_ended =
          source->origin.ok() && source->origin->cluster_id == successor->origin->cluster_id &&
          successor->origin->timeline.kind != replica::Timeline::Kind::kRecovered;
      AddParts(*source, last, has_ended ? INT64_MAX : last - ancestor.unconfirmed);
      if (source->origin.ok()) successor = source;
    }
    std::ranges::reverse(cluster_.lineage);
    for (const Series& other : all_) {
      if (!other.bases.empty() && AncestorOf(own, other.timeline()) == nullptr &&
          Replaces(own, other))
        cluster_.replaced.push_back(other);
    }
  }

  const ArchiveFiles& files_;
  const std::string& choice_;
  std::map<std::string, Series> listed_;  // by directory
  std::vector<Series> all_;               // their leaves
  ClusterSeries cluster_;
};

}  // namespace

absl::StatusOr<ClusterSeries> FindClusterSeries(const ArchiveFiles& files,
                                                const std::string& choice) {
  return ClusterFinder(files, choice).Find();
}

std::string PointText(const FileName& file) {
  return absl::StrCat("revision ", file.last, " (", TimeText(file.time), ")");
}

std::string FlagsFor(const Series& series, int64_t revision) {
  return absl::StrCat("--series ", series.name, " --at ", revision);
}

}  // namespace pintle::server::archive
