// The names of an archive's files (docs/formats/archive.md). Pure.
#pragma once
#include <cstdint>
#include <optional>
#include <string>

#include "absl/time/time.h"

namespace pintle::server::archive {

// Of a segment, or of a base.
struct FileName {
  int64_t first = 0;  // last + 1 in a segment without records; 0 in a base
  int64_t last = 0;   // the store had this revision at `time`
  absl::Time time;    // whole milliseconds
  uint64_t writer = 0;
  uint64_t bytes = 0;  // from a listing; no part of the name

  bool is_base() const { return first == 0; }
  bool has_records() const { return !is_base() && first <= last; }
};

// By last revision, then by time.
bool EndsBefore(const FileName& a, const FileName& b);

// A series holds the files of one timeline of one cluster.
std::string SeriesName(uint64_t timeline, uint32_t suffix);
std::optional<uint64_t> TimelineOfSeries(const std::string& name);

std::string HourOf(absl::Time time);
std::string LogDirectory(const std::string& series);
std::string BaseDirectory(const std::string& series);
std::string PathOf(const std::string& series, const FileName& file);
std::string PiecesDirectory(const std::string& series, const FileName& base);
std::string PiecePath(const std::string& series, const FileName& base, uint64_t number);

// These accept only what the functions above make.
bool IsHour(const std::string& name);
std::optional<FileName> ParseFileName(const std::string& name);
std::optional<FileName> ParsePiecesDirectory(const std::string& name);

// RFC 3339 in UTC, with milliseconds.
std::string TimeText(absl::Time time);

}  // namespace pintle::server::archive
