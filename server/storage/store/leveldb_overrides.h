// LevelDB's CRC-32C, replaced at link time (cmake/Dependencies.cmake): Debian builds it without the
// processor's instruction. If a later LevelDB renames the function, it keeps its own.
#pragma once

namespace pintle::server::storage {

// Does nothing. Calling it makes the linker take the replacement from its library.
void LinkLeveldbOverrides();

}  // namespace pintle::server::storage
