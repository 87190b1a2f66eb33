#include "server/replica/lineage/log_epochs.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/byte_codec.h"
#include "base/check.h"
#include "server/replica/lineage/stamp.h"

namespace pintle::server::replica {
namespace {

Relation::Kind CompareEntries(EpochChain a, EpochChain b) {
  for (EpochChain* chain : {&a, &b}) {
    chain->end.revision = 0;
    for (Epoch& epoch : chain->epochs) epoch.parent_end.revision = 0;
  }
  return Compare(a, b).kind;
}

// Each later term of the log begins an epoch with its first entry. That does not hold around a
// recovery or a restore, whose epochs are left to the store.
void ExtendByLog(LogEpochs& own, const raft::RawNode& node, raft::Index committed) {
  own.unconfirmed.clear();
  EpochChain& chain = own.chain;
  const raft::EntryId known = own.last();
  if (chain.empty() || chain.epochs.back().reason != Epoch::Reason::kElection ||
      node.TermAt(known.index) != known.term)
    return;
  std::vector<raft::Entry> firsts;  // newest first
  for (raft::EntryId end = node.last_entry(); end.term > known.term;) {
    const raft::Index first = FirstOfTerm(node, end);
    PINTLE_CHECK(first > known.index, "terms never fall along a log");
    node.ReadLog({first, first}, firsts);
    end = {node.TermAt(first - 1).value_or(raft::Term{}), first - 1};
  }
  for (; !firsts.empty(); firsts.pop_back()) {
    const raft::EntryId first = firsts.back().id;
    Stamp stamp;
    if (firsts.back().kind != raft::EntryKind::kNoOp ||
        !DecodeStamp(firsts.back().bytes(), stamp)) {
      committed = std::min(committed, first.index - 1);
      break;
    }
    if (first.index <= committed) {
      chain.end.index = first.index.value() - 1;
      chain.Begin({.id = stamp.epoch,
                   .term = first.term.value(),
                   .start = {first.index.value(), chain.end.revision},
                   .began = stamp.time});
    } else if (own.unconfirmed.size() < LogEpochs::kMaxUnconfirmed) {
      own.unconfirmed[first.term] = stamp.epoch;
    }
  }
  chain.end.index = std::max(chain.end.index, committed.value());
}

// One that is too far behind has still forked if it has reached the other's first term or index.
bool OverlapsWithoutItsEpochs(const LogEpochs& behind, const EpochChain& ahead) {
  const Epoch& first = ahead.epochs.front();
  return behind.chain.epochs.back().number < first.number &&
         (behind.last().index.value() >= first.start.index ||
          behind.last().term.value() > first.term);
}

// A restore begins a new log, so the terms before it mean nothing.
bool UsesTermAgain(const LogEpochs& a, const LogEpochs& b) {
  std::map<raft::Term, uint64_t> ids;
  for (const Epoch& epoch : b.chain.epochs) {
    if (epoch.reason == Epoch::Reason::kRestore) ids.clear();
    if (epoch.reason == Epoch::Reason::kElection) ids[raft::Term(epoch.term)] = epoch.id;
  }
  ids.insert(b.unconfirmed.begin(), b.unconfirmed.end());
  return std::ranges::any_of(a.unconfirmed, [&ids](const auto& each) {
    const auto other = ids.find(each.first);
    return other != ids.end() && other->second != each.second;
  });
}

}  // namespace

raft::EntryId LogEpochs::last() const {
  if (chain.empty()) return {};
  return {raft::Term(chain.epochs.back().term), raft::Index(chain.end.index)};
}

void LogEpochs::Update(const EpochChain& applied, const raft::RawNode& node,
                       raft::Index committed) {
  ExtendByLog(*this, node, committed);
  LogEpochs stored{applied};
  const raft::EntryId end = stored.last();
  // Between a recovery's first two entries, the store's chain claims one that is of no epoch.
  if (applied.empty() || node.TermAt(end.index).value_or(end.term) != end.term) return;
  ExtendByLog(stored, node, committed);
  // The store's chain has the newer revisions, so it counts unless it is behind.
  if (stored.last() >= last() || CompareEntries(stored.chain, chain) == Relation::Kind::kFork)
    *this = std::move(stored);
}

Relation::Kind Compare(const LogEpochs& a, const LogEpochs& b) {
  PINTLE_CHECK(!a.chain.empty() && !b.chain.empty(), "both have epochs");
  const Relation::Kind kind = CompareEntries(a.chain, b.chain);
  const bool has_forked =
      kind == Relation::Kind::kUnknown
          ? OverlapsWithoutItsEpochs(a, b.chain) || OverlapsWithoutItsEpochs(b, a.chain)
          : UsesTermAgain(a, b) || UsesTermAgain(b, a);
  return has_forked ? Relation::Kind::kFork : kind;
}

raft::Index FirstOfTerm(const raft::RawNode& node, raft::EntryId last) {
  raft::Index low = node.first_index() - 1;
  raft::Index high = last.index;
  while (low < high) {
    const raft::Index middle = low + (high - low) / 2;
    if (node.TermAt(middle) == last.term) {
      high = middle;
    } else {
      low = middle + 1;
    }
  }
  return low;
}

uint64_t RequestIdOf(const raft::Entry& entry) {
  uint64_t id = 0;
  base::ByteReader reader(entry.bytes());
  return entry.kind == raft::EntryKind::kNormal && reader.TakeFixed64(id) ? id : 0;
}

}  // namespace pintle::server::replica
