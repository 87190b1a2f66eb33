// RestoreOrigin: the snapshot file that a member's data-dir was made of (pintle snapshot restore).
//
// Members of one new cluster must begin with the same content, or they differ for ever. The store
// keeps this, and members tell it when they greet (peer_greeting.h). docs/formats/members.md.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace pintle::server::replica {

// All zero: nothing is known yet, of who joins or makes its store anew.
struct RestoreOrigin {
  int64_t revision = 0;
  uint64_t hash = 0;  // of all that was restored
  bool is_file() const { return revision > 0; }
  friend bool operator==(const RestoreOrigin&, const RestoreOrigin&) = default;
};

// Of a member that has begun, or begins now, without any file.
inline constexpr RestoreOrigin kNotRestored{.revision = 0, .hash = 1};

std::string EncodeRestoreOrigin(const RestoreOrigin& restored);
bool DecodeRestoreOrigin(std::string_view bytes, RestoreOrigin& restored);

}  // namespace pintle::server::replica
