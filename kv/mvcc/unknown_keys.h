// UnknownKeys: what a key index can still answer if it was loaded around a gap of unknown keys.
//
// The gap may have created, changed or deleted any key. Only a key's versions after the gap are
// certain, and no range of keys is. Pure. Errors: kv::UnreadableError.
#pragma once

#include <cstdint>

#include "absl/status/status.h"
#include "kv/command.h"
#include "kv/index/key_index.h"

namespace pintle::kv {

struct UnknownKeys {
  KeyTree::Root keys;
  int64_t through = 0;  // the gap's last revision; above 0
  bool auth_enabled = false;

  absl::Status Check(const RangeRequest& request) const;
  absl::Status Check(const TxnRequest& request) const;
  absl::Status Check(const Command& command) const;
};

}  // namespace pintle::kv
