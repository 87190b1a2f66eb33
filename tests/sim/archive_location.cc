#include "tests/sim/archive_location.h"

#include <algorithm>
#include <array>
#include <optional>
#include <tuple>

#include "absl/strings/match.h"

namespace pintle::sim {

void ArchiveLocation::Add(const std::string& path, std::string bytes, absl::Time now) {
  files_[path] = std::move(bytes);
  damaged_.erase(path);
  Upload& upload = uploads_[path] = {.time = now};
  const std::string series = path.substr(0, path.find('/'));
  const std::optional<server::archive::FileName> name =
      server::archive::ParseFileName(path.substr(path.rfind('/') + 1));
  if (!name || PathOf(series, *name) != path) return;
  upload.timeline = server::archive::TimelineOfSeries(series).value_or(0);
  upload.series = series;
  upload.name = *name;
  const server::archive::Contents contents = Open().Read(path).value();
  upload.marks = contents.marks;
  upload.has_users = contents.has_users;
  for (uint64_t piece = 0; piece < contents.pieces; ++piece)
    upload.pieces.push_back(PiecePath(series, *name, piece));
}

void ArchiveLocation::NoteArrivalAfterCrash(const std::string& path) {
  Upload& base = uploads_.at(path);
  for (const std::string& piece : base.pieces) {
    base.may_seem_unfinished = true;
    if (uploads_.contains(piece) && !files_.contains(piece)) damaged_.insert(piece);
  }
}

void ArchiveLocation::NoteRemoval(const std::string& path, absl::Time now) {
  const auto upload = uploads_.find(path);
  if (upload != uploads_.end() && upload->second.may_seem_unfinished &&
      now - upload->second.time < absl::Seconds(1))
    damaged_.insert(path);
}

std::string ArchiveLocation::Damage(SimRandom& random, absl::Time since) {
  const bool only_bases = random.Below(3) == 0;
  std::vector<std::string> paths;
  for (const auto& [path, upload] : uploads_) {
    if (upload.time > since && IsIntact(path) && (!only_bases || absl::StrContains(path, "/base/")))
      paths.push_back(path);
  }
  if (paths.empty()) return "no file to damage";
  const std::string& path = paths[random.Below(paths.size())];
  const uint64_t kind = random.Below(5);
  if (kind == 0) return "stray " + AddStray(random, path);
  damaged_.insert(path);
  std::string& bytes = files_.at(path);
  if (kind == 1) bytes[random.Below(bytes.size())] ^= 0x10;
  if (kind == 2) bytes.resize(random.Below(2) * random.Below(bytes.size()));
  if (kind <= 2) return "corrupt " + path;
  files_.erase(path);
  return "missing " + path;
}

// As synchronization tools and file managers leave them.
std::string ArchiveLocation::AddStray(SimRandom& random, const std::string& beside) {
  const std::string directory = beside.substr(0, beside.rfind('/'));
  const std::array paths = {
      beside + ".partial", directory + "/Thumbs.db", directory + "/@eaDir/index",
      directory + " (copy)" + beside.substr(directory.size()), "lost+found/" + beside};
  const std::string& path = paths[random.Below(paths.size())];
  files_[path] = files_.at(beside);
  return path;
}

bool ArchiveLocation::HasLostUsers(uint64_t timeline, int64_t revision) const {
  int64_t base = 0;
  for (const Upload* each : WholeUploads(/*ignores_damage=*/false)) {
    if (each->timeline == timeline && each->name.is_base() && each->name.last <= revision)
      base = each->name.last;
  }
  return std::ranges::any_of(damaged_, [&](const std::string& path) {
    const Upload& lost = uploads_.at(path);
    return lost.timeline == timeline && lost.has_users && base <= lost.name.last &&
           lost.name.last <= revision;
  });
}

bool ArchiveLocation::HasUnreadableSeries() const {
  std::map<std::string, bool> is_readable;
  for (const auto& [path, upload] : uploads_) {
    if (upload.timeline != 0 && files_.contains(path)) is_readable[upload.series] |= IsIntact(path);
  }
  return std::ranges::any_of(is_readable, [](const auto& each) { return !each.second; });
}

bool ArchiveLocation::HasExactTime(const std::string& series, int64_t first, int64_t last,
                                   absl::Time before) const {
  for (const auto& [path, upload] : uploads_) {
    if (upload.series != series || !IsIntact(path)) continue;
    for (const server::replica::TimeMark& mark : upload.marks) {
      if (!mark.is_late && mark.time < before && first <= mark.revision && mark.revision <= last)
        return true;
    }
  }
  return false;
}

bool ArchiveLocation::HasLateTime(uint64_t timeline, int64_t first, int64_t last) const {
  for (const auto& [path, upload] : uploads_) {
    if (upload.timeline != timeline || upload.name.is_base()) continue;
    int64_t from = upload.name.first;
    for (const server::replica::TimeMark& mark : upload.marks) {
      if (mark.is_late && from <= last && first <= mark.revision) return true;
      from = mark.revision + 1;
    }
  }
  return false;
}

bool ArchiveLocation::StepsBackAfterLateMark(uint64_t timeline, absl::Time before, absl::Time until,
                                             absl::Duration step) const {
  std::vector<server::replica::TimeMark> marks;
  for (const auto& [path, upload] : uploads_) {
    if (upload.timeline == timeline && IsIntact(path))
      marks.insert(marks.end(), upload.marks.begin(), upload.marks.end());
  }
  server::replica::TimeMark exact;
  for (const server::replica::TimeMark& mark : marks) {
    if (!mark.is_late && exact.time < mark.time && mark.time < before) exact = mark;
  }
  return std::ranges::any_of(marks, [&](const server::replica::TimeMark& mark) {
    return mark.is_late && mark.revision < exact.revision && exact.time + step < mark.time &&
           mark.time <= until;
  });
}

bool ArchiveLocation::HasCorruptLateSegment(uint64_t timeline, int64_t last,
                                            absl::Time after) const {
  return std::ranges::any_of(damaged_, [&](const std::string& path) {
    const Upload& upload = uploads_.at(path);
    return files_.contains(path) && upload.timeline == timeline && upload.name.has_records() &&
           upload.name.last <= last && upload.name.time > after &&
           std::ranges::any_of(upload.marks, [&](const server::replica::TimeMark& mark) {
             return mark.is_late && mark.time == upload.name.time;
           });
  });
}

std::vector<const ArchiveLocation::Upload*> ArchiveLocation::WholeUploads(
    bool ignores_damage) const {
  const auto is_intact = [&](const std::string& path) {
    return IsIntact(path) || (ignores_damage && damaged_.contains(path));
  };
  std::vector<const Upload*> whole;
  for (const auto& [path, upload] : uploads_) {
    if (upload.timeline != 0 && is_intact(path) && std::ranges::all_of(upload.pieces, is_intact))
      whole.push_back(&upload);
  }
  std::ranges::stable_sort(whole, {}, [](const Upload* each) {
    return std::tuple(each->timeline, each->name.first, each->name.last, each->time);
  });
  return whole;
}

std::set<std::string> ArchiveLocation::OvertakenSeries(const std::vector<const Upload*>& whole) {
  std::map<std::string, std::vector<server::archive::FileName>> names;
  for (const Upload* each : whole) names[each->series].push_back(each->name);
  std::set<std::string> overtaken;
  for (const auto& [series, own] : names) {
    const int64_t end = std::ranges::max(own, {}, &server::archive::FileName::last).last;
    const auto is_before = [end](const auto& name) { return name.last < end; };
    const auto is_after = [end](const auto& name) {
      return (name.is_base() ? name.last : name.first - 1) > end;
    };
    for (const auto& [other, files] : names) {
      const ptrdiff_t before = std::ranges::count_if(files, is_before);
      const ptrdiff_t after = std::ranges::count_if(files, is_after);
      if (server::archive::TimelineOfSeries(other) == server::archive::TimelineOfSeries(series) &&
          before > 0 && after > 0 && before + after == std::ssize(files))
        overtaken.insert(series);
    }
  }
  return overtaken;
}

std::vector<ArchiveLocation::Run> ArchiveLocation::RunsWithoutOvertaken() const {
  std::vector<const Upload*> whole = WholeUploads(/*ignores_damage=*/false);
  const std::set<std::string> overtaken = OvertakenSeries(whole);
  std::erase_if(whole, [&](const Upload* each) { return overtaken.contains(each->series); });
  return RunsOf(whole);
}

std::vector<ArchiveLocation::Run> ArchiveLocation::OvertakenRuns() const {
  const std::vector<const Upload*> whole = WholeUploads(/*ignores_damage=*/false);
  std::vector<Run> runs;
  for (const std::string& series : OvertakenSeries(whole)) {
    std::vector<const Upload*> own = whole;
    std::erase_if(own, [&](const Upload* each) { return each->series != series; });
    for (const Run& run : RunsOf(own)) runs.push_back(run);
  }
  return runs;
}

std::vector<ArchiveLocation::Run> ArchiveLocation::RunsOf(const std::vector<const Upload*>& whole) {
  std::vector<Run> runs;
  for (const Upload* base : whole) {
    const int64_t first = base->name.last;
    if (!base->name.is_base() || RunWith(runs, base->timeline, first, first) != nullptr) continue;
    Run run{base->timeline,  first,        first,          base->time,
            base->name.time, base->series, base->name.time};
    for (const Upload* next : whole) {
      if (next->timeline == run.timeline && next->name.has_records() &&
          next->name.first <= run.last + 1 && run.last < next->name.last) {
        run.last = next->name.last;
        run.end_dated = next->name.time;
      }
    }
    runs.push_back(run);
  }
  return runs;
}

const ArchiveLocation::Run* RunWith(const std::vector<ArchiveLocation::Run>& runs,
                                    uint64_t timeline, int64_t first, int64_t last) {
  const auto found = std::ranges::find_if(runs, [&](const ArchiveLocation::Run& run) {
    return run.timeline == timeline && run.first <= first && last <= run.last;
  });
  return found == runs.end() ? nullptr : &*found;
}

}  // namespace pintle::sim
