#include "server/replica/member_state.h"

#include "server/replica/errors.h"

namespace pintle::server::replica {

std::string_view NameOf(MemberState state) {
  switch (state) {
    case MemberState::kOpening:
      return "opening";
    case MemberState::kCatchingUp:
      return "catching up";
    case MemberState::kServing:
      return "serving";
    case MemberState::kWithoutLeader:
      return "without leader";
    case MemberState::kRepairing:
      return "repairing";
    case MemberState::kStopping:
      return "stopping";
  }
  return "unknown";
}

absl::Status ErrNotServed(MemberState state, Access access) {
  if (state == MemberState::kStopping) return ErrStopped();
  if (state == MemberState::kRepairing) return ErrStoreUnderRepair();
  if (access == Access::kKeys) return ErrRetryElsewhere();
  return state == MemberState::kCatchingUp ? ErrCatchingUp() : ErrNoLeader();
}

}  // namespace pintle::server::replica
