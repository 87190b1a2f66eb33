// Keeps a keyring's member list in step with the cluster's. Pure.
#pragma once

#include <cstdint>

#include "server/keyring/keyring.h"
#include "server/replica/membership/member_list.h"

namespace pintle::server::cli {

// The members of `list` but `without`, with the addresses that `known` has for them. Members that
// are new to `known` get their peer address and the addresses that all others share.
keyring::Members MembersFor(const keyring::Keyring& known, const replica::MemberList& list,
                            uint64_t without = 0);

}  // namespace pintle::server::cli
