#include "server/cli/member/keyring_update.h"

#include <algorithm>
#include <string>
#include <vector>

#include "server/keyring/member_addresses.h"
#include "server/replica/peers/peer_address.h"

namespace pintle::server::cli {

keyring::Members MembersFor(const keyring::Keyring& known, const replica::MemberList& list,
                            uint64_t without) {
  keyring::Members members;
  for (const replica::ClusterMember& member : list.members) {
    const std::vector<replica::PeerAddress> addresses = replica::PeerAddressesOf(member.peer_urls);
    if (member.id == without || addresses.empty()) continue;
    const std::string host = addresses.front().tls_name();
    // A member has no name until its first start.
    const auto listed = std::ranges::find_if(known.members, [&](const auto& each) {
      const bool same_name = each.first == member.name;
      const bool same_host = std::ranges::count(each.second, host) > 0;
      return member.name.empty() ? each.second.front() == host
                                 : same_name && (same_host || each.first == known.member);
    });
    if (listed != known.members.end()) {
      members.insert(*listed);
    } else if (!member.name.empty()) {
      members[member.name] = keyring::WithSharedHosts({host}, known.members);
    }
  }
  return members;
}

}  // namespace pintle::server::cli
