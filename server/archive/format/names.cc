#include "server/archive/format/names.h"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_split.h"
#include "absl/time/time.h"

namespace pintle::server::archive {
namespace {

constexpr char kTimeInNames[] = "%Y%m%dT%H%M%E3SZ";
constexpr std::string_view kPiecesSuffix = ".pieces";
constexpr std::string_view kLate = "late";
constexpr int64_t kMaxNamedRevision = INT64_MAX - 1;

std::string NameOf(const FileName& file) {
  std::string name =
      absl::StrFormat("%014d-%014d-%s-%x", file.first, file.last,
                      absl::FormatTime(kTimeInNames, file.time, absl::UTCTimeZone()), file.writer);
  if (file.is_format1()) return name;
  absl::StrAppendFormat(&name, "-%d.%x-%d-", file.epoch_number, file.epoch_id, file.index);
  if (file.is_late) return name.append(kLate);
  absl::StrAppend(&name, absl::ToInt64Milliseconds(file.elapsed));
  if (file.error > absl::ZeroDuration())
    absl::StrAppend(&name, "-", absl::ToInt64Milliseconds(file.error));
  return name;
}

bool ParseMilliseconds(const std::string& text, absl::Duration& duration) {
  int64_t milliseconds = 0;
  if (!absl::SimpleAtoi(text, &milliseconds)) return false;
  duration = absl::Milliseconds(milliseconds);
  return true;
}

// The parts that format 2 adds to a name.
bool ParseEpochParts(const std::vector<std::string>& parts, FileName& file) {
  if (parts.size() < 7) return false;
  const std::pair<std::string, std::string> epoch = absl::StrSplit(parts[4], '.');
  file.is_late = parts[6] == kLate;
  return absl::SimpleAtoi(epoch.first, &file.epoch_number) &&
         absl::SimpleHexAtoi(epoch.second, &file.epoch_id) && file.epoch_id != 0 &&
         absl::SimpleAtoi(parts[5], &file.index) &&
         (file.is_late || ParseMilliseconds(parts[6], file.elapsed)) &&
         (parts.size() == 7 || ParseMilliseconds(parts[7], file.error));
}

// absl::ParseTime's %Y would take the digits of the month and day too.
bool ParseTimeInName(const std::string& text, absl::Time& time) {
  return text.size() > 4 &&
         absl::ParseTime("%Y-%m%dT%H%M%E3SZ", absl::StrCat(text.substr(0, 4), "-", text.substr(4)),
                         &time, nullptr);
}

}  // namespace

bool EndsBefore(const FileName& a, const FileName& b) {
  const auto order = [](const FileName& file) {
    return std::tie(file.last, file.epoch_number, file.index, file.elapsed, file.time, file.writer,
                    file.first, file.epoch_id);
  };
  return order(a) < order(b);
}

bool IsWithin(const FileName& file, const replica::EpochChain& chain) {
  return !file.is_format1() &&
         Compare(file.epoch_number, file.epoch_id, file.end(), chain).is_within();
}

std::string SeriesName(uint64_t timeline, uint32_t suffix) {
  return absl::StrFormat("%x-%08x", timeline, suffix);
}

std::optional<uint64_t> TimelineOfSeries(const std::string& name) {
  const std::pair<std::string, std::string> parts = absl::StrSplit(name, '-');
  uint64_t timeline = 0;
  uint32_t suffix = 0;
  if (!absl::SimpleHexAtoi(parts.first, &timeline) || !absl::SimpleHexAtoi(parts.second, &suffix) ||
      SeriesName(timeline, suffix) != name)
    return std::nullopt;
  return timeline;
}

std::string HourOf(absl::Time time) {
  return absl::FormatTime("%Y%m%dT%H", time, absl::UTCTimeZone());
}

std::string DirectoryOf(const FileName& segment) {
  return segment.is_format1() ? HourOf(segment.time) : absl::StrFormat("%08d", segment.directory);
}

std::string LogDirectory(const std::string& series) { return series + "/log"; }
std::string BaseDirectory(const std::string& series) { return series + "/base"; }

std::string PathOf(const std::string& series, const FileName& file) {
  if (file.is_base()) return absl::StrCat(BaseDirectory(series), "/", NameOf(file));
  return absl::StrCat(LogDirectory(series), "/", DirectoryOf(file), "/", NameOf(file));
}

std::string PiecesDirectory(const std::string& series, const FileName& base) {
  return PathOf(series, base).append(kPiecesSuffix);
}

std::string PiecePath(const std::string& series, const FileName& base, uint64_t number) {
  return absl::StrFormat("%s/%06d", PiecesDirectory(series, base), number);
}

std::string GuardPath(const std::string& series) {
  return BaseDirectory(series) + "/00000000000000-99999999999999-99991231T235959.999Z-0";
}

std::optional<uint32_t> ParseCounter(const std::string& directory) {
  uint32_t counter = 0;
  if (directory.size() != 8 || !absl::SimpleAtoi(directory, &counter) ||
      absl::StrFormat("%08d", counter) != directory)
    return std::nullopt;
  return counter;
}

bool IsHour(const std::string& name) {
  absl::Time time;
  return ParseTimeInName(name + "0000.000Z", time) && HourOf(time) == name;
}

std::optional<FileName> ParseFileName(const std::string& name) {
  const std::vector<std::string> parts = absl::StrSplit(name, '-');
  FileName file;
  if (parts.size() < 4 || !absl::SimpleAtoi(parts[0], &file.first) ||
      !absl::SimpleAtoi(parts[1], &file.last) || !ParseTimeInName(parts[2], file.time) ||
      !absl::SimpleHexAtoi(parts[3], &file.writer) || file.last > kMaxNamedRevision ||
      file.first > file.last + 1 || (parts.size() > 4 && !ParseEpochParts(parts, file)) ||
      NameOf(file) != name)
    return std::nullopt;
  return file;
}

std::optional<FileName> ParsePiecesDirectory(const std::string& name) {
  if (!name.ends_with(kPiecesSuffix)) return std::nullopt;
  return ParseFileName(name.substr(0, name.size() - kPiecesSuffix.size()));
}

std::string TimeText(absl::Time time) {
  return absl::FormatTime("%Y-%m-%dT%H:%M:%E3SZ", time, absl::UTCTimeZone());
}

}  // namespace pintle::server::archive
