// Three functions of LevelDB that it has no option for, replaced at link time
// (cmake/Dependencies.cmake, docs/decisions/0004-leveldb-without-its-log.md). If a later LevelDB
// renames one, it keeps its own, and LeveldbBackendTest.ReadsRewriteNoTables fails.
#pragma once

namespace pintle::server::storage {

// Does nothing. Calling it makes the linker take the replacements from their library.
void LinkLeveldbOverrides();

}  // namespace pintle::server::storage
