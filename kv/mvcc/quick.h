// IsQuick: whether a command can be applied at once, by who has other things to do as well: it
// touches few keys, and every value that it reads is in memory. Never wrong about what there is to
// do, only now and then about the values: one may leave the cache in between.
#pragma once

#include "kv/command.h"
#include "kv/mvcc/working_state.h"

namespace pintle::kv {

bool IsQuick(const WorkingState& state, const Command& command);

}  // namespace pintle::kv
