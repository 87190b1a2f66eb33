// What LevelDB's MANIFEST is believed to say. LevelDB itself passes over
// zeros, and its checksums do not know where a record belongs: an edit that was lost, or written to
// the wrong place, would silently leave out tables, which it then removes.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace pintle::server::storage {

// Of a record in LevelDB's logs and MANIFESTs (its doc/log_format.md): checksum 4, length 2, type
// 1, and the bytes. What goes over the end of a block has a first, middle and last record.
struct LeveldbRecord {
  static constexpr size_t kHeadBytes = 7;
  static constexpr size_t kTypeAt = 6;
  static constexpr char kFull = 1;
  static constexpr char kFirst = 2;
  static constexpr char kMiddle = 3;
  static constexpr char kLast = 4;

  static bool IsFront(char type) { return type == kFull || type == kFirst; }
  static bool IsEnd(char type) { return type == kFull || type == kLast; }
};

// How many of a MANIFEST's bytes are to be believed; nullopt: it is damaged. Every edit is synced
// before the next is written, so that a crash can tear only the last one: an edit that cannot be
// read with none that begins behind it is left out. A last edit that is lost whole looks like one
// that never was; the store is an older one then, and misses tables or is behind the log.
std::optional<size_t> IntactManifestBytes(std::string_view bytes);

// The log that belongs to what the tables hold, as of the last edit of those that says so; 0: there
// is none yet.
uint64_t LogOfManifest(std::string_view intact_bytes);
// The same of one edit.
uint64_t LogOfEdit(std::string_view edit);

struct LeveldbTable {
  uint64_t level = 0;
  std::string smallest;  // user keys
  std::string largest;
};
// By table number. A table that moves to another level is both removed and added.
struct TableChanges {
  std::vector<uint64_t> removed;
  std::map<uint64_t, LeveldbTable> added;
};
// nullopt: the edit cannot be parsed.
std::optional<TableChanges> TablesOfEdit(std::string_view edit);

// The numbers of all tables that an edit has added; nullopt: an edit cannot be parsed.
std::optional<std::set<uint64_t>> TablesOfManifest(std::string_view intact_bytes);

// One record as LevelDB's logs and MANIFESTs have them, at the front of a file.
std::string LeveldbLog(std::string_view record);

}  // namespace pintle::server::storage
