#include "server/archive/format/trunk.h"

#include <algorithm>
#include <cstdint>
#include <tuple>

namespace pintle::server::archive {

bool Outranks(const replica::EpochChain& a, const replica::EpochChain& b) {
  if (a.empty() || b.empty()) return !a.empty();
  const replica::Relation relation = Compare(a, b);
  if (relation.is_one_history()) return !relation.is_within();
  // The first epoch in which they are known to differ.
  const uint64_t number =
      std::max({relation.common_epoch + 1, a.epochs.front().number, b.epochs.front().number});
  const replica::Epoch* const next_a = a.Find(number);
  const replica::Epoch* const next_b = b.Find(number);
  // A side that is still in the common epoch has come further there. Without a common epoch, one
  // side has gone on for a whole chain's length after the other has ended.
  if (next_a == nullptr || next_b == nullptr)
    return relation.common_epoch == 0 ? next_a != nullptr : next_a == nullptr && next_b != nullptr;
  return std::tie(next_b->parent_end.index, next_a->began, next_a->id) <
         std::tie(next_a->parent_end.index, next_b->began, next_b->id);
}

}  // namespace pintle::server::archive
