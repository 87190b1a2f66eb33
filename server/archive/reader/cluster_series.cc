#include "server/archive/reader/cluster_series.h"

#include <algorithm>
#include <cstddef>
#include <tuple>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/advice.h"
#include "base/status_macros.h"
#include "server/archive/format/envelope.h"
#include "server/archive/format/lineage.h"
#include "server/archive/format/listing.h"
#include "server/archive/reader/same_history.h"

namespace pintle::server::archive {
namespace {

// The series that have one history.
struct SeriesGroup {
  Series series;
  absl::StatusOr<Origin> origin;
  std::vector<Series> earlier{};  // Kinship::kEarlier; newest first
  std::vector<Point> unused{};    // the files of its series that are overtaken or have no base

  uint64_t timeline() const { return *TimelineOfSeries(series.name); }
  bool has_base() const { return !series.bases.empty(); }
  absl::Time written() const { return series.last_file().time; }
};

void AddPoints(const Series& series, std::vector<Point>& points) {
  for (const std::vector<FileName>* files : {&series.segments, &series.bases}) {
    for (const FileName& file : *files) points.push_back(PointOf(file));
  }
}

absl::StatusOr<Origin> OriginOfSeries(const ArchiveFiles& files, const Series& series) {
  constexpr ptrdiff_t kMaxTriedSegments = 8;
  std::vector<FileName> tried(series.bases.rbegin(), series.bases.rend());
  tried.insert(tried.end(), series.segments.rbegin(),
               series.segments.rbegin() + std::min(kMaxTriedSegments, std::ssize(series.segments)));
  absl::Status failure;
  for (const FileName& file : tried) {
    absl::StatusOr<Contents> contents = files.Read(series.Path(file));
    if (contents.ok()) return std::move(contents->origin);
    PINTLE_RETURN_IF_ERROR(FailureOfLocation(contents.status()));
    failure.Update(contents.status());
  }
  return failure.ok() ? NoArchive() : failure;
}

// No timeline that continues `revision` can have begun earlier.
absl::Time TimeBefore(const Series& series, int64_t revision) {
  const auto segment = std::ranges::lower_bound(series.segments, revision, {}, &FileName::last);
  return segment == series.segments.begin() ? absl::InfinitePast() : std::prev(segment)->time;
}

class ClusterFinder {
 public:
  ClusterFinder(const ArchiveFiles& files, const std::string& choice)
      : files_(files), choice_(choice) {}

  absl::StatusOr<ClusterSeries> Find() {
    PINTLE_RETURN_IF_ERROR(ListRelated());
    PINTLE_RETURN_IF_ERROR(JoinHistories());
    PINTLE_ASSIGN_OR_RETURN(const SeriesGroup* own, Choose());
    ClusterSeries cluster = own->origin.ok() ? SeriesOf(*own) : ClusterSeries();
    if (!own->has_base()) {
      cluster.until = own->series.segments.front().time;
      cluster.rest =
          base::WithAdvice(absl::DataLossError(absl::StrCat(
                               "the archive has no base in ", BaseDirectory(own->series.name),
                               ": it is missing, or is still being written")),
                           absl::StrCat("--series chooses an earlier series. ", kSeeList));
    }
    if (!cluster.lineage.empty()) return cluster;
    if (!own->has_base()) return cluster.rest;
    const absl::Status& unreadable = own->origin.status();
    if (groups_.size() == 1 || !base::AdviceOf(unreadable).empty()) return unreadable;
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
      if (IsChosen(name)) PINTLE_RETURN_IF_ERROR(Add(name));
    }
    if (groups_.empty()) {
      if (choice_.empty() || names.empty()) return NoArchive();
      return base::WithAdvice(absl::OutOfRangeError("the archive has no series " + choice_),
                              kSeeList);
    }
    const Origin own = groups_.front().origin.value_or(Origin());
    for (const std::string& name : names) {
      if (IsChosen(name)) continue;
      PINTLE_ASSIGN_OR_RETURN(const bool is_related, MayBeRelated(name, own));
      if (is_related) PINTLE_RETURN_IF_ERROR(Add(name));
    }
    return absl::OkStatus();
  }

  // Saves the listing of other clusters' hours.
  absl::StatusOr<bool> MayBeRelated(const std::string& name, const Origin& own) const {
    const uint64_t timeline = *TimelineOfSeries(name);
    if (DescendsFrom(own, timeline)) return true;
    PINTLE_ASSIGN_OR_RETURN(const ListedFiles bases, ListBases(files_.bucket(), name));
    const absl::StatusOr<Origin> other = OriginOfSeries(files_, {name, bases.files});
    PINTLE_RETURN_IF_ERROR(FailureOfLocation(other.status()));
    if (timeline == own.timeline.id) return !other.ok() || other->SharesDataWith(own);
    return other.ok() && other->cluster_id == own.cluster_id;
  }

