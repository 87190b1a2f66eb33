// Whether an unattended restore (`snapshot restore --if-new`) applies to this machine's member.
#pragma once

#include <memory>

#include "absl/status/statusor.h"
#include "server/cli/host/installation.h"
#include "server/replica/peers/founder_port.h"

namespace pintle::server::cli {

struct NewMemberCheck {
  bool is_new = false;
  // While it exists, it tells the other initial members that they may restore too. May be null.
  std::unique_ptr<replica::FounderPort> port{};
};

// A member is new if it has no data, and no cluster that responds has seen it run. With
// `waits_for_members`, this blocks until every other initial member has responded.
absl::StatusOr<NewMemberCheck> CheckIsNewMember(const Installation& installation,
                                                bool waits_for_members);

}  // namespace pintle::server::cli
