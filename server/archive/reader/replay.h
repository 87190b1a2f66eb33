// Replay: the records of a base and the changes after it, up to a Moment, each once and in order.
//
// Blocks. A file that others can replace is skipped, with a warning (ArchiveFiles::Warn).
// DATA_LOSS names the file that is missing, corrupt, or from another history.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "kv/record/record.h"
#include "server/archive/reader/catalog.h"

namespace pintle::server::archive {

// Its views last until the visitor returns.
struct Change {
  kv::RecordId id;
  kv::KeyValueView pair;
  std::string_view encoded;  // the pair
  absl::Time time;
  bool is_time_known = false;  // otherwise it happened before `time`
  std::string_view author{};   // as replica::EncodeAuthor has it; empty: unknown
};
using VisitChange = std::function<absl::Status(const Change&)>;
// From the file that has the change. False: that has no time for it.
bool SetTimeAndAuthor(const Contents& contents, Change& change);

// The rest of the state.
struct Replayed {
  SourceCluster origin;        // its chain ends with the revision
  absl::Time time;             // of the revision, or later
  int64_t first_readable = 1;  // earlier revisions were compacted
  // Encoded as in the store. Among the leases are some that have ended.
  std::map<std::string, std::string> leases;
  std::map<std::string, std::string> auth;
  std::set<kv::LeaseId> live_leases;  // those that are known to exist, with or without keys
  bool auth_may_be_outdated = false;  // because a file cannot be read
  bool may_lack_revocation = false;   // users or roles were changed, and no file says when or how
};

struct ReplayOptions {
  size_t parallel_reads = 16;
  bool skips_base = false;  // only the changes after it are wanted
};

absl::StatusOr<Replayed> Replay(const ArchiveFiles& files, const Moment& moment,
                                const ReplayOptions& options, const VisitChange& visit);

}  // namespace pintle::server::archive
