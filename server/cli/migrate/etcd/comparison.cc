#include "server/cli/migrate/etcd/comparison.h"

#include <algorithm>
#include <iterator>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/time/clock.h"
#include "base/monotonic_clock.h"
#include "proto/etcd/rpc.pb.h"
#include "server/cli/core/terminal.h"
#include "server/cli/migrate/etcd/etcd_access.h"
#include "server/cli/migrate/etcd/own_endpoint.h"
#include "server/convert/takeover/control_socket.h"
#include "server/convert/takeover/live_files.h"
#include "server/storage/layout.h"

namespace pintle::server::cli {
namespace {

constexpr absl::Duration kHashTimeout = absl::Minutes(30);
constexpr absl::Duration kBetweenAttempts = absl::Milliseconds(200);

using ComparedItems = std::set<std::string>;

absl::Status CannotCompare(const absl::Status& write) {
  return absl::UnavailableError(
      absl::StrCat("the data cannot be compared while etcd takes no writes: ", write.message()));
}

// A hash also depends on the last compaction, which may reach one side first.
absl::Status CompareHashes(StandbyLink& standby, Client& etcd) {
  constexpr int kAttempts = 20;
  absl::Status problem;
  for (int attempt = 0; attempt < kAttempts; ++attempt, absl::SleepFor(kBetweenAttempts)) {
    PINTLE_ASSIGN_OR_RETURN(const int64_t revision, standby.WaitUntilFollowing());
    etcdserverpb::HashKVRequest request;
    // etcd 3.4 and 3.5 reject the revision of the last compaction, unless it is asked for as 0.
    request.set_revision(attempt % 2 == 0 ? revision : 0);
    const auto theirs =
        etcd.Call<etcdserverpb::HashKVResponse>("Maintenance/HashKV", request, kHashTimeout);
    problem = theirs.status();
    if (!theirs.ok() || (request.revision() == 0 && theirs->header().revision() != revision))
      continue;
    const auto ours = takeover::AskStandby(standby.directory(),
                                           {{"do", "hash"}, {"revision", revision}}, kHashTimeout);
    problem = ours.status();
    if (!ours.ok() || ours->value("compact_revision", int64_t{0}) != theirs->compact_revision())
      continue;
    if (ours->value("hash", uint32_t{0}) == theirs->hash()) return absl::OkStatus();
    return absl::DataLossError(
        absl::StrCat("Pintle's data differs from etcd's at revision ", revision));
  }
  return absl::AbortedError(
      absl::StrCat("found no revision at which to compare the hashes. ", problem.message()));
}

// A standby that has skipped the newest write agrees with etcd at its own, older revision.
absl::Status CheckReachesRevision(StandbyLink& standby, Client& etcd, OthersHaveSwitched switched) {
  PINTLE_ASSIGN_OR_RETURN(const auto status, etcd.MemberStatus());
  const int64_t wanted = status.header().revision();
  absl::Status written;
  for (const absl::Time deadline = base::MonotonicNow() + absl::Seconds(30);
       base::MonotonicNow() < deadline;) {
    PINTLE_ASSIGN_OR_RETURN(const int64_t revision, standby.WaitUntilFollowing());
    if (revision >= wanted) return absl::OkStatus();
    // etcd writes its commit index to the WAL only with the next entry.
    written = WriteThroughQuorum(etcd).status();
    if (!written.ok() && switched()) return absl::OkStatus();
    absl::SleepFor(kStandbyPoll);
  }
  if (!written.ok()) return CannotCompare(written);
  return absl::DataLossError(absl::StrCat("Pintle's data does not reach etcd's revision ", wanted));
}

std::string LeaseItem(int64_t id) { return absl::StrCat("lease ", absl::Hex(id)); }

absl::StatusOr<ComparedItems> ItemsOfEtcd(Client& etcd) {
  PINTLE_ASSIGN_OR_RETURN(takeover::AuthListing auth, AuthOfEtcd(etcd));
  PINTLE_ASSIGN_OR_RETURN(const auto response,
                          etcd.Call<etcdserverpb::LeaseLeasesResponse>(
                              "Lease/LeaseLeases", etcdserverpb::LeaseLeasesRequest()));
  ComparedItems items = std::move(auth.lines);
  for (const auto& lease : response.leases()) items.insert(LeaseItem(lease.id()));
  return items;
}

absl::StatusOr<ComparedItems> LinesOfStandby(StandbyLink& standby, const char* action,
                                             const char* file) {
  PINTLE_RETURN_IF_ERROR(standby.WaitUntilFollowing().status());
  PINTLE_RETURN_IF_ERROR(takeover::AskStandby(standby.directory(), {{"do", action}}).status());
  PINTLE_ASSIGN_OR_RETURN(const std::string text,
                          storage::MakePosixFileSystem()->ReadWhole(standby.directory() + file));
  ComparedItems lines = absl::StrSplit(text, '\n', absl::SkipEmpty());
  return lines;
}

absl::StatusOr<ComparedItems> ItemsOfStandby(StandbyLink& standby) {
  PINTLE_ASSIGN_OR_RETURN(const ComparedItems leases,
                          LinesOfStandby(standby, "leases", takeover::kLeasesFile));
  absl::StatusOr<ComparedItems> auth = LinesOfStandby(standby, "auth", takeover::kAuthFile);
  if (absl::IsNotFound(auth.status()))
    return absl::FailedPreconditionError("the running Pintle is older than release 1.2.0");
  PINTLE_ASSIGN_OR_RETURN(ComparedItems items, std::move(auth));
  for (const std::string& line : leases) {
    if (int64_t id = 0; absl::SimpleAtoi(line, &id)) items.insert(LeaseItem(id));
  }
  return items;
}

// They have no revision to compare them at, so only one that differs again and again counts.
absl::Status CompareLeasesAndAuth(StandbyLink& standby, Client& etcd, OthersHaveSwitched switched) {
  constexpr int kAttempts = 25;
  ComparedItems suspects;
  absl::Status written;
  for (int attempt = 0; attempt < kAttempts; ++attempt) {
    absl::StatusOr<ComparedItems> theirs = ItemsOfEtcd(etcd);
    // etcd needs a quorum to list users. An election or a restart must not cancel the migration.
    for (int failures = 1; !theirs.ok(); ++failures) {
      if (switched()) return absl::OkStatus();
      PINTLE_RETURN_IF_ERROR(standby.CheckStillWanted());
      if (failures == kAttempts) {
        return absl::UnavailableError(absl::StrCat("cannot list etcd's leases, users and roles: ",
                                                   theirs.status().message()));
      }
      if (failures == 2)
        Warn(absl::StrCat("etcd does not list its users; trying again: ",
                          theirs.status().message()));
      absl::SleepFor(kBetweenAttempts);
      theirs = ItemsOfEtcd(etcd);
    }
    absl::SleepFor(attempt < 2 ? 2 * kStandbyPoll : kBetweenAttempts);
    PINTLE_ASSIGN_OR_RETURN(const ComparedItems ours, ItemsOfStandby(standby));
    ComparedItems differing;
    std::ranges::set_symmetric_difference(*theirs, ours, std::inserter(differing, differing.end()));
    if (!suspects.empty())
      std::erase_if(differing, [&](const std::string& item) { return !suspects.contains(item); });
    suspects = std::move(differing);
    if (suspects.empty()) return absl::OkStatus();
    written = WriteThroughQuorum(etcd).status();
    if (!written.ok() && switched()) return absl::OkStatus();
  }
  if (!written.ok()) return CannotCompare(written);
  return absl::DataLossError(
      absl::StrCat("Pintle's data differs from etcd's: only one has ", *suspects.begin()));
}

}  // namespace

absl::Status V2Watch::Open() {
  PINTLE_ASSIGN_OR_RETURN(tail_, takeover::EtcdTail::Open(files_, etcd_));
  takeover::V2Snapshot snapshot = takeover::NewestV2Snapshot(files_, etcd_.data_dir, tail_->wal());
  keys_ = std::move(snapshot.keys);
  tail_->SkipTo(snapshot.index);
  return absl::OkStatus();
}

absl::Status V2Watch::CheckNone() {
  if (!tail_) PINTLE_RETURN_IF_ERROR(Open());
  PINTLE_RETURN_IF_ERROR(
      tail_->Read([this](raft::Index, std::string_view data) { keys_.Apply(data); }));
  return keys_.CheckNone(absl::Now());
}

absl::Status CompareWithEtcd(StandbyLink& standby, Client& etcd, OthersHaveSwitched switched) {
  PINTLE_RETURN_IF_ERROR(CompareLeasesAndAuth(standby, etcd, switched));
  PINTLE_RETURN_IF_ERROR(CheckReachesRevision(standby, etcd, switched));
  return CompareHashes(standby, etcd);
}

}  // namespace pintle::server::cli
