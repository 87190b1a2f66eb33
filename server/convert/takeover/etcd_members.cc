#include "server/convert/takeover/etcd_members.h"

#include <algorithm>
#include <charconv>
#include <nlohmann/json.hpp>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/bounded_json.h"
#include "proto/etcd/files.pb.h"
#include "proto/parse.h"
#include "server/convert/takeover/etcd_snap.h"

namespace pintle::server::takeover {
namespace {

using Json = nlohmann::json;

// raftpb.ConfChangeType.
enum Change : uint64_t { kAddNode = 0, kRemoveNode = 1, kUpdateNode = 2, kAddLearnerNode = 3 };

absl::Status Unreadable(std::string_view what) {
  return absl::DataLossError(absl::StrCat("etcd's ", std::string(what), " cannot be read"));
}

// Null where there is none.
const Json& Child(const Json& node, const std::string& name) {
  static const Json kNone;
  const auto found = node.is_object() ? node.find(name) : node.end();
  return node.is_object() && found != node.end() ? *found : kNone;
}

std::vector<std::string> Texts(const Json& list) {
  std::vector<std::string> texts;
  if (!list.is_array()) return texts;
  for (const Json& text : list) {
    if (text.is_string()) texts.push_back(text.get<std::string>());
  }
  return texts;
}

bool IsTrue(const Json& value) { return value.is_boolean() && value.get<bool>(); }

std::optional<uint64_t> MemberIdIn(const std::string& text) {
  uint64_t id = 0;
  const char* end = text.data() + text.size();
  const auto [parsed, error] = std::from_chars(text.data(), end, id, 16);
  if (error != std::errc() || parsed != end || id == 0) return std::nullopt;
  return id;
}

}  // namespace

absl::StatusOr<EtcdMembers> EtcdMembers::Load(storage::FileSystem& files, const std::string& folder,
                                              const std::vector<raft::EntryId>& noted) {
  // A file that was written and never noted is of no consequence, nor is one that is damaged while
  // there is an older one.
  for (auto id = noted.rbegin(); id != noted.rend(); ++id) {
    const std::optional<EtcdSnap> snap = ReadEtcdSnap(files, folder, *id);
    if (!snap) continue;
    EtcdMembers members;
    members.as_of_ = *id;
    for (const raft::MemberId voter : snap->conf_state.voters) members.members_[voter.value()] = {};
    for (const raft::MemberId learner : snap->conf_state.learners)
      members.members_[learner.value()].is_learner = true;
    if (members.ParseStore(snap->v2_store).ok()) return members;
  }
  return EtcdMembers();
}

EtcdMembers EtcdMembers::OfDatabase(raft::EntryId as_of) {
  EtcdMembers members;
  members.as_of_ = as_of;
  members.is_of_database_ = true;
  return members;
}

// Where the members are: /0/members/<id>/raftAttributes.
absl::Status EtcdMembers::ParseStore(std::string_view json) {
  const Json store = base::ParseJson(json);
  const Json& cluster = Child(Child(Child(store, "Root"), "Children"), "0");
  const Json& known = Child(Child(Child(cluster, "Children"), "members"), "Children");
  const Json& gone = Child(Child(Child(cluster, "Children"), "removed_members"), "Children");
  for (const auto& [name, node] : known.items()) {
    const std::optional<uint64_t> id = MemberIdIn(name);
    const Json& text = Child(Child(Child(node, "Children"), "raftAttributes"), "Value");
    if (!id || !text.is_string()) continue;
    const auto member = members_.find(*id);
    if (member == members_.end()) continue;
    member->second.peer_urls = Texts(Child(base::ParseJson(text.get<std::string>()), "peerURLs"));
  }
  for (const auto& [name, node] : gone.items()) {
    if (const std::optional<uint64_t> id = MemberIdIn(name)) removed_.insert(*id);
  }
  const bool complete = std::ranges::none_of(
      members_, [](const auto& member) { return member.second.peer_urls.empty(); });
  return complete ? absl::OkStatus() : Unreadable("member list");
}

bool EtcdMembers::Uses(const std::vector<std::string>& peer_urls, uint64_t but_for) const {
  return std::ranges::any_of(members_, [&](const auto& member) {
    const std::vector<std::string>& urls = member.second.peer_urls;
    return member.first != but_for && std::ranges::any_of(peer_urls, [&](const std::string& url) {
             return std::ranges::count(urls, url) > 0;
           });
  });
}

void EtcdMembers::NoteStored(std::string_view id, std::string_view json) {
  const std::optional<uint64_t> number = MemberIdIn(std::string(id));
  if (!number) return;
  const Json member = base::ParseJson(json);
  const Json& name = Child(member, "name");
  stored_[*number] = {.name = name.is_string() ? name.get<std::string>() : "",
                      .client_urls = Texts(Child(member, "clientURLs"))};
  if (is_of_database_)
    members_[*number] = {Texts(Child(member, "peerURLs")), IsTrue(Child(member, "isLearner"))};
}

void EtcdMembers::NoteRemoved(std::string_view id) {
  const std::optional<uint64_t> number = MemberIdIn(std::string(id));
  if (!number) return;
  stored_.try_emplace(*number);
  if (!is_of_database_) return;
  members_.erase(*number);
  removed_.insert(*number);
}

void EtcdMembers::Add(uint64_t id, const Member& member, int64_t max_learners) {
  if (members_.contains(id) || Uses(member.peer_urls, id)) return;
  const auto learners =
      std::ranges::count_if(members_, [](const auto& other) { return other.second.is_learner; });
  const bool accepted = !member.is_learner || learners < max_learners || stored_.contains(id);
  (accepted ? members_ : over_limit_).emplace(id, member);
}

// etcd proposes a promotion only for a learner that it has accepted.
void EtcdMembers::Promote(uint64_t id) {
  members_.insert(over_limit_.extract(id));
  if (const auto found = members_.find(id); found != members_.end())
    found->second.is_learner = false;
}

absl::Status EtcdMembers::Apply(std::string_view conf_change, int64_t max_learners) {
  etcdfilepb::ConfChange change;
  if (!proto::Parse(conf_change, change) || change.type() > kAddLearnerNode)
    return Unreadable("membership change");
  const uint64_t type = change.type();
  const uint64_t id = change.member_id();
  if (id == 0 || removed_.contains(id)) return absl::OkStatus();
  if (type == kRemoveNode) {
    over_limit_.erase(id);
    if (members_.erase(id) > 0) removed_.insert(id);
    return absl::OkStatus();
  }
  const Json json = base::ParseJson(change.context());
  if (!json.is_object()) return Unreadable("membership change");
  const Member member{.peer_urls = Texts(Child(json, "peerURLs")),
                      .is_learner = type == kAddLearnerNode};
  if (type != kUpdateNode && IsTrue(Child(json, "isPromote"))) {
    Promote(id);
  } else if (type != kUpdateNode) {
    Add(id, member, max_learners);
  } else if (const auto found = members_.find(id);
             found != members_.end() && !Uses(member.peer_urls, id)) {
    found->second.peer_urls = member.peer_urls;
  }
  return absl::OkStatus();
}

raft::ConfState EtcdMembers::conf_state() const {
  raft::ConfState conf;
  for (const auto& [id, member] : members_) {
    (member.is_learner ? conf.learners : conf.voters).emplace_back(id);
  }
  return conf;
}

std::vector<replica::ClusterMember> EtcdMembers::list() const {
  std::vector<replica::ClusterMember> list;
  for (const auto& [id, member] : members_) {
    const auto stored = stored_.find(id);
    replica::ClusterMember& added =
        list.emplace_back(stored == stored_.end() ? replica::ClusterMember() : stored->second);
    added.id = id;
    added.peer_urls = member.peer_urls;
    added.is_learner = member.is_learner;
  }
  return list;
}

}  // namespace pintle::server::takeover
