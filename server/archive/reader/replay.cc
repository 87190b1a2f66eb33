#include "server/archive/reader/replay.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "server/archive/format/envelope.h"
#include "server/archive/reader/archived_users.h"
#include "server/archive/reader/base_choice.h"
#include "server/archive/reader/format1.h"
#include "server/archive/reader/read_ahead.h"

namespace pintle::server::archive {
namespace {

// Those that may have writes up to the moment, or changes of users, roles and leases. By their
// first revision.
std::vector<FileName> SegmentsAfterBase(const FileName& base, const Moment& moment) {
  std::vector<FileName> found;
  const auto is_wanted = [&](const FileName& segment) {
    if (!RecordsChanges(segment)) return NeedsCopyIn(segment, base, moment.revision, moment.until);
    // Changes between the revision and the next may be in the segment of the next.
    const bool may_have_changes = segment.first == moment.revision + 1 &&
                                  moment.until != absl::InfinitePast() &&
                                  !(moment.keeps_base && segment.has_records());
    return EndsBefore(base, segment) && (segment.first <= moment.revision || may_have_changes);
  };
  std::ranges::copy_if(moment.series->segments, std::back_inserter(found), is_wanted);
  std::ranges::stable_sort(found, {}, &FileName::first);
  return found;
}

// An idle cluster names the same log position once a minute, and only the first such segment can
// have changes. The last one stays too, since it stands in for a first one that is corrupt.
std::vector<FileName> WithoutRepetitions(const FileName& base, const std::vector<FileName>& all) {
  const auto repeats = [](const FileName& a, const FileName& b) {
    return RecordsChanges(b) && !b.has_records() && a.epoch_id == b.epoch_id &&
           a.end() == b.end() && a.writer == b.writer;
  };
  std::vector<FileName> kept;
  for (size_t i = 0; i < all.size(); ++i) {
    const bool is_between =
        i > 0 && i + 1 < all.size() && repeats(all[i - 1], all[i]) && repeats(all[i], all[i + 1]);
    if (!is_between && !repeats(base, all[i])) kept.push_back(all[i]);
  }
  return kept;
}

// For a segment that does not come after a base. The base may have been written to leave out the
// segments of a copy of the cluster.
bool HasHistoryOfBase(const FileName& name, uint64_t witness, uint64_t base_witness) {
  return witness != 0 && base_witness != 0 ? witness == base_witness : !name.has_records();
}

class Replayer {
 public:
  Replayer(const ArchiveFiles& files, const Moment& moment, const ReplayOptions& options,
           const VisitChange& visit)
      : files_(files), moment_(moment), series_(*moment.series), options_(options), visit_(visit) {}

  absl::StatusOr<Replayed> RunFrom(const FileName& base) {
    PINTLE_RETURN_IF_ERROR(ReadBase(base));
    if (moment_.revision >= base.last) PINTLE_RETURN_IF_ERROR(ReadSegmentsAfter(base));
    PINTLE_RETURN_IF_ERROR(users_.Finish(files_, replayed_));
    const bool is_later = base.last > moment_.revision || EndsBefore(moment_.base, base);
    if (is_later && !moment_.keeps_base && !options_.skips_base) {
      PINTLE_ASSIGN_OR_RETURN(const bool has_users, ReadEarlierUsersAndLeases());
      if (!has_users) files_.Warn("the users, roles and leases are those of " + PointText(base));
    }
    // Release 1.2.0 must not open a store that has a chain.
    if (!replayed_.origin.epochs.empty() && replayed_.origin.level.level < chain_level_.level)
      replayed_.origin.level = chain_level_;
    return std::move(replayed_);
  }

