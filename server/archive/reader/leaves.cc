#include "server/archive/reader/leaves.h"

#include <algorithm>
#include <map>
#include <string>
#include <tuple>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/status_macros.h"
#include "server/archive/format/listing.h"
#include "server/archive/format/trunk.h"
#include "server/archive/reader/format1.h"

namespace pintle::server::archive {
namespace {

using replica::EpochChain;

// By the number and ID of their epoch; those without one come first.
using FilesByEpoch = std::map<std::pair<uint64_t, uint64_t>, std::vector<FileName>>;

class LeafFinder {
 public:
  LeafFinder(const ArchiveFiles& files, Series listed) : files_(files), all_(std::move(listed)) {}

  absl::StatusOr<std::vector<Series>> Find() {
    constexpr size_t kMaxTips = 1000;
    for (FileName& file : all_.AllFiles())
      by_epoch_[{file.epoch_number, file.epoch_id}].push_back(std::move(file));
    size_t tips = 0;
    for (auto epoch = by_epoch_.rbegin(); epoch != by_epoch_.rend() && tips < kMaxTips; ++epoch) {
      if (std::ranges::all_of(epoch->second, [&](const auto& file) { return IsPlaced(file); }))
        continue;
      ++tips;
      PINTLE_RETURN_IF_ERROR(AddLeaf(epoch->second));
    }
    if (origins_.empty()) {
      if (all_.empty()) return std::vector<Series>();
      all_.origin = fault_;
      return std::vector{std::move(all_)};
    }
    const auto trunk = std::ranges::min_element(origins_, Outranks, &SourceCluster::epochs);
    std::rotate(origins_.begin(), trunk, std::next(trunk));
    std::vector<Series> leaves;
    for (const SourceCluster& origin : origins_) leaves.push_back(LeafOf(origin, leaves.empty()));
    return leaves;
  }

 private:
  bool IsPlaced(const FileName& file) const {
    return std::ranges::any_of(
        origins_, [&](const SourceCluster& each) { return IsOnPath(file, each.epochs); });
  }

  // `names`: the files of an epoch that no later one continues to its end.
  absl::Status AddLeaf(std::vector<FileName>& names) {
    constexpr size_t kMaxForeignFiles = 1000;
    absl::StatusOr<SourceCluster> origin;
    // A file that was copied from another series must not pass for the end of this one.
    for (; !names.empty(); names.pop_back()) {
      origin = ReadOrigin(files_, all_.name, {names.back()});
      if (!IsForeignFile(origin.status()) || all_.strays.size() >= kMaxForeignFiles) break;
      all_.strays.insert(all_.Path(names.back()));
      all_.RemoveIf([&](const FileName& file) {
        return !EndsBefore(file, names.back()) && !EndsBefore(names.back(), file);
      });
    }
    if (names.empty() || (!names.front().has_epoch() && IsPlaced(names.back())))
      return FailureOfLocation(origin.status());
    if (IsUnusableFile(origin.status())) origin = ReadOrigin(files_, all_.name, names);
    PINTLE_RETURN_IF_ERROR(FailureOfLocation(origin.status()));
    if (!origin.ok()) {
      fault_.Update(origin.status());
      unreadable_.push_back(&names);
      return absl::OkStatus();
    }
    EpochChain& chain = origin->epochs;
    // The index in a part of a backlog is a lower bound, so an earlier file may have a higher one.
    if (!chain.empty())
      chain.end = {std::ranges::max(names, {}, &FileName::index).index, names.back().last};
    PINTLE_RETURN_IF_ERROR(ExtendBackward(chain));
    origins_.push_back(*std::move(origin));
    return absl::OkStatus();
  }

  // A file has only the newest epochs. The oldest file in those has the ones before.
  absl::Status ExtendBackward(EpochChain& chain) const {
    const auto oldest = by_epoch_.lower_bound({1, 0});
    for (size_t i = 0; i + 1 < chain.epochs.size(); ++i) {
      const uint64_t front = chain.epochs.front().number;
      if (front <= oldest->first.first) break;
      const auto names = by_epoch_.find({chain.epochs[i].number, chain.epochs[i].id});
      if (names == by_epoch_.end()) continue;
      const absl::StatusOr<SourceCluster> older = ReadOrigin(files_, all_.name, names->second);
      PINTLE_RETURN_IF_ERROR(FailureOfLocation(older.status()));
      if (!older.ok() || older->epochs.Find(front - 1) == nullptr) continue;
      const replica::Epoch* const first = older->epochs.epochs.data();
      chain.epochs.insert(chain.epochs.begin(), first, older->epochs.Find(front - 1) + 1);
      return ExtendBackward(chain);
    }
    return absl::OkStatus();
  }

  // An epoch without a readable file may continue this chain. A restore must then fail on it, and
  // not give an older state.
  bool MayContinue(const FileName& file, const EpochChain& chain) const {
    return std::ranges::any_of(unreadable_, [&](const std::vector<FileName>* names) {
      const FileName& first = names->front();
      return first.epoch_id == file.epoch_id && first.has_epoch() &&
             (chain.empty() || (first.epoch_number > chain.epochs.back().number &&
                                first.index > chain.end.index && first.last >= chain.end.revision));
    });
  }

