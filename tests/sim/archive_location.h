// ArchiveLocation: the files of a simulated archive, their damage, and the revisions whose bytes
// exist. It works those out from the uploads and the model, without the readers' code. A copy is
// independent.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "server/archive/format/archive_files.h"
#include "server/archive/format/names.h"
#include "tests/sim/archive_model.h"
#include "tests/sim/random.h"
#include "tests/unit/server/archive/memory_bucket.h"

namespace pintle::sim {

class ArchiveLocation {
 public:
  using Files = server::archive::MemoryBucket::Files;

  struct Upload {
    const History* writer = nullptr;
    absl::Time time{};
    // A quorum has confirmed that the file had all writes up to this true time.
    absl::Time confirmed = absl::InfinitePast();
    // The rest is of a base or a segment.
    const LogPoint* end = nullptr;
    server::archive::FileName name{};
    std::string series{};
    std::vector<std::string> pieces{};
    bool may_seem_unfinished = false;
  };
  // From a whole base, as far as intact segments of one series and one history continue it.
  struct Run {
    std::string series;
    int64_t first = 0;
    int64_t last = 0;
    const Upload* base = nullptr;
    const Upload* end = nullptr;
    absl::Time confirmed = absl::InfinitePast();

    bool Has(int64_t revision) const { return first <= revision && revision <= last; }
  };
  using Runs = std::vector<Run>;

  explicit ArchiveLocation(server::archive::Keys keys) : keys_(std::move(keys)) {}

  // Fails if the file has the wrong format for its revisions, or wrong times or authors.
  absl::Status Add(const std::string& path, std::string bytes, Upload upload);
  // The restarted member may remove such a base as unfinished, before or just after it arrives.
  // That counts as damage.
  void NoteArrivalAfterCrash(const std::string& path);
  void NoteRemoval(const std::string& path, absl::Time now);
  // Corrupts, truncates or removes a file that was added after `since`, or puts a stray beside it.
  // Says what it has done.
  std::string Damage(SimRandom& random, absl::Time since);

  // Ordered by their ends. They point into this location.
  Runs RunsOf(const History& history) const;
  // Of any file that was ever uploaded.
  int64_t LastRevisionOf(const History& history) const;
  const Upload* Find(const std::string& path) const;
  // The bases and segments that are there, also corrupt ones.
  std::vector<const Upload*> FilesOf(const std::string& series) const;
  bool IsShared(const std::string& series, const History& history) const;
  absl::Time LastUploadBy(const History& history) const;
  bool is_damaged() const { return !damaged_.empty(); }
  // Whether a file with users is damaged at or before this revision.
  bool HasLostUsers(int64_t revision) const;

  Files& files() { return files_; }
  server::archive::ArchiveFiles Open() {
    return {std::make_shared<server::archive::MemoryBucket>(files_), keys_};
  }

 private:
  bool IsIntact(const std::string& path) const {
    return files_.contains(path) && !damaged_.contains(path);
  }
  std::string AddStray(SimRandom& random, const std::string& beside);

  server::archive::Keys keys_;
  Files files_;
  std::map<std::string, Upload> uploads_;
  std::set<std::string> with_users_;
  std::set<std::string> damaged_;
};

// The last run that has this revision. Null: there is none.
const ArchiveLocation::Run* RunWith(const ArchiveLocation::Runs& runs, int64_t revision);

}  // namespace pintle::sim
