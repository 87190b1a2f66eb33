// ArchiveModel: what the clusters of one simulation have committed, and when, in true time.
//
// It executes the applied log entries on stores of its own. A clone, a rollback or a recovery
// begins another History. Two histories share a LogPoint if their logs are equal up to it, so the
// model knows where they fork without asking for their epochs.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "kv/store.h"
#include "server/replica/time_marks.h"
#include "tests/sim/sim_member.h"

namespace pintle::sim {

// By key: the PairText.
using ModelPairs = std::map<std::string, std::string>;
template <typename Pair>
std::string PairText(const Pair& pair) {
  return absl::StrCat(std::string(pair.value), "/", pair.create_revision, "/", pair.mod_revision,
                      "/", pair.version, "/", pair.lease.value());
}
absl::StatusOr<ModelPairs> PairsOf(const kv::ReadView& view);
// The state that has no revision: leases, users and roles.
std::string UnrevisedStateOf(const kv::ReadView& view);

// A log entry, and the state after it.
struct LogPoint {
  raft::Entry entry{};
  int64_t revision = 1;
  bool is_write = false;  // a raised revision is none
  std::shared_ptr<const ModelPairs> pairs{};
  std::shared_ptr<const std::string> unrevised{};
  std::string author{};
  absl::Time sent = absl::InfinitePast();  // or earlier
  absl::Time first_applied{};              // no client hears of it before
  std::optional<absl::Time> recorded{};    // the first time that a member or a file gave for it
  std::vector<LogPoint*> next{};

  size_t index() const { return entry.id.index.value(); }
};

struct History {
  enum class Kind : uint8_t { kFounded, kCloned, kRolledBack, kRecovered };

  Kind kind = Kind::kFounded;
  const History* parent = nullptr;
  std::vector<LogPoint*> log{};  // by index
  std::unique_ptr<kv::Store> store{};

  const LogPoint& end() const { return *log.back(); }
  bool Has(const LogPoint& point) const {
    return point.index() < log.size() && log[point.index()] == &point;
  }
  // The entry that made this revision. Null: the history has no such revision.
  LogPoint* Find(int64_t revision) const;
};

class ArchiveModel {
 public:
  // It takes the entries of `parent` that its members have in their stores.
  History& Begin(History::Kind kind, const History* parent);
  const std::deque<History>& histories() const { return histories_; }

  void NoteRequest(const std::string& body, absl::Time now) { sent_.try_emplace(body, now); }
  absl::Status NoteStart(History& history, const SimMember& machine, absl::Time now);
  absl::Status NoteApplied(History& history, std::span<const raft::Entry> entries, absl::Time now);

 private:
  absl::Status Inherit(History& history, size_t index, absl::Time now);
  absl::Status Append(History& history, const raft::Entry& entry, absl::Time now);
  absl::Status Execute(kv::Store& store, LogPoint& point) const;

  std::deque<LogPoint> points_;
  std::deque<History> histories_;
  std::map<std::string, absl::Time, std::less<>> sent_;  // by the request's body
};

// What a member or a file says of the revisions (after, last] must be what all others have said.
absl::Status CheckTimesAndAuthors(const History& history, int64_t after, int64_t last,
                                  const std::vector<server::replica::TimeMark>& marks,
                                  const std::vector<server::replica::Authorship>& authors);

}  // namespace pintle::sim