  Series LeafOf(const SourceCluster& origin, bool is_trunk) const {
    const EpochChain& chain = origin.epochs;
    Series leaf = all_;
    leaf.origin = origin;
    leaf.RemoveIf([&](const FileName& file) {
      if (IsOnPath(file, chain) || MayContinue(file, chain)) return false;
      if (!IsPlaced(file)) leaf.strays.insert(leaf.Path(file));
      return true;
    });
    PINTLE_CHECK(!leaf.empty(), "a leaf has the file that it was read from");
    if (!is_trunk) {
      absl::StrAppend(&leaf.name, ".",
                      absl::Hex(chain.empty() ? 0 : chain.epochs.back().id, absl::kZeroPad16));
    }
    if (origins_.size() == 1) return leaf;
    const std::vector<FileName> files = leaf.AllFiles();
    for (size_t i = 1; i < leaf.intervals.size(); ++i) {
      const FileName& end = leaf.intervals[i - 1].end;
      const FileName& base = leaf.intervals[i].base;
      // Retention always leaves two bases, and all files after the newest that has outlived it.
      const bool has_expired = origin.retention > absl::ZeroDuration() &&
                               files.back().time - base.time >= origin.retention;
      if (has_expired && EndsBefore(base, all_.bases.back()) &&
          MayBeKeptForClone(leaf, files, end, base.last))
        leaf.kept_for_clones.insert(end.last);
    }
    return leaf;
  }

  // Retention keeps the files that a clone needs, and none from there to the next base. Lost
  // files can look the same, unless the clone has forked only after the base.
  bool MayBeKeptForClone(const Series& leaf, const std::vector<FileName>& files,
                         const FileName& end, int64_t next_base) const {
    return std::any_of(
        std::next(origins_.begin()), origins_.end(), [&](const SourceCluster& other) {
          const auto lies_in_between = [&](const FileName& file) {
            return file.last > end.last && (file.last < next_base || IsOnPath(file, other.epochs));
          };
          // An idle original's segment may end at the fork's revision, but after its entry.
          const auto repeats_shared_writes = [&](const FileName& segment) {
            return segment.first <= next_base && IsOnPath(segment, other.epochs) &&
                   !IsOnPath(segment, leaf.epochs());
          };
          return IsOnPath(end, other.epochs) && std::ranges::none_of(files, lies_in_between) &&
                 (Compare(leaf.epochs(), other.epochs).common.revision < next_base ||
                  std::ranges::any_of(all_.segments, repeats_shared_writes));
        });
  }

  const ArchiveFiles& files_;
  Series all_;
  FilesByEpoch by_epoch_;
  std::vector<SourceCluster> origins_;  // of the leaves
  std::vector<const std::vector<FileName>*> unreadable_;
  absl::Status fault_;  // the first
};

// In one history, the files of an epoch come after all those of the epochs before it. After a fork,
// both sides write the same revisions, or the original goes on in an earlier epoch than the clone.
bool MayHaveForked(const Series& series) {
  const std::vector<FileName> all = series.AllFiles();
  return std::ranges::adjacent_find(all, [](const FileName& a, const FileName& b) {
           return a.epoch_id != b.epoch_id &&
                  (a.epoch_number >= b.epoch_number || a.index >= b.index || a.time > b.time ||
                   (b.has_records() && b.first <= a.last));
         }) != all.end();
}

}  // namespace

absl::StatusOr<SourceCluster> ReadOrigin(const ArchiveFiles& files, const std::string& directory,
                                         const std::vector<FileName>& names) {
  constexpr int kMaxTriedSegments = 8;
  absl::Status failure;
  int segments = 0;
  for (auto name = names.rbegin(); name != names.rend(); ++name) {
    if (!name->is_base() && ++segments > kMaxTriedSegments) continue;
    const std::string path = PathOf(directory, *name);
    absl::StatusOr<Contents> contents = files.Read(path);
    PINTLE_RETURN_IF_ERROR(FailureOfLocation(contents.status()));
    failure.Update(contents.status());
    if (!contents.ok()) continue;
    if (HasEpochOfName(*name, contents->origin.epochs)) return std::move(contents->origin);
    failure.Update(CorruptFile(path, "has another epoch than its name says"));
  }
  return failure.ok() ? NoArchive() : failure;
}

absl::StatusOr<std::vector<Series>> SplitIntoLeaves(const ArchiveFiles& files, Series listed) {
  return LeafFinder(files, std::move(listed)).Find();
}

absl::StatusOr<std::vector<Series>> ListArchive(const ArchiveFiles& files, bool needs_origins) {
  PINTLE_ASSIGN_OR_RETURN(const std::vector<std::string> names, ListSeries(files.bucket()));
  std::vector<Series> all;
  for (const std::string& name : names) {
    PINTLE_RETURN_IF_ERROR(all.emplace_back(Series{name}).List(files.bucket()));
    if (all.back().empty()) all.pop_back();
  }
  if (needs_origins || std::ranges::any_of(all, MayHaveForked)) {
    std::vector<Series> leaves;
    for (Series& listed : std::exchange(all, {})) {
      PINTLE_ASSIGN_OR_RETURN(const auto found, SplitIntoLeaves(files, std::move(listed)));
      leaves.insert(leaves.end(), found.begin(), found.end());
    }
    std::ranges::copy_if(leaves, std::back_inserter(all), [&](const Series& leaf) {
      return leaf.name == leaf.directory() || std::ranges::none_of(leaves, [&](const Series& each) {
               return &each != &leaf && !each.bases.empty() &&
                      Compare(leaf.epochs(), each.epochs()).is_within();
             });
    });
  }
  std::ranges::stable_sort(all, {}, [](const Series& each) { return each.newest().time; });
  if (all.empty()) return NoArchive();
  return all;
}

}  // namespace pintle::server::archive
