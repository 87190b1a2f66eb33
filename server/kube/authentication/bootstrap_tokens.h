// Bootstrap tokens, "abcdef.0123456789abcdef": what a machine presents to join the cluster. Each is
// the Secret kube-system/bootstrap-token-<id>. Pure; any thread.
#pragma once

#include <cstdint>
#include <string_view>

#include "absl/time/time.h"
#include "object/model/kinds/status_error.h"
#include "server/kube/meta/model.h"
#include "server/kube/meta/user.h"
#include "server/kube/storage/store_view.h"

namespace pintle::server::kube {

bool LooksLikeBootstrapToken(std::string_view token);

// Null: the token is not valid. No key protects these tokens, so a rotation of the keyring ends
// those whose Secret was created before `rotation_revision`.
Result<UserPtr> BootstrapUser(std::string_view token, const StoreView& view, absl::Time now,
                              int64_t rotation_revision);

}  // namespace pintle::server::kube
