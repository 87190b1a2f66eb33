// LogEpochs: the epochs of a member's log (docs/decisions/0027-epochs.md).
//
// The store's chain is not enough to compare members: it is behind after a restart, and empty while
// the store is rebuilt. A plain value.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>

#include "raft/raw_node.h"
#include "raft/types.h"
#include "server/replica/lineage/epoch_chain.h"

namespace pintle::server::replica {

struct LogEpochs {
  static constexpr size_t kMaxUnconfirmed = 16;

  // All that is known to be committed. Revisions are lower bounds where the store is behind.
  EpochChain chain{};
  // The epoch IDs of the log's later terms. Raft would take entries of two uses of a term for
  // equal, whether they are committed or not.
  std::map<raft::Term, uint64_t> unconfirmed{};

  // Zero if the chain is empty.
  raft::EntryId last() const;
  // Adds what the store has applied, and what the log has beyond that. It is committed through
  // `committed`.
  void Update(const EpochChain& applied, const raft::RawNode& node, raft::Index committed);
};

// For one timeline. Compares the entries alone. Revisions that differ at the same entry are a sign
// of a corrupt store, which must be repaired, and not of a second history.
Relation::Kind Compare(const LogEpochs& a, const LogEpochs& b);

// The log's first entry of the same term as `last`; it may be the log's base.
raft::Index FirstOfTerm(const raft::RawNode& node, raft::EntryId last);
// 0: it has none. Entries from etcd's log have none, and their bytes may differ between members.
uint64_t RequestIdOf(const raft::Entry& entry);

}  // namespace pintle::server::replica
