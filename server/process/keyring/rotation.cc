#include "server/process/keyring/rotation.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "base/crypto/digest.h"
#include "base/status_macros.h"

namespace pintle::server::keyring {

absl::StatusOr<std::vector<Keyring>> Rotate(Keyring keyring, RotationStep step,
                                            const Members& members, absl::Time now) {
  // All members can read with a new archive key before any writes with it. The old keys stay, since
  // the archive and the backups still have files that need them.
  std::vector<std::string>& archive_keys = keyring.archive_keys;
  if (keyring.next) {
    if (step != RotationStep::kSwitch) {
      return absl::FailedPreconditionError("the next step for this keyring is --rotate=switch");
    }
    keyring.previous = std::exchange(keyring.current, *keyring.next);
    keyring.next.reset();
    if (!archive_keys.empty())
      std::rotate(archive_keys.begin(), archive_keys.end() - 1, archive_keys.end());
  } else if (keyring.previous) {
    if (step != RotationStep::kFinish) {
      return absl::FailedPreconditionError("the next step for this keyring is --rotate=finish");
    }
    keyring.previous.reset();
  } else {
    if (step != RotationStep::kStart) {
      return absl::FailedPreconditionError(
          "this keyring is not being rotated: the first step is --rotate=start");
    }
    // Distinct names tell the two CAs of a bundle apart, in error messages too.
    PINTLE_ASSIGN_OR_RETURN(keyring.next,
                            MakeSecrets(absl::StrCat("@", absl::ToUnixSeconds(now)), now));
    if (!archive_keys.empty()) archive_keys.push_back(MakeArchiveKey());
  }
  if (!members.empty()) keyring.members = members;
  if (keyring.is_shared()) return std::vector{keyring};
  return MoreKeyrings(keyring, keyring.members);
}

std::string RotationStepOf(const Keyring& keyring) {
  if (keyring.next) return "start";
  return keyring.previous ? "switch" : "";
}

std::string RotationId(const Keyring& keyring) {
  const std::string digest = crypto::Sha256(keyring.newest().etcd_authority.certificate);
  return absl::BytesToHexString(digest.substr(0, 8));
}

}  // namespace pintle::server::keyring
