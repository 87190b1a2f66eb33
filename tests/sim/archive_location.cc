#include "tests/sim/archive_location.h"

#include <algorithm>
#include <array>
#include <optional>
#include <tuple>

#include "absl/strings/match.h"
#include "absl/strings/str_split.h"
#include "base/status_macros.h"

namespace pintle::sim {

absl::Status ArchiveLocation::Add(const std::string& path, std::string bytes, Upload upload) {
  namespace archive = server::archive;
  files_[path] = std::move(bytes);
  damaged_.erase(path);
  Upload& added = uploads_[path] = std::move(upload);
  const std::vector<std::string> parts = absl::StrSplit(path, '/');
  const std::optional<archive::FileName> name = archive::ParseFileName(parts.back());
  if (!name || parts.size() != (name->is_base() ? 3 : 4) ||
      parts[1] != (name->is_base() ? "base" : "log"))
    return absl::OkStatus();
  const History& history = *added.writer;
  const LogPoint* const written = history.Find(name->last);
  if (written == nullptr || name->index >= history.log.size() ||
      history.log[name->index]->revision > name->last)
    return absl::InternalError(path + " names a state that its cluster never had");
  if (!name->has_epoch()) return absl::InternalError(path + " names no epoch");
  added.end = history.log[std::max<size_t>(name->index, written->index())];
  added.series = parts[0];
  added.name = *name;
  PINTLE_ASSIGN_OR_RETURN(const archive::Contents contents, Open().Read(path));
  if (contents.has_users || !contents.changes.empty()) with_users_.insert(path);
  for (uint64_t piece = 0; piece < contents.pieces; ++piece)
    added.pieces.push_back(PiecePath(added.series, *name, piece));
  if (!name->has_records()) return absl::OkStatus();
  return CheckTimesAndAuthors(history, name->first - 1, name->last, contents.marks,
                              contents.authors);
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

bool ArchiveLocation::HasLostUsers(int64_t revision) const {
  return std::ranges::any_of(damaged_, [&](const std::string& path) {
    return with_users_.contains(path) && uploads_.at(path).name.first - 1 <= revision;
  });
}

const ArchiveLocation::Upload* ArchiveLocation::Find(const std::string& path) const {
  const auto found = uploads_.find(path);
  return found == uploads_.end() ? nullptr : &found->second;
}

std::vector<const ArchiveLocation::Upload*> ArchiveLocation::FilesOf(
    const std::string& series) const {
  std::vector<const Upload*> files;
  for (const auto& [path, upload] : uploads_) {
    if (upload.series == series && files_.contains(path)) files.push_back(&upload);
  }
  return files;
}

bool ArchiveLocation::IsShared(const std::string& series, const History& history) const {
  return std::ranges::any_of(FilesOf(series),
                             [&](const Upload* file) { return !history.Has(*file->end); });
}

absl::Time ArchiveLocation::LastUploadBy(const History& history) const {
  absl::Time last = absl::InfinitePast();
  for (const auto& [path, upload] : uploads_) {
    if (upload.writer == &history) last = std::max(last, upload.time);
  }
  return last;
}

int64_t ArchiveLocation::LastRevisionOf(const History& history) const {
  int64_t last = 0;
  for (const auto& [path, upload] : uploads_) {
    if (upload.end != nullptr && history.Has(*upload.end)) last = std::max(last, upload.name.last);
  }
  return last;
}

ArchiveLocation::Runs ArchiveLocation::RunsOf(const History& history) const {
  const auto is_intact = [&](const std::string& path) { return IsIntact(path); };
  std::map<std::string, std::vector<const Upload*>> by_series;
  for (const auto& [path, upload] : uploads_) {
    if (upload.end != nullptr && history.Has(*upload.end) && is_intact(path) &&
        std::ranges::all_of(upload.pieces, is_intact))
      by_series[upload.series].push_back(&upload);
  }
  const auto order = [](const Upload* file) { return std::tuple(file->end->index(), file->time); };
  Runs runs;
  for (auto& [series, files] : by_series) {
    // By the revision from which a file goes on.
    const auto start = [](const Upload* file) {
      return file->name.is_base() ? file->name.last : file->name.first - 1;
    };
    std::ranges::stable_sort(files, {}, start);
    for (const Upload* base : files) {
      if (!base->name.is_base() ||
          (!runs.empty() && runs.back().series == series && runs.back().Has(base->name.last)))
        continue;
      Run& run = runs.emplace_back(Run{series, base->name.last, base->name.last, base, base});
      for (const Upload* file : files) {
        const server::archive::FileName& name = file->name;
        if (start(file) > run.last || name.last < run.first) continue;
        run.end = std::ranges::max(run.end, file, {}, order);
        run.last = run.end->name.last;
        run.confirmed = std::max(run.confirmed, file->confirmed);
      }
    }
  }
  std::ranges::stable_sort(runs, {}, [&](const Run& run) { return order(run.end); });
  return runs;
}

const ArchiveLocation::Run* RunWith(const ArchiveLocation::Runs& runs, int64_t revision) {
  const auto found =
      std::find_if(runs.rbegin(), runs.rend(), [&](const auto& run) { return run.Has(revision); });
  return found == runs.rend() ? nullptr : &*found;
}

}  // namespace pintle::sim
