// ArchiveLocation: the files of a simulated archive, their damage, and the revisions whose bytes
// exist. It works those out from the uploads, without the readers' code. A copy is independent.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/time/time.h"
#include "server/archive/format/archive_files.h"
#include "server/archive/format/names.h"
#include "tests/sim/random.h"
#include "tests/unit/server/archive/memory_bucket.h"

namespace pintle::sim {

class ArchiveLocation {
 public:
  // From a whole base, as far as intact segments continue it.
  struct Run {
    uint64_t timeline = 0;
    int64_t first = 0;
    int64_t last = 0;
    absl::Time uploaded;   // its base, in true time
    absl::Time dated;      // likewise, by the writer's clock
    std::string series;    // of its base
    absl::Time end_dated;  // its last file, by the writer's clock
  };
  using Files = server::archive::MemoryBucket::Files;

  explicit ArchiveLocation(server::archive::Keys keys) : keys_(std::move(keys)) {}

  void Add(const std::string& path, std::string bytes, absl::Time now);
  // The restarted member may remove such a base as unfinished, before or just after it arrives.
  // That counts as damage.
  void NoteArrivalAfterCrash(const std::string& path);
  void NoteRemoval(const std::string& path, absl::Time now);
  // Corrupts, truncates or removes a file that was added after `since`, or puts a stray beside it.
  // Says what it has done.
  std::string Damage(SimRandom& random, absl::Time since);

  // By timeline and revision.
  std::vector<Run> Runs() const { return RunsOf(WholeUploads(/*ignores_damage=*/false)); }
  std::vector<Run> RunsWithoutDamage() const {
    return RunsOf(WholeUploads(/*ignores_damage=*/true));
  }
  // A series is overtaken if another one begins before its end and goes on after it, without a file
  // of that revision. Nothing then shows that both have one history, so it has to be named.
  std::vector<Run> RunsWithoutOvertaken() const;
  std::vector<Run> OvertakenRuns() const;
  absl::Time UploadTime(const std::string& path) const { return uploads_.at(path).time; }
  bool is_damaged() const { return !damaged_.empty(); }
  // Whether a file with users is damaged between this revision and the last whole base before it.
  bool HasLostUsers(uint64_t timeline, int64_t revision) const;
  // Whether a series has files, but no intact base or segment.
  bool HasUnreadableSeries() const;
  // Whether an intact segment has an exact time before `before` for one of these revisions.
  bool HasExactTime(const std::string& series, int64_t first, int64_t last,
                    absl::Time before) const;
  // Whether a segment has only an upper bound for the time of one of these revisions.
  bool HasLateTime(uint64_t timeline, int64_t first, int64_t last) const;
  // Whether the last exact time before `before` follows a late mark that is more than `step` later,
  // and not after `until`.
  bool StepsBackAfterLateMark(uint64_t timeline, absl::Time before, absl::Time until,
                              absl::Duration step) const;
  // Whether a corrupt segment up to revision `last` is named by an upper bound after `after`.
  bool HasCorruptLateSegment(uint64_t timeline, int64_t last, absl::Time after) const;

  Files& files() { return files_; }
  server::archive::ArchiveFiles Open() {
    return {std::make_shared<server::archive::MemoryBucket>(files_), keys_};
  }

 private:
  struct Upload {
    absl::Time time;
    uint64_t timeline = 0;  // 0: neither a base nor a segment
    server::archive::FileName name{};
    std::string series{};
    std::vector<std::string> pieces{};
    std::vector<server::replica::TimeMark> marks{};
    bool has_users = false;
    bool may_seem_unfinished = false;
  };

  bool IsIntact(const std::string& path) const {
    return files_.contains(path) && !damaged_.contains(path);
  }
  std::vector<const Upload*> WholeUploads(bool ignores_damage) const;
  static std::set<std::string> OvertakenSeries(const std::vector<const Upload*>& whole);
  static std::vector<Run> RunsOf(const std::vector<const Upload*>& whole);
  std::string AddStray(SimRandom& random, const std::string& beside);

  server::archive::Keys keys_;
  Files files_;
  std::map<std::string, Upload> uploads_;
  std::set<std::string> damaged_;
};

// Null: no one run has all of these revisions.
const ArchiveLocation::Run* RunWith(const std::vector<ArchiveLocation::Run>& runs,
                                    uint64_t timeline, int64_t first, int64_t last);

}  // namespace pintle::sim
