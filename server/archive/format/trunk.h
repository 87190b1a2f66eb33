// Which history a series means (docs/decisions/0028-archive.md). Pure.
//
// A clone cannot tell that it is one, so it may append to the original's series until it sees the
// original's next file. The series' epochs then form a tree, and its name means one leaf: the
// trunk.
//
//   original:  1f ── 7c ─────────── e2     It came further in 7c, so it is the trunk.
//   clone:     1f ── 7c ── 90
#pragma once

#include "server/replica/lineage/epoch_chain.h"

namespace pintle::server::archive {

// Whether `a` has the better claim to a series that holds both. It has if it continues `b`. At a
// fork, the side wins that came further in the last common epoch; then the one whose next epoch
// began first; then the lower ID. The trunk is the leaf that outranks all others.
bool Outranks(const replica::EpochChain& a, const replica::EpochChain& b);

}  // namespace pintle::server::archive
