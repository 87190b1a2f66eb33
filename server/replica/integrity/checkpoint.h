// Checkpoint: what a store looks like at one position of the log, as one number. Members that
// applied the same entries have the same one. A plain value.
#pragma once

#include <compare>
#include <cstdint>

#include "raft/types.h"

namespace pintle::server::replica {

struct Checkpoint {
  enum class Kind : uint8_t {
    kChain,    // kv/hash/hash_chain.h
    kContent,  // kv/hash/content_hash.h
  };
  Kind kind = Kind::kChain;
  raft::Index index;
  uint64_t hash = 0;
  // Has got there, but with what another member has: says nothing about who is right.
  static constexpr uint64_t kNoWitness = 0;
  friend auto operator<=>(const Checkpoint&, const Checkpoint&) = default;
};

// Every so many entries the chains are compared.
inline constexpr uint64_t kCheckpointEvery = 1024;

}  // namespace pintle::server::replica
