#include "server/archive/reader/replay.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/advice.h"
#include "base/status_macros.h"
#include "kv/auth/auth_record.h"
#include "server/archive/format/envelope.h"
#include "server/archive/reader/read_ahead.h"

namespace pintle::server::archive {
namespace {

uint64_t AuthRevisionOf(const std::string& auth) {
  return kv::auth::ParseSwitch(auth).value_or(kv::auth::AuthSwitch()).revision;
}

class Replayer {
 public:
  Replayer(const ArchiveFiles& files, const Moment& moment, const ReplayOptions& options,
           const VisitChange& visit)
      : files_(files), moment_(moment), options_(options), visit_(visit) {}

  absl::StatusOr<Replayed> Run() {
    const Series& series = *moment_.series;
    if (!series.strays.empty()) {
      return base::WithAdvice(CorruptFile(series.strays.front(), "does not belong there"),
                              "Move it out of the archive.");
    }
    PINTLE_RETURN_IF_ERROR(ReadBase());
    if (moment_.revision >= moment_.base.last) PINTLE_RETURN_IF_ERROR(ReadSegments());
    return std::move(replayed_);
  }

 private:
  absl::Status ReadBase() {
    const std::string& series = moment_.series->name;
    path_ = PathOf(series, moment_.base);
    PINTLE_ASSIGN_OR_RETURN(const Contents base, files_.Read(path_));
    if (base.pieces == 0 || base.pieces > kMaxListedEntries) return Corrupt("is no base");
    replayed_.origin = base.origin;
    replayed_.first_readable = base.first_readable;
    replayed_.time = moment_.base.time;
    PINTLE_RETURN_IF_ERROR(TakeUsers(base));
    std::vector<std::string> paths;
    for (uint64_t piece = 0; piece < base.pieces && !options_.skips_base; ++piece)
      paths.push_back(PiecePath(series, moment_.base, piece));
    ReadAhead pieces(files_, paths, options_.parallel_reads / 2);
    for (const std::string& path : paths) {
      path_ = path;
      PINTLE_ASSIGN_OR_RETURN(const Contents piece, pieces.Next());
      PINTLE_RETURN_IF_ERROR(TakeEntries(piece, /*of_base=*/true));
    }
    revision_ = moment_.base.last;
    witness_ = base.witness;
    return absl::OkStatus();
  }

  absl::Status ReadSegments() {
    std::vector<FileName> needed;
    for (const FileName& segment : moment_.series->segments) {
      const int64_t from = segment.has_records() ? segment.first : segment.last;
      if (EndsBefore(moment_.base, segment) && from <= moment_.revision) needed.push_back(segment);
    }
    std::ranges::stable_sort(needed, {}, &FileName::first);
    std::vector<std::string> paths;
    for (const FileName& segment : needed) paths.push_back(PathOf(moment_.series->name, segment));
    ReadAhead segments(files_, paths, options_.parallel_reads);
    // While a key is rolled out, a member without it may write what others have encrypted too.
    absl::Status skipped;
    for (size_t i = 0; i < needed.size(); ++i) {
      path_ = paths[i];
      const absl::StatusOr<Contents> contents = segments.Next();
      if (IsKeyError(contents.status()) && needed[i].has_records()) {
        skipped = contents.status();
        continue;
      }
      PINTLE_RETURN_IF_ERROR(contents.status());
      if (needed[i].first > revision_ + 1) PINTLE_RETURN_IF_ERROR(skipped);
      PINTLE_RETURN_IF_ERROR(TakeSegment(needed[i], *contents));
    }
    if (revision_ < moment_.revision) return skipped.ok() ? Corrupt("ends early") : skipped;
    return absl::OkStatus();
  }

  absl::Status TakeSegment(const FileName& name, const Contents& contents) {
    if (name.first > revision_ + 1) return Corrupt("follows a missing file");
    if (name.first == revision_ + 1)
      PINTLE_RETURN_IF_ERROR(CheckWitness(contents.previous_witness));
    PINTLE_RETURN_IF_ERROR(TakeEntries(contents, /*of_base=*/false));
    if (revision_ < std::min(name.last, moment_.revision)) return Corrupt("ends early");
    if (name.last > moment_.revision || name.time > moment_.until) return absl::OkStatus();
    return TakeUsers(contents);
  }