  absl::Status Add(const std::string& name) {
    Series series{.name = name};
    PINTLE_RETURN_IF_ERROR(ListOwnFiles(files_, series));
    if (series.empty()) return absl::OkStatus();
    absl::StatusOr<Origin> origin = OriginOfSeries(files_, series);
    PINTLE_RETURN_IF_ERROR(FailureOfLocation(origin.status()));
    groups_.push_back({std::move(series), std::move(origin)});
    return absl::OkStatus();
  }

  absl::Status JoinHistories() {
    std::ranges::stable_sort(groups_, std::greater(), [](const SeriesGroup& each) {
      return std::tuple(each.series.last_file().last, each.has_base(), each.written());
    });
    for (SeriesGroup& shorter : std::exchange(groups_, {})) {
      bool has_joined = false;
      for (size_t i = 0; i < groups_.size() && !has_joined; ++i) {
        PINTLE_ASSIGN_OR_RETURN(has_joined, Join(shorter, groups_[i]));
      }
      if (!has_joined) groups_.push_back(std::move(shorter));
    }
    std::ranges::stable_sort(groups_, {}, &SeriesGroup::written);
    return absl::OkStatus();
  }

  absl::StatusOr<bool> Join(SeriesGroup& shorter, SeriesGroup& group) const {
    if (shorter.timeline() != group.timeline() || !shorter.origin.ok() || !group.origin.ok() ||
        !shorter.origin->SharesDataWith(*group.origin))
      return false;
    const bool is_named = shorter.series.name == choice_;
    for (size_t i = 0; i <= group.earlier.size(); ++i) {
      Series& longer = i == 0 ? group.series : group.earlier[i - 1];
      PINTLE_ASSIGN_OR_RETURN(
          const Kinship kinship,
          CompareHistories(files_, shorter.series, longer, group.origin->timeline.first_revision));
      if (kinship == Kinship::kOther || (is_named && kinship != Kinship::kSame)) return false;
      if (kinship == Kinship::kEarlier) continue;
      if (kinship == Kinship::kSame) {
        if (is_named) std::swap(longer, shorter.series);
        longer.Merge(shorter.series);
        return true;
      }
      AddPoints(shorter.series, group.unused);
      if (shorter.has_base()) {
        files_.Warn(absl::StrCat("not using the series ", shorter.series.name, ", up to ",
                                 PointText(shorter.series.newest()),
                                 ": nothing shows that it has the history of ", longer.name));
      }
      return true;
    }
    if (shorter.has_base()) {
      group.earlier.push_back(shorter.series);
    } else {
      AddPoints(shorter.series, group.unused);
    }
    return true;
  }

  absl::StatusOr<const SeriesGroup*> Choose() const {
    std::vector<const SeriesGroup*> found;
    for (const SeriesGroup& group : groups_) {
      if (choice_.empty() ? ReplacesAll(group) : IsChosen(group.series.name))
        found.push_back(&group);
    }
    // Two restores within a minute replace each other.
    if (found.size() == 1 || (choice_.empty() && !found.empty())) return found.back();
    const SeriesGroup& last = groups_.back();
    if (choice_.empty() && (!last.has_base() || !last.origin.ok())) return &last;  // for its error
    std::string text = "the archive holds several clusters:";
    for (const SeriesGroup& group : groups_)
      absl::StrAppend(&text, "\n  ", group.series.name, ", up to ",
                      PointText(group.series.newest()));
    return base::WithAdvice(absl::FailedPreconditionError(text), "Choose one with --series.");
  }

  bool ReplacesAll(const SeriesGroup& own) const {
    return std::ranges::all_of(
        groups_, [&](const SeriesGroup& other) { return &other == &own || Replaces(own, other); });
  }

  // Times decide only where descent and revisions do not.
  bool Replaces(const SeriesGroup& own, const SeriesGroup& other) const {
    const Origin origin = other.origin.value_or(Origin());
    if (!own.origin.ok() || DescendsFrom(origin, own.timeline())) return false;
    if (!other.has_base()) return other.written() <= own.written() || Continues(*own.origin, other);
    // An empty cluster that was started by mistake must not hide the one that was lost.
    if (other.timeline() == own.timeline() || GroupsOf(other.timeline()).size() > 1) return false;
    for (const replica::Timeline::Ancestor& ancestor : own.origin->timeline.ancestors) {
      if (ancestor.id != other.timeline()) continue;
      const bool is_in_place = origin.cluster_id == own.origin->cluster_id;
      const bool has_all = other.series.last_file().last <= ancestor.last_revision;
      const bool has_wrong_clock =
          own.origin->timeline.began < TimeBefore(other.series, ancestor.last_revision);
      if (has_wrong_clock ? is_in_place || has_all : is_in_place && has_all) return true;
    }
    if (!DescendsFrom(*own.origin, other.timeline()) && PrecedesItsParent(origin)) return false;
    return Supersedes(*own.origin, other.timeline(), origin.cluster_id, other.written());
  }

  // The timeline began from a state that had all that `other` has.
  static bool Continues(const Origin& own, const SeriesGroup& other) {
    return std::ranges::any_of(own.timeline.ancestors, [&](const auto& ancestor) {
      return ancestor.id == other.timeline() &&
             other.series.last_file().last <= ancestor.last_revision;
    });
  }

