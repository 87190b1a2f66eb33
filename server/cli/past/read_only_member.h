// ReadOnlyMember: a store that never changes, for both APIs to serve. It has no Raft, so no lease
// expires and nothing is compacted. Threads: as LocalMember.
#pragma once

#include <cstdint>
#include <memory>

#include "kv/store.h"
#include "net/io/executor.h"
#include "server/replica/local_member.h"

namespace pintle::server::cli {

// `store` and `background` outlive it. The store has authentication switched off.
std::unique_ptr<replica::LocalMember> MakeReadOnlyMember(const kv::Store& store,
                                                         uint64_t cluster_id,
                                                         net::Executor& background);

}  // namespace pintle::server::cli
