#include "server/replica/peers/peer_greeting.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"

namespace pintle::server::replica {
namespace {

// The member is known, with another data-dir than this.
bool IsOtherDataDir(raft::MemberId member, storage::DataDirId data_dir, const PeerSet& set) {
  const auto known = std::ranges::find(set.peers, member, &Peer::id);
  return known != set.peers.end() && known->data_dir != storage::DataDirId{} &&
         known->data_dir != data_dir;
}

std::string BeginningText(raft::MemberId member, const RestoreOrigin& restored) {
  if (!restored.is_file())
    return absl::StrFormat("member %x was not restored from a snapshot", member.value());
  return absl::StrFormat("member %x was restored from a snapshot of revision %d (hash %08x)",
                         member.value(), restored.revision, restored.hash >> 32);
}

// Both read it.
std::string OtherBeginningText(const Hello& hello, const RestoreOrigin& ours) {
  return absl::StrCat(
      BeginningText(hello.from, hello.self.restored), ", ", BeginningText(hello.to, ours),
      ": all members of a new cluster must be restored from the same snapshot. Stop the member "
      "that differs, delete its data directory, and restore it from the same file as the others "
      "(pintle snapshot restore <file> --data-dir=<data-dir>, with the same flags). From an "
      "archive, give every member the same revision as --at");
}

// Who knows nothing of its beginning yet is told by the leader.
bool BeganOtherwise(const RestoreOrigin& theirs, const RestoreOrigin& ours) {
  return theirs != RestoreOrigin{} && ours != RestoreOrigin{} && theirs != ours;
}

}  // namespace

std::string OtherDataDirText(raft::MemberId member) {
  return absl::StrFormat(
      "member %x rejoined with a different data directory and has lost its data; remove it and add "
      "it again, or replace it (pintle member replace). If the other members were started on empty "
      "disks instead, keep this directory, and start them with their previous disks",
      member.value());
}

std::string TooOldText(raft::MemberId member) {
  return absl::StrFormat(
      "member %x runs a release before 1.3.0, which cannot be in one cluster with this one: "
      "upgrade it to 1.3.0, or stop all members and upgrade them together",
      member.value());
}

std::optional<HelloRefused> ObjectionTo(const Hello& hello, const PeerSet& known) {
  if (std::ranges::count(known.removed, hello.from) > 0) {
    return HelloRefused{
        Refusal::kRemoved,
        absl::StrFormat(
            "member %x has been permanently removed from the cluster: "
            "its data directory can no longer be used. To rejoin, run `pintle member add`",
            hello.from.value())};
  }
  if (hello.self.feature_level < known.feature_level) {
    return HelloRefused{
        .text = absl::StrFormat("the cluster uses feature level %d, but member %x supports only up "
                                "to %d: start it with a newer version",
                                known.feature_level, hello.from.value(), hello.self.feature_level)};
  }
  const RestoreOrigin& theirs = hello.self.restored;
  const bool both_files = theirs.is_file() && known.restored.is_file();
  const bool lost_its_data = IsOtherDataDir(hello.from, hello.self.data_dir, known);
  // Who has lost its data begins without a file, too, and is told what matters to it.
  if (BeganOtherwise(theirs, known.restored) && (both_files || !lost_its_data))
    return HelloRefused{.text = OtherBeginningText(hello, known.restored)};
  if (!lost_its_data) return std::nullopt;
  return HelloRefused{Refusal::kOtherDataDir, OtherDataDirText(hello.from)};
}

std::string ObjectionTo(const HelloOk& hello, const PeerSet& known) {
  return IsOtherDataDir(hello.member, hello.data_dir, known) ? OtherDataDirText(hello.member) : "";
}

absl::StatusOr<uint64_t> JoinAs(const JoinFacts& facts,
                                const std::vector<std::string>& own_peer_urls) {
  const ClusterMember* self = FindByPeerUrls(facts.list, own_peer_urls);
  if (self == nullptr) {
    return absl::NotFoundError(absl::StrCat("the cluster has no member with the peer URLs ",
                                            absl::StrJoin(own_peer_urls, ","),
                                            ": add it first (etcdctl member add)"));
  }
  if (self->data_dir != storage::DataDirId{}) {
    return absl::FailedPreconditionError(absl::StrFormat(
        "member %x has already been started, but its data directory is missing: if "
        "it lost its data, remove it and add it again, or replace it (pintle member replace)",
        self->id));
  }
  return self->id;
}

void JoinAnswers::Add(JoinFacts facts) {
  ++count_;
  if (!newest_ || facts.applied > newest_->applied) newest_ = std::move(facts);
}

absl::StatusOr<uint64_t> JoinAnswers::JoinAs(const std::vector<std::string>& own_peer_urls) const {
  if (!newest_) return absl::UnavailableError("no member has responded");
  const absl::StatusOr<uint64_t> self = replica::JoinAs(*newest_, own_peer_urls);
  const bool believed = 2 * count_ > newest_->list.members.size();
  if (!absl::IsFailedPrecondition(self.status()) || believed) return self;
  return absl::UnavailableError(self.status().message());
}

}  // namespace pintle::server::replica
