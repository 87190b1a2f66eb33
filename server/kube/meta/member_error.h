// The member's errors (server/replica/local_member.h) as Kubernetes reports them. Any thread.
#pragma once

#include <string_view>

#include "absl/status/status.h"
#include "object/model/kinds/status_error.h"
#include "server/kube/meta/model.h"

namespace pintle::server::kube {

// Only a request that certainly had no effect gets Retry-After, because clients repeat such
// requests by themselves, writes included.
StatusError FromMember(const absl::Status& status, bool was_write);

// The status of a read whose value cannot be decrypted. FromMember gives it lacks_key.
absl::Status MissingKeyStatus(std::string_view store_key, std::string_view why, bool is_pending);

}  // namespace pintle::server::kube
