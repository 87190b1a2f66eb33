// What the tests of this folder share: an identity, and short ways to write down entries and paths.
#pragma once

#include <memory>
#include <string>
#include <utility>

#include "server/storage/data_dir.h"
#include "server/storage/log/wal.h"

namespace pintle::server::storage {

inline constexpr WalIdentity kIdentity{.cluster_id = 0xc1, .member_id = 0xa1, .data_dir = 0xd1};
// Who claims a data-dir that has no id yet, and the id that it gets.
inline constexpr WalIdentity kClaimant{.cluster_id = 0xc1, .member_id = 0xa1};
inline constexpr DataDirId kFresh{.high = 0x1111222233334444, .low = 0x5555666677778888};

inline const std::string kFolder = "/data/log";

inline std::string SegmentPath(uint64_t number) {
  const std::string digits = std::to_string(number);  // tests stay below ten where it matters
  return kFolder + "/" + std::string(16 - digits.size(), '0') + digits + ".wal";
}

inline raft::EntryId Id(uint64_t term, uint64_t index) {
  return {raft::Term(term), raft::Index(index)};
}

inline raft::Entry MakeEntry(uint64_t term, uint64_t index, std::string bytes,
                             raft::EntryKind kind = raft::EntryKind::kNormal) {
  return {Id(term, index), kind, base::SharedBytes(bytes)};
}

inline raft::HardState MakeState(uint64_t term, uint64_t vote, uint64_t commit) {
  return {raft::Term(term), raft::MemberId(vote), raft::Index(commit)};
}

}  // namespace pintle::server::storage
