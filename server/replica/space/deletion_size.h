// A deletion writes a tombstone with every key, in one atomic batch, before anything can be freed.
// On a full disk a batch that does not fit would block the store until the disk grows.
// Pure; any thread.
#pragma once

#include <cstdint>
#include <string_view>

#include "absl/status/status.h"
#include "kv/store.h"
#include "server/replica/codec/command_codec.h"

namespace pintle::server::replica {

// Of a DeleteRange or a Txn. RESOURCE_EXHAUSTED, with the number of keys that would fit, by an
// estimate from the first keys of the largest range.
absl::Status CheckDeletionFits(const kv::ReadView& view, RequestKind kind, std::string_view body,
                               uint64_t available_bytes);

}  // namespace pintle::server::replica
