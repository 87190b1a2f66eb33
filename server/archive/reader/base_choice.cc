#include "server/archive/reader/base_choice.h"

#include <algorithm>
#include <cstdint>
#include <iterator>

#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "server/archive/format/envelope.h"
#include "server/archive/reader/in_parallel.h"

namespace pintle::server::archive {
namespace {

class BaseChooser {
 public:
  BaseChooser(const ArchiveFiles& files, const Moment& moment, size_t threads)
      : files_(files), moment_(moment), series_(*moment.series), threads_(threads) {}

  absl::StatusOr<FileName> Choose() {
    const std::vector<FileName>& bases = series_.bases;
    const auto later = std::ranges::find_if(bases, [&](const FileName& base) {
      return base.last > moment_.revision || EndsBefore(moment_.base, base);
    });
    int64_t reached = moment_.revision;
    for (auto base = std::make_reverse_iterator(later); base != bases.rend(); ++base) {
      PINTLE_ASSIGN_OR_RETURN(const bool is_continued, HasSegments(base->last, reached));
      if (!is_continued) break;
      reached = base->last;
      PINTLE_ASSIGN_OR_RETURN(const bool is_usable, IsUsable(*base));
      if (is_usable) return Announced(*base);
    }
    for (auto base = later; base != bases.end(); ++base) {
      PINTLE_ASSIGN_OR_RETURN(const bool is_usable, IsUsable(*base));
      if (is_usable) return Announced(*base);
    }
    return moment_.base;
  }

 private:
  absl::StatusOr<bool> HasSegments(int64_t after, int64_t last) {
    const std::vector<FileName> segments = series_.SegmentsOf(after, last);
    std::vector<absl::Status> results(segments.size());
    const auto is_covered = [&] {
      int64_t reached = after;
      for (size_t i = 0; i < segments.size() && segments[i].first <= reached + 1; ++i) {
        if (results[i].ok()) reached = std::max(reached, segments[i].last);
      }
      return reached >= last;
    };
    if (!is_covered()) return false;
    PINTLE_ASSIGN_OR_RETURN(results, CheckFiles(files_, series_.Paths(segments), threads_));
    if (is_covered()) return true;
    for (const absl::Status& result : results) fault_.Update(result);
    return false;
  }

  absl::StatusOr<bool> IsUsable(const FileName& name) {
    absl::StatusOr<bool> has_revision = CheckBase(name);
    if (!IsUnusableFile(has_revision.status())) return has_revision;
    fault_.Update(has_revision.status());
    return false;
  }

  absl::StatusOr<bool> CheckBase(const FileName& name) const {
    PINTLE_ASSIGN_OR_RETURN(const Contents base, files_.Read(series_.Path(name)));
    if (moment_.revision < std::min(name.last, base.first_readable)) return false;
    PINTLE_ASSIGN_OR_RETURN(const std::vector<std::string> paths, PiecesOf(series_, name, base));
    PINTLE_RETURN_IF_ERROR(
        InParallel(paths.size(), threads_ / 2, [&](size_t i) { return files_.Check(paths[i]); }));
    return true;
  }

  FileName Announced(const FileName& base) const {
    if (!fault_.ok())
      files_.Warn(absl::StrCat(fault_.message(), "; using the base of ", PointText(base)));
    return base;
  }

  const ArchiveFiles& files_;
  const Moment& moment_;
  const Series& series_;
  const size_t threads_;
  absl::Status fault_;  // the first
};

}  // namespace

absl::StatusOr<FileName> ChooseBase(const ArchiveFiles& files, const Moment& moment,
                                    size_t threads) {
  if (moment.keeps_base || moment.series->bases.size() == 1) return moment.base;
  return BaseChooser(files, moment, threads).Choose();
}

absl::StatusOr<std::vector<std::string>> PiecesOf(const Series& series, const FileName& name,
                                                  const Contents& base) {
  if (base.pieces == 0 || base.pieces > kMaxListedEntries)
    return CorruptFile(series.Path(name), "is no base");
  std::vector<std::string> paths;
  paths.reserve(base.pieces);
  while (paths.size() < base.pieces)
    paths.push_back(PiecePath(series.directory(), name, paths.size()));
  return paths;
}

}  // namespace pintle::server::archive