 private:
  // A later base has the history of the keys only. False: no files have the moment's users.
  absl::StatusOr<bool> ReadEarlierUsersAndLeases() {
    ArchivedUsers users(moment_);
    const auto base = std::find_if(series_.bases.rbegin(), series_.bases.rend(),
                                   [&](const FileName& each) { return users.Precedes(each); });
    std::vector<FileName> names =
        SegmentsAfterBase(base == series_.bases.rend() ? FileName() : *base, moment_);
    const bool has_base = base != series_.bases.rend();
    if (has_base) names.insert(names.begin(), *base);
    if (std::ranges::none_of(names,
                             [&](const FileName& each) { return each.last >= moment_.revision; }))
      return false;
    uint64_t base_witness = 0;
    ReadAhead reads(files_, series_.Paths(names), options_.parallel_reads);
    for (const FileName& name : names) {
      absl::StatusOr<Contents> contents = reads.Next();
      PINTLE_RETURN_IF_ERROR(FailureOfLocation(contents.status()));
      const uint64_t witness = contents.ok() ? contents->witness : 0;
      if (has_base && &name == &names.front()) {
        base_witness = witness;
      } else if (has_base && !EndsBefore(*base, name)) {
        if (!HasHistoryOfBase(name, witness, base_witness)) continue;
      }
      users.Take(name, contents);
      if (contents.ok() && contents->pieces > 0)  // its leases come last
        contents = files_.Read(PiecePath(series_.directory(), name, contents->pieces - 1));
      PINTLE_RETURN_IF_ERROR(FailureOfLocation(contents.status()));
      if (contents.ok()) users.TakeLeases(name, *contents);
    }
    Replayed earlier = replayed_;
    const absl::Status finished = users.Finish(files_, earlier);
    PINTLE_RETURN_IF_ERROR(FailureOfLocation(finished));
    if (!finished.ok() || earlier.auth.empty()) return false;
    replayed_ = std::move(earlier);
    return true;
  }

  absl::Status ReadBase(const FileName& name) {
    PINTLE_ASSIGN_OR_RETURN(const Contents base, files_.Read(series_.Path(name)));
    PINTLE_ASSIGN_OR_RETURN(std::vector<std::string> paths, PiecesOf(series_, name, base));
    replayed_.origin = base.origin;
    replayed_.first_readable = base.first_readable;
    replayed_.time = file_time_ = name.time;
    replayed_.origin.epochs = {};
    TakeChain(base);
    users_.TakeBase(name, base);
    if (options_.skips_base) paths.clear();
    ReadAhead pieces(files_, paths, options_.parallel_reads / 2);
    for (const std::string& path : paths) {
      path_ = path;
      PINTLE_ASSIGN_OR_RETURN(const Contents piece, pieces.Next());
      users_.TakeLeases(name, piece);
      PINTLE_RETURN_IF_ERROR(TakeEntries(piece, /*of_base=*/true));
    }
    base_revision_ = revision_ = name.last;
    witness_ = base.witness;
    return absl::OkStatus();
  }

  absl::Status ReadSegmentsAfter(const FileName& base) {
    const std::vector<FileName> names = WithoutRepetitions(base, SegmentsAfterBase(base, moment_));
    const std::vector<std::string> paths = series_.Paths(names);
    const uint64_t base_witness = witness_;
    ReadAhead segments(files_, paths, options_.parallel_reads);
    for (size_t i = 0; i < names.size(); ++i) {
      path_ = paths[i];
      const FileName& name = names[i];
      const absl::StatusOr<Contents> contents = segments.Next();
      PINTLE_RETURN_IF_ERROR(FailureOfLocation(contents.status()));
      if (!EndsBefore(base, name)) {  // it may have expired, or have a key that is gone
        if (contents.ok() && HasHistoryOfBase(name, contents->witness, base_witness))
          users_.Take(name, contents);
        continue;
      }
      users_.Take(name, contents);
      if (!contents.ok()) {
        skipped_.emplace_back(name, contents.status());
        continue;
      }
      PINTLE_RETURN_IF_ERROR(CheckReached(name.first - 1));
      PINTLE_RETURN_IF_ERROR(TakeSegment(name, *contents));
    }
    PINTLE_RETURN_IF_ERROR(CheckReached(moment_.revision));
    for (const auto& [name, fault] : skipped_)
      files_.Warn(absl::StrCat(fault.message(), "; continuing without it"));
    return absl::OkStatus();
  }

  absl::Status CheckReached(int64_t revision) const {
    if (revision_ >= revision) return absl::OkStatus();
    for (const auto& [name, fault] : skipped_) {
      if (name.last > revision_) return WithLastState(fault, series_, revision_);
    }
    return CorruptFile(absl::StrCat("with revision ", revision_ + 1), "is missing");
  }

