// The names of an archive's files (docs/formats/archive.md). Pure.
#pragma once
#include <cstdint>
#include <optional>
#include <string>

#include "absl/time/time.h"
#include "server/replica/lineage/epoch_chain.h"

namespace pintle::server::archive {

// Of a segment, or of a base.
struct FileName {
  int64_t first = 0;  // last + 1 in a segment without records; 0 in a base
  int64_t last = 0;   // the store had this revision at `time`
  absl::Time time;    // whole milliseconds
  uint64_t writer = 0;
  uint64_t bytes = 0;  // from a listing; no part of the name

  // The rest is zero in format 1. The file ends at `index` of this epoch. In a part of a backlog,
  // that index is a lower bound.
  uint64_t epoch_number = 0;
  uint64_t epoch_id = 0;
  uint64_t index = 0;
  // As in the Stamp of `time`.
  absl::Duration elapsed{};
  absl::Duration error{};
  bool is_late = false;    // `time` is only an upper bound, and `elapsed` is zero
  uint32_t directory = 0;  // of a segment, from a listing; no part of the name

  // False in format 1, whose names say neither whose history a file has nor how old it is.
  bool has_epoch() const { return epoch_number != 0; }
  replica::Position end() const { return {index, last}; }
  bool is_base() const { return first == 0; }
  bool has_records() const { return !is_base() && first <= last; }
};

// The order of one history: by last revision, epoch, index and elapsed time. Only files of format 1
// are ordered by their wall clock time.
bool EndsBefore(const FileName& a, const FileName& b);
// Whether the file ends in the history of `chain`. Never true in format 1, which does not say.
bool IsWithin(const FileName& file, const replica::EpochChain& chain);

// A series holds the files of one timeline of one cluster.
std::string SeriesName(uint64_t timeline, uint32_t suffix);
std::optional<uint64_t> TimelineOfSeries(const std::string& name);

// The segment's directory below LogDirectory: its hour in format 1, and its counter in format 2.
std::string DirectoryOf(const FileName& segment);
std::string LogDirectory(const std::string& series);
std::string BaseDirectory(const std::string& series);
std::string PathOf(const std::string& series, const FileName& file);
std::string PiecesDirectory(const std::string& series, const FileName& base);
std::string PiecePath(const std::string& series, const FileName& base, uint64_t number);
// Release 1.3.0 wrote this file to make release 1.2.0 fail on a series of format 2. It has the name
// of a base but holds no state, so listings leave it out. Retention removes it with its series.
std::string GuardPath(const std::string& series);

// These accept only what the functions above make.
bool IsHour(const std::string& name);
std::optional<uint32_t> ParseCounter(const std::string& directory);
std::optional<FileName> ParseFileName(const std::string& name);
std::optional<FileName> ParsePiecesDirectory(const std::string& name);

// RFC 3339 in UTC, with milliseconds.
std::string TimeText(absl::Time time);

}  // namespace pintle::server::archive