  // Then its clock may have been behind, and it may be the latest restore.
  bool PrecedesItsParent(const Origin& origin) const {
    if (origin.timeline.ancestors.empty()) return false;
    const uint64_t parent = origin.timeline.ancestors.front().id;
    return std::ranges::any_of(GroupsOf(parent), [&](const SeriesGroup* each) {
      return !Supersedes(origin, parent, origin.cluster_id, each->written());
    });
  }

  std::vector<const SeriesGroup*> GroupsOf(uint64_t timeline) const {
    std::vector<const SeriesGroup*> found;
    for (const SeriesGroup& group : groups_) {
      if (group.has_base() && group.timeline() == timeline) found.push_back(&group);
    }
    return found;
  }

  std::vector<const SeriesGroup*> GroupsOfAncestor(
      const replica::Timeline::Ancestor& ancestor) const {
    std::vector<const SeriesGroup*> found = GroupsOf(ancestor.id);
    if (found.empty()) {  // its last series may have ended before its first base
      for (const SeriesGroup& group : groups_) {
        if (group.timeline() == ancestor.id && !group.earlier.empty()) found.push_back(&group);
      }
    }
    // Several histories of one timeline are told apart by the revision at which it was left.
    if (found.size() > 1) {
      std::erase_if(found, [&](const SeriesGroup* each) {
        return each->series.newest().last < ancestor.last_revision;
      });
    }
    return found;
  }

  ClusterSeries SeriesOf(const SeriesGroup& own) const {
    ClusterSeries cluster;
    std::vector<Point> reached;  // by the timelines so far, from the newest to the oldest
    const auto add = [&](const SeriesGroup& group, int64_t last_revision, int64_t parallel_from) {
      // A successor does not show that this timeline has gone beyond what it continues.
      for (Point& point : reached)
        point.revision = std::min(point.revision, std::max(last_revision, parallel_from));
      reached.insert(reached.end(), group.unused.begin(), group.unused.end());
      if (group.has_base()) {
        cluster.lineage.push_back({group.series, last_revision, parallel_from, reached});
      } else {
        AddPoints(group.series, reached);
      }
      for (const Series& series : group.earlier) {
        cluster.lineage.push_back(
            {series, std::min(last_revision, series.last_file().last), parallel_from, reached});
      }
    };
    add(own, INT64_MAX, INT64_MAX);
    Origin successor = *own.origin;
    for (const replica::Timeline::Ancestor& ancestor : own.origin->timeline.ancestors) {
      const std::vector<const SeriesGroup*> found = GroupsOfAncestor(ancestor);
      if (found.size() != 1) {
        for (const SeriesGroup& group : groups_) {
          if (group.timeline() != ancestor.id) continue;
          reached.insert(reached.end(), group.unused.begin(), group.unused.end());
          AddPoints(group.series, reached);
        }
        continue;
      }
      const Origin origin = found.front()->origin.value_or(Origin());
      const bool may_have_gone_on = origin.cluster_id != successor.cluster_id ||
                                    successor.timeline.kind == replica::Timeline::Kind::kRecovered;
      add(*found.front(), ancestor.last_revision,
          may_have_gone_on ? ancestor.last_revision - ancestor.unconfirmed : INT64_MAX);
      successor = origin;
    }
    std::ranges::reverse(cluster.lineage);
    for (const SeriesGroup& other : groups_) {
      if (other.has_base() && !DescendsFrom(*own.origin, other.timeline()) &&
          other.written() < own.written() && Replaces(own, other))
        cluster.replaced.push_back(other.series);
    }
    return cluster;
  }

  const ArchiveFiles& files_;
  const std::string& choice_;
  std::vector<SeriesGroup> groups_;
};

}  // namespace

absl::StatusOr<ClusterSeries> FindClusterSeries(const ArchiveFiles& files,
                                                const std::string& choice) {
  return ClusterFinder(files, choice).Find();
}

absl::Status ListOwnFiles(const ArchiveFiles& files, Series& series) {
  constexpr int kMaxForeignFiles = 1000;
  PINTLE_RETURN_IF_ERROR(series.List(files.bucket()));
  for (int i = 0; i < kMaxForeignFiles && !series.empty(); ++i) {
    const absl::Status last = files.Check(series.Path(series.last_file()));
    PINTLE_RETURN_IF_ERROR(FailureOfLocation(last));
    if (!IsForeignFile(last)) break;
    series.Disown(series.last_file());
  }
  if (const size_t count = series.strays.size(); count > 0) {
    files.Warn(absl::StrCat(StrayFile(*series.strays.begin()).message(), ", and is ignored",
                            count > 1 ? absl::StrCat(" with ", count - 1, " more") : ""));
  }
  return absl::OkStatus();
}

std::string PointText(const FileName& file) {
  return absl::StrCat("revision ", file.last, " (", TimeText(file.time), ")");
}

std::string FlagsFor(const Series& series, int64_t revision) {
  return absl::StrCat("--series ", series.name, " --at ", revision);
}

}  // namespace pintle::server::archive
