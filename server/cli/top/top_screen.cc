#include "server/cli/top/top_screen.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_split.h"
#include "server/activity/slow_requests.h"
#include "server/cli/core/columns.h"
#include "server/cli/core/terminal.h"
#include "server/convert/backup/status_text.h"

namespace pintle::server::cli {
namespace {

using nlohmann::json;

std::string AsText(const json& value) { return value.get<std::string>(); }
std::string AsCount(const json& value) { return absl::StrFormat("%.0f", value.get<double>()); }
std::string AsRate(const json& value) {
  if (value > 0 && value < 0.05) return "<0.1";
  return absl::StrFormat("%.*f", value > 0 && value < 9.95 ? 1 : 0, value.get<double>());
}
std::string AsBytes(const json& value) {
  return backup::HumanBytes(static_cast<uint64_t>(std::clamp(value.get<double>(), 0.0, 1e18)));
}
std::string AsPercent(const json& value) { return AsRate(value.get<double>() * 100) + "%"; }
std::string AsTime(const json& value) {
  return activity::DurationText(absl::ToChronoNanoseconds(absl::Seconds(value.get<double>())));
}
std::string AsAge(const json& value) { return AsCount(value) + "s"; }
std::string AsName(const json& value) { return value == "" ? "(other keys)" : AsText(value); }

struct TopColumn {
  const char* title;
  const char* field;
  std::string (*format)(const json&);
};

TableRows TableOf(const json& rows, const std::vector<TopColumn>& columns) {
  TableRows table(1);
  for (const TopColumn& column : columns) table[0].emplace_back(column.title);
  for (const json& row : rows) {
    const json estimated = row.value("estimated", json::array());
    std::vector<std::string>& cells = table.emplace_back();
    for (const TopColumn& column : columns) {
      const json value = row.value(column.field, json());
      const bool is_estimate = std::ranges::count(estimated, json(column.field)) > 0;
      cells.push_back(value.is_null() ? "-" : (is_estimate ? "~" : "") + column.format(value));
    }
  }
  return table;
}

// A user of the Kubernetes API is one client wherever it connects from.
json WithClientNames(json rows) {
  for (json& row : rows) {
    const std::string user = AsText(row.at("user"));
    const std::string address = AsText(row.at("address"));
    const std::string host = row.value("host", std::string(activity::HostOfPeer(address)));
    const bool is_etcd = row.at("api") == "etcd";
    row["client"] = user.empty() ? host : is_etcd ? absl::StrCat(user, "@", host) : user;
  }
  return rows;
}

json WithRoles(json members) {
  for (json& member : members) {
    member["note"] = member.contains("error")      ? "not counted: " + AsText(member.at("error"))
                     : member.at("leader") == true ? "leader"
                                                   : "";
  }
  return members;
}

TableRows BurstsTable(const json& top) {
  return TableOf(WithClientNames(top.at("bursts")), {{"EARLIER BURSTS", "client", AsText},
                                                     {"REQUESTS", "requests", AsCount},
                                                     {"BYTES", "bytes", AsBytes},
                                                     {"ON", "member", AsText},
                                                     {"AGO", "ageSeconds", AsAge},
                                                     {"A REQUEST", "request", AsText}});
}

// The first has a row for each member, and is never shortened.
std::vector<TableRows> TablesOf(const json& top) {
  std::vector<TableRows> tables = {
      TableOf(WithRoles(top.at("members")), {{"MEMBER", "name", AsText},
                                             {"REQ/S", "requestsPerSecond", AsRate},
                                             {"P99", "p99Seconds", AsTime},
                                             {"FSYNC P50", "walSyncP50Seconds", AsTime},
                                             {"FSYNC P99", "walSyncP99Seconds", AsTime},
                                             {"", "note", AsText}}),
      TableOf(WithClientNames(top.at("clients")), {{"BUSIEST CLIENTS", "client", AsText},
                                                   {"REQ/S", "requestsPerSecond", AsRate},
                                                   {"BYTES/S", "bytesPerSecond", AsBytes},
                                                   {"CPU", "cpuCores", AsPercent},
                                                   {"WATCHES", "watches", AsCount},
                                                   {"A RECENT REQUEST", "request", AsText}}),
      TableOf(WithClientNames(top.at("slowRequests")), {{"SLOWEST", "seconds", AsTime},
                                                        {"MAIN CAUSE", "cause", AsText},
                                                        {"ON", "member", AsText},
                                                        {"N", "count", AsCount},
                                                        {"AGO", "ageSeconds", AsAge},
                                                        {"CLIENT", "client", AsText},
                                                        {"REQUEST", "request", AsText}})};
  const json& store = top.at("store");
  if (store.is_null()) return tables;
  tables.push_back(TableOf(store.at("writtenKeys"), {{"WRITES/S", "writesPerSecond", AsRate},
                                                     {"BYTES/S", "bytesPerSecond", AsBytes},
                                                     {"MOST WRITTEN KEYS", "name", AsText}}));
  for (const auto& [table, title] : {std::pair("largestKeys", "LARGEST KEYS"),
                                     {"largestPrefixes", "LARGEST PREFIXES"},
                                     {"largestNamespaces", "LARGEST NAMESPACES"}}) {
    const bool is_of_keys = std::string_view(table) == "largestKeys";
    tables.push_back(
        TableOf(store.at(table), {{"LIVE", "liveBytes", AsBytes},
                                  {"HISTORY", "historyBytes", AsBytes},
                                  is_of_keys ? TopColumn{"VERSIONS", "versions", AsCount}
                                             : TopColumn{"KEYS", "keys", AsCount},
                                  {title, "name", AsName}}));
  }
  return tables;
}

std::vector<std::string> Headlines(const json& top, size_t columns) {
  const json& store = top.at("store");
  std::vector<std::string> lines = {"Store: counting the keys"};
  if (!store.is_null()) {
    lines[0] = absl::StrCat("Store: ", AsCount(store.at("keys")), " keys, ",
                            AsBytes(store.at("liveBytes")), " live, ",
                            AsBytes(store.at("historyBytes")), " of history");
    if (store.at("ageSeconds") >= 5)
      absl::StrAppend(&lines[0], ", counted ", AsAge(store.at("ageSeconds")), " ago");
  }
  for (const json& finding : top.at("findings")) {
    std::string rest = (finding.at("severity") == "problem" ? "PROBLEM: " : "WARNING: ") +
                       AsText(finding.at("message"));
    // The cause comes last, so it must not be cut off.
    while (ColumnsOf(rest) > columns) {
      // A line must take at least one character, which may be wide.
      const size_t fits = FirstColumns(rest, std::max<size_t>(columns, 2)).size();
      const size_t space = rest.rfind(' ', fits);
      lines.push_back(rest.substr(0, std::min(space, fits)));
      rest.erase(0, space == rest.npos ? fits : space + 1);
    }
    lines.push_back(std::move(rest));
  }
  return lines;
}

// Shortens the last column first, and then the widest. Cells lose their middle, because keys and
// names differ at both ends.
std::string FitToWidth(TableRows table, size_t columns) {
  constexpr size_t kLeastWidth = 16, kWidthOfLast = 24;
  std::vector<size_t> widths(table[0].size());
  for (const auto& row : table) {
    for (size_t i = 0; i < row.size(); ++i) widths[i] = std::max(widths[i], ColumnsOf(row[i]));
  }
  size_t total = 2 * (widths.size() - 1);
  for (const size_t width : widths) total += width;
  for (; total > columns && std::ranges::max(widths) > kLeastWidth; --total) {
    const auto widest = std::ranges::max_element(widths);
    const bool is_modest = *widest <= 2 * kLeastWidth;
    --(widths.back() > (is_modest ? kLeastWidth : kWidthOfLast) ? widths.back() : *widest);
  }
  for (auto& row : table) {
    for (size_t i = 0; i < row.size(); ++i) {
      if (ColumnsOf(row[i]) <= widths[i]) continue;
      const std::string beginning = std::string(FirstColumns(row[i], widths[i] / 3)) + "..";
      row[i] = beginning + std::string(LastColumns(row[i], widths[i] - ColumnsOf(beginning)));
    }
  }
  return Aligned(table);
}

// Each table gets its first row before any gets a second. Blank lines come after the third. Returns
// whether they fit.
bool ShareLines(std::vector<TableRows>& tables, size_t used, const ScreenLimits& limits) {
  std::vector<size_t> lines(tables.size(), 2);
  lines[0] = tables[0].size();
  for (const size_t count : lines) used += count;
  bool has_gaps = false;
  for (size_t row = 2; row <= std::max<size_t>(limits.rows, 3); ++row) {
    for (size_t i = 1; i < tables.size(); ++i) {
      if (row > limits.rows || row >= tables[i].size() || used >= limits.lines) continue;
      ++lines[i];
      ++used;
    }
    if (row != 3) continue;
    has_gaps = used + tables.size() <= limits.lines;
    if (has_gaps) used += tables.size();
  }
  for (size_t i = 0; i < tables.size(); ++i) tables[i].resize(lines[i]);
  return has_gaps;
}

std::string Compose(const json& top, const ScreenLimits& limits) {
  std::string screen;
  size_t count = 0;
  const auto add = [&](const std::string& line, bool is_title) {
    const bool is_bold = is_title && limits.lines != SIZE_MAX;
    if (count++ >= limits.lines) return;
    absl::StrAppend(&screen, is_bold ? "\033[1m" : "",
                    std::string(FirstColumns(line, limits.columns)), is_bold ? "\033[m\n" : "\n");
  };
  for (const std::string& line : Headlines(top, limits.columns)) add(line, /*is_title=*/false);
  std::vector<TableRows> tables = TablesOf(top);
  tables.push_back(BurstsTable(top));
  tables.erase(std::remove_if(tables.begin() + 1, tables.end(),
                              [](const TableRows& table) { return table.size() == 1; }),
               tables.end());
  const bool has_gaps = ShareLines(tables, count, limits);
  for (TableRows& table : tables) {
    if (has_gaps) add("", /*is_title=*/false);
    const std::vector<std::string> lines =
        absl::StrSplit(FitToWidth(std::move(table), limits.columns), '\n', absl::SkipEmpty());
    for (const std::string& line : lines) add(line, &line == &lines.front());
  }
  return screen;
}

}  // namespace

absl::StatusOr<std::string> TopScreen(const json& top, const ScreenLimits& limits) {
  try {
    return Compose(top, limits);
  } catch (const json::exception&) {
    return absl::DataLossError("the member's tables are malformed");
  }
}

}  // namespace pintle::server::cli