  absl::Status CheckWitness(uint64_t witness) const {
    if (witness == 0 || witness_ == 0 || witness == witness_) return absl::OkStatus();
    return Corrupt(
        absl::StrCat("belongs to another history: it disagrees about revision ", revision_));
  }

  // Overlapping files may come in any order, so the Raft index decides.
  absl::Status TakeUsers(const Contents& contents) {
    const std::string switch_key = kv::ServerKey(kv::auth::kAuthMetaName);
    if (contents.index < auth_index_ || contents.auth.empty()) return absl::OkStatus();
    auth_index_ = contents.index;
    std::map<std::string, std::string>& auth = replayed_.auth;
    if (contents.has_users) {
      auth.clear();
      ForEachEntry(contents.entries, [&](std::string_view key, std::string_view value) {
        if (key >= kv::auth::RoleKey("")) auth.emplace(key, value);
        return true;
      });
    } else if (AuthRevisionOf(contents.auth) != AuthRevisionOf(auth[switch_key])) {
      return Corrupt("follows a missing file, which changed users or roles");
    }
    auth[switch_key] = contents.auth;
    return absl::OkStatus();
  }

  absl::Status TakeEntries(const Contents& contents, bool of_base) {
    const int64_t known = of_base ? 0 : revision_;
    const std::string end_of_leases = kv::EndOfLeaseKeys();
    int64_t current = 0;
    absl::Status taken;
    const bool is_whole = ForEachEntry(contents.entries, [&](auto key, auto value) {
      if (key >= kv::kFirstStateKey) {
        if (key < end_of_leases) replayed_.leases[std::string(key)] = value;
        return true;
      }
      const std::optional<kv::RecordId> id = kv::ParseRecordKey(key);
      if (!id) return false;
      const int64_t revision = id->revision.main;
      const bool is_first = std::exchange(current, revision) != revision;
      if (!of_base && is_first && revision == known) taken = CheckWitness(WitnessOf(key, value));
      if (revision <= known || revision > moment_.revision) return taken.ok();
      if (!of_base && is_first) {
        if (revision != ++revision_) return false;
        witness_ = WitnessOf(key, value);
      }
      taken = TakeRecord({.id = *id, .encoded = value, .time = moment_.base.time}, contents);
      return taken.ok();
    });
    return is_whole || !taken.ok() ? taken : Corrupt("has a malformed record");
  }

  absl::Status TakeRecord(Change change, const Contents& contents) {
    const int64_t revision = change.id.revision.main;
    if (change.id.revision <= newest_ || !kv::ParseKeyValue(change.encoded, change.pair))
      return Corrupt("has a malformed record");
    newest_ = change.id.revision;
    const auto mark =
        std::ranges::lower_bound(contents.marks, revision, {}, &replica::TimeMark::revision);
    if (mark != contents.marks.end()) {
      replayed_.time = change.time = mark->time;
      change.is_time_known = !mark->is_late;
    }
    const auto author = std::ranges::lower_bound(contents.authors, revision, {},
                                                 &replica::Authorship::last_revision);
    if (author != contents.authors.end() && author->first_revision <= revision)
      change.author = author->user;
    return visit_(change);
  }

  absl::Status Corrupt(const std::string& what) const { return CorruptFile(path_, what); }

  const ArchiveFiles& files_;
  const Moment& moment_;
  const ReplayOptions& options_;
  const VisitChange& visit_;
  std::string path_;      // of the file at hand
  int64_t revision_ = 0;  // reached so far
  kv::Revision newest_;
  uint64_t witness_ = 0;  // of revision_
  uint64_t auth_index_ = 0;
  Replayed replayed_;
};

}  // namespace

absl::StatusOr<Replayed> Replay(const ArchiveFiles& files, const Moment& moment,
                                const ReplayOptions& options, const VisitChange& visit) {
  return Replayer(files, moment, options, visit).Run();
}

}  // namespace pintle::server::archive
