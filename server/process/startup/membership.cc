#include "server/process/startup/membership.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/log.h"
#include "base/status_macros.h"
#include "server/convert/takeover/layout.h"
#include "server/process/startup/listeners.h"
#include "server/replica/membership/member_ids.h"
#include "server/replica/peers/peer_greeting.h"
#include "server/replica/peers/peer_join.h"
#include "server/storage/data_dir.h"
#include "server/storage/file_system.h"

namespace pintle::server {
namespace {

constexpr absl::Duration kJoinPatience = absl::Seconds(30);

replica::Join QuestionTo(const Config& config, const std::shared_ptr<net::TlsPolicy>& tls,
                         const Wait& wait) {
  std::vector<std::vector<replica::PeerAddress>> others;
  for (const std::string& url : config.join_peer_urls)
    others.push_back(replica::PeerAddressesOf({url}));
  for (const InitialMember& member : config.initial_cluster) {
    const bool is_known = std::ranges::find_first_of(member.peer_urls, config.join_peer_urls) !=
                          member.peer_urls.end();
    if (member.name != config.name && !is_known)
      others.push_back(replica::PeerAddressesOf(member.peer_urls));
  }
  return {std::move(others), tls, wait};
}

absl::StatusOr<Membership> Join(const Config& config, const std::shared_ptr<net::TlsPolicy>& tls,
                                const Wait& wait) {
  PINTLE_ASSIGN_OR_RETURN(
      const replica::JoinFacts facts,
      QuestionTo(config, tls, wait).AskWhoWeAre(config.initial_advertise_peer_urls, kJoinPatience));
  PINTLE_ASSIGN_OR_RETURN(const uint64_t self,
                          replica::JoinAs(facts, config.initial_advertise_peer_urls));
  base::LogInfo("joining cluster {:x} as member {:x}", facts.cluster_id, self);
  return Membership{.cluster_id = facts.cluster_id, .self = self};
}

}  // namespace

Membership InitialMembership(const Config& config) {
  Membership membership;
  std::vector<uint64_t> ids;
  for (const InitialMember& member : config.initial_cluster) {
    const uint64_t id = replica::MemberIdOf(member.peer_urls, config.initial_cluster_token);
    ids.push_back(id);
    membership.members.push_back({.id = id, .peer_urls = member.peer_urls});
    if (member.name == config.name) membership.self = id;
  }
  membership.cluster_id = replica::ClusterIdOf(ids);
  return membership;
}

absl::StatusOr<Membership> MembershipOf(const Config& config,
                                        const std::shared_ptr<net::TlsPolicy>& tls,
                                        const Wait& wait) {
  const bool existing = config.initial_cluster_state == "existing";
  const auto files = storage::MakePosixFileSystem();
  PINTLE_RETURN_IF_ERROR(takeover::CheckFormat(*files, config.data_dir));
  const auto identity = storage::IdentityIn(*files, config.data_dir);
  if (!identity.ok()) {
    PINTLE_RETURN_IF_ERROR(CheckInitialCluster(config));
    PINTLE_RETURN_IF_ERROR(TryListening(config));
    return existing ? Join(config, tls, wait) : InitialMembership(config);
  }
  Membership flags = InitialMembership(config);
  const bool same = identity->cluster_id == flags.cluster_id;
  // Another initial member's data-dir is refused by DataDir::Claim. A member that has replaced
  // itself under `member run` has a new ID, but still its first settings.
  const bool is_initial =
      std::ranges::count(flags.members, identity->member_id, &replica::ClusterMember::id) > 0;
  if (same && is_initial && !existing && flags.self != 0) return flags;
  if (!same && config.initial_cluster_given && !existing && !config.force_new_cluster) {
    base::LogWarning(
        "the data directory {} belongs to member {:x} of cluster {:x}; ignoring --initial-cluster "
        "and its token, which describe a different one",
        config.data_dir, identity->member_id, identity->cluster_id);
  }
  return Membership{.cluster_id = identity->cluster_id, .self = identity->member_id};
}

absl::StatusOr<replica::MemberList> AskMembers(const Config& config,
                                               const std::shared_ptr<net::TlsPolicy>& tls,
                                               const Wait& wait) {
  return QuestionTo(config, tls, wait).AskWhoTheyAre(kJoinPatience);
}

}  // namespace pintle::server
