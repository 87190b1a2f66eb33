#include "server/storage/store/leveldb_tables.h"

#include <algorithm>
#include <utility>

namespace pintle::server::storage {

void LeveldbTables::Apply(TableChanges changes) {
  const base::MutexLock lock(mutex_);
  for (const uint64_t number : changes.removed) tables_.erase(number);
  tables_.merge(changes.added);
}

void LeveldbTables::MarkAllOld() {
  const base::MutexLock lock(mutex_);
  newest_old_ = tables_.empty() ? 0 : tables_.rbegin()->first;
}

bool LeveldbTables::marked() const {
  const base::MutexLock lock(mutex_);
  return newest_old_.has_value();
}

std::vector<std::string> LeveldbTables::KeysInOldTables(std::string_view first,
                                                        std::string_view last) const {
  const base::MutexLock lock(mutex_);
  std::vector<std::string> keys;
  for (const auto& [number, table] : tables_) {
    if (number <= newest_old_ && table.smallest <= last && table.largest >= first)
      keys.emplace_back(std::max<std::string_view>(table.smallest, first));
  }
  return keys;
}

std::optional<std::string> LeveldbTables::NextToRewrite(std::string_view bound) const {
  const base::MutexLock lock(mutex_);
  const LeveldbTable* highest = nullptr;
  for (const auto& [number, table] : tables_) {
    if (table.smallest < bound && (highest == nullptr || table.largest > highest->largest))
      highest = &table;
  }
  if (highest == nullptr) return std::nullopt;
  std::optional<std::string> next;
  for (const auto& [number, table] : tables_) {
    // Tables of level 0 may overlap each other.
    const bool clean = number > newest_old_ && table.level == highest->level && table.level != 0;
    if (!clean && table.smallest < bound && table.largest > next) next = table.largest;
  }
  return next;
}

std::optional<std::string> LeveldbTables::KeyAboveOverlaps(uint64_t level, std::string_view first,
                                                           std::string_view end) const {
  const base::MutexLock lock(mutex_);
  std::optional<std::string> key;
  for (const auto& [number, table] : tables_) {
    if (table.level > level && table.largest < end && table.largest > key) key = table.largest;
  }
  for (const auto& [number, table] : tables_) {
    if (table.level == level && table.largest >= first && table.smallest <= key) return key;
  }
  return std::nullopt;
}

}  // namespace pintle::server::storage
