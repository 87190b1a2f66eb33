#include "server/replica/membership/member_list.h"

#include <algorithm>
#include <utility>

#include "raft/membership.h"

namespace pintle::server::replica {
namespace {

void Remove(MemberList& list, uint64_t id) {
  if (std::erase_if(list.members, [&](const ClusterMember& m) { return m.id == id; }) == 0) return;
  if (list.removed.size() == MemberList::kMaxRemoved) list.removed.erase(list.removed.begin());
  list.removed.push_back(id);
}

}  // namespace

const ClusterMember* MemberList::Find(uint64_t id) const {
  const auto found = std::ranges::find(members, id, &ClusterMember::id);
  return found == members.end() ? nullptr : &*found;
}

bool MemberList::WasRemoved(uint64_t id) const { return std::ranges::count(removed, id) > 0; }

const ClusterMember* FindByPeerUrls(const MemberList& list,
                                    const std::vector<std::string>& peer_urls) {
  const ClusterMember* found = nullptr;
  for (const ClusterMember& member : list.members) {
    const bool is_better = found == nullptr || member.replaces == found->id;
    if (is_better && std::ranges::is_permutation(member.peer_urls, peer_urls)) found = &member;
  }
  return found;
}

void Apply(const MemberChange& change, MemberList& list) {
  const auto found = std::ranges::find(list.members, change.id, &ClusterMember::id);
  if (change.kind == MemberChange::Kind::kAdd) {
    if (found != list.members.end()) return;
    ClusterMember added{.id = change.id, .peer_urls = change.peer_urls};
    added.is_learner = change.learner;
    added.promotes_itself = !change.learner;
    added.replaces = change.replaces;
    const auto place = std::ranges::upper_bound(list.members, change.id, {}, &ClusterMember::id);
    list.members.insert(place, std::move(added));
    return;
  }
  if (found == list.members.end()) return;
  switch (change.kind) {
    case MemberChange::Kind::kAdd:
      return;
    case MemberChange::Kind::kRemove:
      return Remove(list, change.id);
    case MemberChange::Kind::kUpdate:
      found->peer_urls = change.peer_urls;
      return;
    case MemberChange::Kind::kPromote:
      found->is_learner = found->promotes_itself = false;
      if (const uint64_t replaced = std::exchange(found->replaces, 0)) Remove(list, replaced);
      return;
  }
}

raft::ConfState TargetOf(const MemberChange& change, const ClusterMember* member,
                         raft::ConfState conf_state) {
  const raft::MemberId id(change.id);
  switch (change.kind) {
    case MemberChange::Kind::kAdd:
      return raft::WithLearner(std::move(conf_state), id);
    case MemberChange::Kind::kRemove:
      return raft::Without(std::move(conf_state), id);
    case MemberChange::Kind::kUpdate:
      return conf_state;
    case MemberChange::Kind::kPromote:
      if (member != nullptr && member->replaces != 0) {
        conf_state =
            raft::WithReplacement(std::move(conf_state), raft::MemberId(member->replaces), id);
      }
      return raft::WithVoter(std::move(conf_state), id);
  }
  return conf_state;
}

}  // namespace pintle::server::replica