  // The chain is the same whichever file it comes from, apart from how far it reaches back.
  void TakeChain(const Contents& contents) {
    replica::EpochChain& chain = replayed_.origin.epochs;
    if (!chain.empty() && chain.end.revision >= moment_.revision) return;
    chain = contents.origin.epochs.UntilRevision(moment_.revision);
    chain_level_ = contents.origin.level;
  }

  absl::Status TakeSegment(const FileName& name, const Contents& contents) {
    if (name.first == revision_ + 1) {
      PINTLE_RETURN_IF_ERROR(CheckWitness(contents.previous_witness));
      if (IsUnverifiedContinuation(name, contents)) WarnIfBaseIsBypassed();
    }
    file_time_ = name.time;
    PINTLE_RETURN_IF_ERROR(TakeEntries(contents, /*of_base=*/false));
    if (revision_ < std::min(name.last, moment_.revision)) return Corrupt("ends early");
    users_.TakeLeases(name, contents);
    if (name.first <= moment_.revision || users_.Precedes(name)) TakeChain(contents);
    return absl::OkStatus();
  }

  // A member writes a base where it cannot tell whether the files before have its history.
  void WarnIfBaseIsBypassed() const {
    if (revision_ > base_revision_ &&
        std::ranges::binary_search(series_.bases, revision_, {}, &FileName::last)) {
      files_.Warn(
          absl::StrCat("without the base of revision ", revision_,
                       ", the state is wrong if the cluster's disks were rolled back then"));
    }
  }

  absl::Status CheckWitness(uint64_t witness) const {
    if (witness == 0 || witness_ == 0 || witness == witness_) return absl::OkStatus();
    return Corrupt(
        absl::StrCat("belongs to another history: it disagrees about revision ", revision_));
  }

  absl::Status TakeEntries(const Contents& contents, bool of_base) {
    const int64_t known = of_base ? 0 : revision_;
    int64_t current = 0;
    absl::Status taken;
    const bool is_whole = ForEachEntry(contents.entries, [&](auto key, auto value) {
      if (key >= kv::kFirstStateKey) return true;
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
      taken = TakeRecord({.id = *id, .encoded = value, .time = file_time_}, contents);
      return taken.ok();
    });
    return is_whole || !taken.ok() ? taken : Corrupt("has a malformed record");
  }

  absl::Status TakeRecord(Change change, const Contents& contents) {
    if (change.id.revision <= newest_ || !kv::ParseKeyValue(change.encoded, change.pair))
      return Corrupt("has a malformed record");
    newest_ = change.id.revision;
    if (SetTimeAndAuthor(contents, change)) replayed_.time = change.time;
    return visit_(change);
  }

  absl::Status Corrupt(const std::string& what) const { return CorruptFile(path_, what); }

  const ArchiveFiles& files_;
  const Moment& moment_;
  const Series& series_;
  const ReplayOptions& options_;
  const VisitChange& visit_;
  std::string path_;      // of the file at hand
  absl::Time file_time_;  // likewise
  int64_t base_revision_ = 0;
  int64_t revision_ = 0;  // reached so far
  kv::Revision newest_;
  uint64_t witness_ = 0;  // of revision_
  std::vector<std::pair<FileName, absl::Status>> skipped_;
  ArchivedUsers users_{moment_};
  Replayed replayed_;
  replica::ClusterLevel chain_level_;  // of the file that its chain comes from
};

}  // namespace

bool SetTimeAndAuthor(const Contents& contents, Change& change) {
  const int64_t revision = change.id.revision.main;
  const auto mark =
      std::ranges::lower_bound(contents.marks, revision, {}, &replica::TimeMark::revision);
  if (mark != contents.marks.end()) {
    change.time = mark->time;
    change.is_time_known = !mark->is_late;
  }
  const auto author =
      std::ranges::lower_bound(contents.authors, revision, {}, &replica::Authorship::last_revision);
  if (author != contents.authors.end() && author->first_revision <= revision)
    change.author = author->user;
  return mark != contents.marks.end();
}

absl::StatusOr<Replayed> Replay(const ArchiveFiles& files, const Moment& moment,
                                const ReplayOptions& options, const VisitChange& visit) {
  FileName base = moment.base;
  if (!options.skips_base) {
    PINTLE_ASSIGN_OR_RETURN(base, ChooseBase(files, moment, options.parallel_reads));
  }
  return Replayer(files, moment, options, visit).RunFrom(base);
}

}  // namespace pintle::server::archive
