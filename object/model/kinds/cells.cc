#include "object/model/kinds/cells.h"

#include <cstdint>
#include <cstring>
#include <utility>

#include "object/durations.h"
#include "object/model/document/json_write.h"

namespace pintle::model {
namespace {

// It precedes the bytes of a time. JSON text has this character only in escaped form.
constexpr char kAgeMark = '\0';

bool IsAgeCell(const Json& cell) {
  return cell.is_array() && cell.size() == 3 && cell[0].is_string() &&
         cell[1].is_number_integer() && cell[2].is_string();
}

void PackAgeCell(const Json& cell, std::string& out) {
  AppendJson(cell[0], out);
  out.back() = kAgeMark;  // in place of the closing quotation mark
  const auto microseconds = cell[1].get<int64_t>();
  out.append(reinterpret_cast<const char*>(&microseconds), sizeof microseconds);
  out.append(Dump(cell[2]), 1);
}

}  // namespace

Json AgeCell(absl::Time since, std::string before, std::string after) {
  return Json::array({std::move(before), absl::ToUnixMicros(since), std::move(after)});
}

std::string PackCells(const std::vector<Json>& cells) {
  std::string packed = "[";
  for (const Json& cell : cells) {
    if (packed.size() > 1) packed += ',';
    IsAgeCell(cell) ? PackAgeCell(cell, packed) : AppendJson(cell, packed);
  }
  return packed + ']';
}

void AppendCellsAt(std::string_view packed, absl::Time now, std::string& out) {
  for (size_t mark = 0; (mark = packed.find(kAgeMark)) != std::string_view::npos;) {
    int64_t microseconds = 0;
    std::memcpy(&microseconds, packed.data() + mark + 1, sizeof microseconds);
    out.append(packed.substr(0, mark));
    out.append(HumanDuration(now - absl::FromUnixMicros(microseconds)));
    packed.remove_prefix(mark + 1 + sizeof microseconds);
  }
  out += packed;
}

Json CellsAt(const std::vector<Json>& cells, absl::Time now) {
  Json shown = Json::array();
  for (const Json& cell : cells) {
    if (!IsAgeCell(cell)) {
      shown.push_back(cell);
      continue;
    }
    const absl::Duration age = now - absl::FromUnixMicros(cell[1].get<int64_t>());
    shown.push_back(cell[0].get<std::string>() + HumanDuration(age) + cell[2].get<std::string>());
  }
  return shown;
}

}  // namespace pintle::model
