// LeveldbTables: LevelDB's live tables and their key ranges, kept up to date from the MANIFEST
// edits as they are written. Opening a database writes one edit that lists all of its tables.
//
// Defragmentation uses it to rewrite each table once (docs/decisions/0025). A table is *old* if it
// was live at the last MarkAllOld. Keys are user keys, and ranges include both ends.
//
// Threads: any. Owner: LeveldbEnv.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "base/mutex.h"
#include "server/storage/store/leveldb_manifest.h"

namespace pintle::server::storage {

class LeveldbTables {
 public:
  void Apply(TableChanges changes);

  void MarkAllOld();
  bool marked() const;

  // For each old table that overlaps the range, a key that lies within both.
  std::vector<std::string> KeysInOldTables(std::string_view first, std::string_view last) const;

  // Looks down from `bound` for the first table that may hold a value deleted before MarkAllOld,
  // or its deletion, and returns its largest key; nullopt: there is none. Only new tables of a
  // single level are passed: in different levels, a value and its deletion have not met yet.
  std::optional<std::string> NextToRewrite(std::string_view bound) const;

  // The largest key below `end` in the levels deeper than `level`, if a table of `level` lies
  // between `first` and that key. Merging such a table rewrites the ones that it overlaps.
  std::optional<std::string> KeyAboveOverlaps(uint64_t level, std::string_view first,
                                              std::string_view end) const;

 private:
  mutable base::Mutex mutex_;
  std::map<uint64_t, LeveldbTable> tables_ ABSL_GUARDED_BY(mutex_);  // by number
  // LevelDB numbers its files in ascending order, and keeps the number when it moves a table.
  std::optional<uint64_t> newest_old_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace pintle::server::storage
