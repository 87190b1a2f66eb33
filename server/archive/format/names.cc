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

std::string HourOf(absl::Time time) {
  return absl::FormatTime("%Y%m%dT%H", time, absl::UTCTimeZone());
}

std::string NameOf(const FileName& file) {
  std::string name =
      absl::StrFormat("%014d-%014d-%s-%x", file.first, file.last,
                      absl::FormatTime(kTimeInNames, file.time, absl::UTCTimeZone()), file.writer);
  if (!file.has_epoch()) return name;
  absl::StrAppendFormat(&name, "-%d.%x-%d-", file.epoch_number, file.epoch_id, file.index);
  if (file.is_late) return name.append(kLate);
  absl::StrAppend(&name, absl::ToInt64Milliseconds(file.elapsed));
  if (file.error > absl::ZeroDuration())
    absl::StrAppend(&name, "-", absl::ToInt64Milliseconds(file.error));
  return name;
}

// These give 0 for any other text. Their callers compare the name of the result with their input.
template <typename Number>
Number DecimalInName(const std::string& text) {
  Number number = 0;
  return absl::SimpleAtoi(text, &number) ? number : 0;
}
uint64_t HexInName(const std::string& text) {
  uint64_t number = 0;
  return absl::SimpleHexAtoi(text, &number) ? number : 0;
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
  return Compare(file.epoch_number, file.epoch_id, file.end(), chain).is_within();
}

std::string SeriesName(uint64_t timeline, uint32_t suffix) {
  return absl::StrFormat("%x-%08x", timeline, suffix);
}

std::optional<uint64_t> TimelineOfSeries(const std::string& name) {
  const std::pair<std::string, std::string> parts = absl::StrSplit(name, '-');
  const uint64_t timeline = HexInName(parts.first);
  if (SeriesName(timeline, HexInName(parts.second)) != name) return std::nullopt;
  return timeline;
}

std::string DirectoryOf(const FileName& segment) {
  return segment.has_epoch() ? absl::StrFormat("%08d", segment.directory) : HourOf(segment.time);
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
  const auto counter = DecimalInName<uint32_t>(directory);
  if (directory.size() != 8 || absl::StrFormat("%08d", counter) != directory) return std::nullopt;
  return counter;
}

bool IsHour(const std::string& name) {
  absl::Time time;
  return ParseTimeInName(name + "0000.000Z", time) && HourOf(time) == name;
}

std::optional<FileName> ParseFileName(const std::string& name) {
  std::vector<std::string> parts = absl::StrSplit(name, '-');
  parts.resize(8);  // format 1 has four
  const std::pair<std::string, std::string> epoch = absl::StrSplit(parts[4], '.');
  FileName file{.first = DecimalInName<int64_t>(parts[0]),
                .last = DecimalInName<int64_t>(parts[1]),
                .time = absl::UnixEpoch(),
                .writer = HexInName(parts[3]),
                .epoch_number = DecimalInName<uint64_t>(epoch.first),
                .epoch_id = HexInName(epoch.second),
                .index = DecimalInName<uint64_t>(parts[5]),
                .elapsed = absl::Milliseconds(DecimalInName<int64_t>(parts[6])),
                .error = absl::Milliseconds(DecimalInName<int64_t>(parts[7])),
                .is_late = parts[6] == kLate};
  if (!ParseTimeInName(parts[2], file.time) || file.last > kMaxNamedRevision ||
      file.first > file.last + 1 || file.has_epoch() != (file.epoch_id != 0) ||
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
