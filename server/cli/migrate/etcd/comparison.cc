#include "server/cli/migrate/etcd/comparison.h"

#include <algorithm>
#include <iterator>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/time/clock.h"
#include "base/monotonic_clock.h"
#include "proto/etcd/rpc.pb.h"
#include "server/cli/migrate/etcd/own_endpoint.h"
#include "server/takeover/control_socket.h"
#include "server/takeover/etcd_snap.h"
#include "server/takeover/live_files.h"

namespace pintle::server::cli {
namespace {

constexpr absl::Duration kHashTimeout = absl::Minutes(30);
constexpr absl::Duration kBetweenAttempts = absl::Milliseconds(200);

using LeaseIds = std::set<int64_t>;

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
  PINTLE_ASSIGN_OR_RETURN(
      const auto status,
      etcd.Call<etcdserverpb::StatusResponse>("Maintenance/Status", etcdserverpb::StatusRequest()));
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

absl::StatusOr<LeaseIds> LeasesOfEtcd(Client& etcd) {
  PINTLE_ASSIGN_OR_RETURN(const auto response,
                          etcd.Call<etcdserverpb::LeaseLeasesResponse>(
                              "Lease/LeaseLeases", etcdserverpb::LeaseLeasesRequest()));
  LeaseIds ids;
  for (const auto& lease : response.leases()) ids.insert(lease.id());
  return ids;
}

absl::StatusOr<LeaseIds> LeasesOfStandby(StandbyLink& standby) {
  PINTLE_RETURN_IF_ERROR(standby.WaitUntilFollowing().status());
  PINTLE_RETURN_IF_ERROR(takeover::AskStandby(standby.directory(), {{"do", "leases"}}).status());
  PINTLE_ASSIGN_OR_RETURN(const std::string text, storage::MakePosixFileSystem()->ReadWhole(
                                                      standby.directory() + takeover::kLeasesFile));
  LeaseIds ids;
  for (const absl::string_view line : absl::StrSplit(text, '\n')) {
    if (int64_t id = 0; absl::SimpleAtoi(line, &id)) ids.insert(id);
  }
  return ids;
}

// Leases have no revision to compare them at, so only one that differs again and again counts.
absl::Status CompareLeases(StandbyLink& standby, Client& etcd, OthersHaveSwitched switched) {
  constexpr int kAttempts = 25;
  LeaseIds suspects;
  absl::Status written;
  for (int attempt = 0; attempt < kAttempts; ++attempt) {
    PINTLE_ASSIGN_OR_RETURN(const LeaseIds theirs, LeasesOfEtcd(etcd));
    absl::SleepFor(attempt < 2 ? 2 * kStandbyPoll : kBetweenAttempts);
    PINTLE_ASSIGN_OR_RETURN(const LeaseIds ours, LeasesOfStandby(standby));
    LeaseIds differing;
    std::ranges::set_symmetric_difference(theirs, ours, std::inserter(differing, differing.end()));
    if (attempt > 0) std::erase_if(differing, [&](int64_t id) { return !suspects.contains(id); });
    suspects = std::move(differing);
    if (suspects.empty()) return absl::OkStatus();
    written = WriteThroughQuorum(etcd).status();
    if (!written.ok() && switched()) return absl::OkStatus();
  }
  if (!written.ok()) return CannotCompare(written);
  return absl::DataLossError(absl::StrCat("Pintle's leases differ from etcd's: only one has lease ",
                                          absl::Hex(*suspects.begin())));
}

}  // namespace

absl::Status V2Watch::Open() {
  PINTLE_ASSIGN_OR_RETURN(tail_, takeover::EtcdTail::Open(files_, etcd_));
  std::vector<raft::EntryId> snapshots = tail_->wal().snapshots();
  std::ranges::reverse(snapshots);
  for (const raft::EntryId id : snapshots) {
    const auto snap = takeover::ReadEtcdSnap(files_, etcd_.data_dir + "/member/snap", id);
    if (!snap) continue;
    keys_ = takeover::V2Keys(snap->v2_store);
    tail_->SkipTo(id.index);
    break;
  }
  return absl::OkStatus();
}

absl::Status V2Watch::CheckNone() {
  if (!tail_) PINTLE_RETURN_IF_ERROR(Open());
  PINTLE_RETURN_IF_ERROR(
      tail_->Read([this](raft::Index, std::string_view data) { keys_.Apply(data); }));
  const std::vector<std::string> keys = keys_.At(absl::Now());
  if (keys.empty()) return absl::OkStatus();
  return absl::DataLossError(
      absl::StrCat("etcd has v2 keys, which would be lost: move them to v3 and delete them (",
                   keys.size(), ", such as ", keys.front(), ")"));
}

absl::Status CompareWithEtcd(StandbyLink& standby, Client& etcd, OthersHaveSwitched switched) {
  PINTLE_RETURN_IF_ERROR(CompareLeases(standby, etcd, switched));
  PINTLE_RETURN_IF_ERROR(CheckReachesRevision(standby, etcd, switched));
  return CompareHashes(standby, etcd);
}

}  // namespace pintle::server::cli
