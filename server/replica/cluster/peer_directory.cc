#include "server/replica/cluster/peer_directory.h"

#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/fault_point.h"
#include "base/status_macros.h"
#include "server/storage/fatal.h"

namespace pintle::server::replica {
namespace {

constexpr char kRemovedMessage[] = "the member has been permanently removed from the cluster";

std::string TooOldMessage(uint32_t cluster_level, uint32_t own_level) {
  return absl::StrCat("the cluster uses feature level ", cluster_level,
                      ", but this version supports only up to ", own_level,
                      ": start a newer version");
}

}  // namespace

PeerDirectory::PeerDirectory(const Dependencies& dependencies, bool founds_cluster)
    : deps_(dependencies), founds_cluster_(founds_cluster) {
  deps_.cluster.SetObserver(*this);
}

absl::Status PeerDirectory::Start(bool knows_voters) {
  kApplyThread.Check();
  const MemberOptions& options = deps_.options;
  restored_from_backup_ = Origin().is_file();
  // No leader has reached this member yet, and it no longer has the flags of its first start.
  if (options.members.empty() && !deps_.cluster.recorded() && !knows_voters) {
    PINTLE_ASSIGN_OR_RETURN(std::optional<MemberList> asked, deps_.host.AskMembers());
    if (asked) fallback_ = std::make_shared<const MemberList>(*std::move(asked));
  }
  const std::shared_ptr<const MemberList> list = fallback_ ? fallback_ : deps_.cluster.list();
  NoteOwnRole(*list);
  if (list->WasRemoved(options.member_id)) {
    return absl::FailedPreconditionError(
        absl::StrCat(kRemovedMessage, ": the data directory ", options.data_dir,
                     " can no longer be used. To rejoin, run `pintle member add`"));
  }
  if (list->feature_level > options.feature_level)
    return absl::FailedPreconditionError(TooOldMessage(list->feature_level, options.feature_level));
  if (options.note_members) options.note_members(list->members);
  deps_.transport.SetPeers(Peers());
  return absl::OkStatus();
}

void PeerDirectory::MembersChanged() {
  Save();
  deps_.transport.SetPeers(Peers());
  const std::shared_ptr<const MemberList> list = deps_.cluster.list();
  if (deps_.options.note_members) deps_.options.note_members(list->members);
  NoteOwnRole(*list);
  if (list->WasRemoved(deps_.options.member_id)) {
    base::FaultPoint("member.was_removed");
    deps_.host.MustStop(Refusal::kRemoved, kRemovedMessage);
  }
  if (list->feature_level > deps_.options.feature_level)
    storage::Fatal(TooOldMessage(list->feature_level, deps_.options.feature_level));
}

void PeerDirectory::NoteOwnRole(const MemberList& list) {
  const ClusterMember* self = list.Find(deps_.options.member_id);
  is_learner_ = self != nullptr && self->is_learner;
}

void PeerDirectory::KeepListWithoutStore() {
  kApplyThread.Check();
  if (deps_.cluster.recorded()) fallback_ = deps_.cluster.list();
}

bool PeerDirectory::HasJoined() const {
  kApplyThread.Check();
  const std::shared_ptr<const MemberList> list = deps_.cluster.list();
  const ClusterMember* self = list->Find(deps_.options.member_id);
  return restored_from_backup_ || (deps_.cluster.recorded() && self && !self->name.empty());
}

RestoreOrigin PeerDirectory::Origin() const {
  kApplyThread.Check();
  RestoreOrigin origin;
  if (const auto bytes = deps_.store.GetMeta(kRestoredMeta)) {
    DecodeRestoreOrigin(*bytes, origin);
  } else if (founds_cluster_ || deps_.cluster.recorded()) {
    origin = kNotRestored;
  }
  return origin;
}

// A store that is empty or behind has outdated addresses, and the file has the current ones.
PeerSet PeerDirectory::Peers() const {
  kApplyThread.Check();
  const std::shared_ptr<const MemberList> list =
      deps_.cluster.recorded() || fallback_ == nullptr ? deps_.cluster.list() : fallback_;
  PeerSet set{.feature_level = list->feature_level, .restored = Origin()};
  storage::PeerNotes::Notes saved = deps_.notes.notes();
  const bool file_is_newer = deps_.notes.as_of() >= deps_.store.sequence();
  for (const ClusterMember& member : list->members) {
    const raft::MemberId id(member.id);
    const bool published = member.data_dir != storage::DataDirId{};
    Peer peer{id, member.peer_urls, published ? member.data_dir : deps_.notes.DataDirOf(id)};
    const auto note = saved.extract(id);
    if (file_is_newer && note && !note.mapped().urls.empty()) peer.urls = note.mapped().urls;
    set.peers.push_back(std::move(peer));
  }
  for (auto& [id, note] : saved) {
    if (file_is_newer) set.peers.push_back({id, std::move(note.urls), note.data_dir});
  }
  for (const uint64_t id : list->removed) set.removed.emplace_back(id);
  if (list->Find(deps_.options.member_id) == nullptr) return set;
  const std::shared_ptr<const Timeline> timeline = deps_.cluster.timeline();
  for (const ClusterMember& member : timeline->dropped) {
    if (FindByPeerUrls(*list, member.peer_urls) == nullptr)
      set.dropped.push_back({raft::MemberId(member.id), member.peer_urls});
  }
  return set;
}

void PeerDirectory::ScheduleSave() {
  if (unsaved_.exchange(false)) deps_.apply_mailbox.Post([this] { Save(); });
}

void PeerDirectory::Save() {
  kApplyThread.Check();
  const std::shared_ptr<const MemberList> list = deps_.cluster.list();
  storage::PeerNotes::Notes members;
  for (const ClusterMember& member : list->members)
    members[raft::MemberId(member.id)] = {member.data_dir, member.peer_urls};
  const std::vector<raft::MemberId> removed(list->removed.begin(), list->removed.end());
  const absl::Status saved = deps_.notes.Note(deps_.store.sequence(), members, removed);
  if (!saved.ok()) unsaved_ = true;
  if (!absl::IsResourceExhausted(saved)) storage::DieUnlessOk(saved, "saving the member list");
}

}  // namespace pintle::server::replica
