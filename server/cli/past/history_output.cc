#include "server/cli/past/history_output.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/time/time.h"
#include "object/text.h"
#include "server/activity/printable.h"
#include "server/cli/core/terminal.h"

namespace pintle::server::cli {
namespace {

std::string WordForChange(undo::ChangeKind kind) {
  if (kind == undo::ChangeKind::kCreated) return "created";
  if (kind == undo::ChangeKind::kEdited) return "changed";
  return kind == undo::ChangeKind::kDeleted ? "deleted" : "removed";
}

// An object as `pintle undo` takes it, so its name is not cut.
std::string SubjectOfChange(const undo::ChangeHeader& change, const undo::ObjectKeys& keys) {
  const std::optional<undo::ObjectKey> object = keys.Parse(change.key);
  return object ? activity::PrintableWhole(StrCat(object->Type(), "/", object->name))
                : "key " + activity::Printable(change.key);
}

// Empty unless a lease has taken the key along.
std::string_view WordForLeaseEnd(const undo::ChangeAuthor& author) {
  if (author.source == undo::ChangeAuthor::Source::kLeaseExpiry) return "expired";
  return author.source == undo::ChangeAuthor::Source::kLeaseRevocation ? "revoked" : "";
}

class HistoryTable {
 public:
  HistoryTable(undo::HistoryListing::Form form, const undo::ObjectKeys& keys, bool shows_values)
      : form_(form), keys_(keys), shows_values_(shows_values) {}

  std::string Text(std::vector<const undo::HistoryRow*> rows) const {
    std::ranges::stable_sort(rows, {}, [](const undo::HistoryRow* row) {
      return row->group == nullptr ? row->change.id : row->group->first.id;
    });
    TableRows cells = {{"REVISION", "TIME", "CHANGE", "BY"}};
    if (form_ == undo::HistoryListing::Form::kLastChanges)
      cells[0] = {"REVISION", "TIME", "LAST CHANGE", "BY", "KEY"};
    if (form_ == undo::HistoryListing::Form::kChanges)
      cells[0].insert(cells[0].end(), {"NAMESPACE", "OBJECT"});
    const size_t columns = cells[0].size();
    for (const undo::HistoryRow* const row : rows) {
      cells.push_back(Cells(*row));
      if (row->change.author.session.empty()) continue;
      cells.back().push_back(CommandIdOf(row->change.author));
      cells[0].resize(columns + 1, "COMMAND");
    }
    for (auto& row : cells) row.resize(cells[0].size());
    const std::string aligned = Aligned(cells);
    const std::vector<std::string_view> lines = object::Split(aligned, '\n');
    std::string text = StrCat(lines[0], "\n");
    for (size_t i = 0; i < rows.size(); ++i) {
      StrAppend(&text, lines[i + 1], "\n");
      for (const std::string& detail : Details(*rows[i])) StrAppend(&text, "    ", detail, "\n");
      const undo::ChangeGroup* const group = rows[i]->group.get();
      if (group == nullptr || (i + 1 < rows.size() && rows[i + 1]->group.get() == group)) continue;
      const std::string name = activity::Printable(group->first.author.command);
      StrAppend(&text, "    to reverse ", name.empty() ? "that" : "this " + name, ": ",
                group->UndoCommand(), "\n");
    }
    return text;
  }

 private:
  std::string AuthorCell(const undo::HistoryRow& row) const {
    if (std::string text = row.change.author.Text(); !text.empty()) return text;
    if (row.change.author.source == undo::ChangeAuthor::Source::kLeaseExpiry) return "-";
    if (form_ == undo::HistoryListing::Form::kChanges) return "unknown";
    return row.field_manager.empty() ? "-"
                                     : "field manager " + activity::Printable(row.field_manager);
  }

  std::string ChangeCell(const undo::HistoryRow& row) const {
    if (const std::string_view end = WordForLeaseEnd(row.change.author); !end.empty())
      return StrCat("lease ", end);
    if (form_ == undo::HistoryListing::Form::kVersions && row.is_terminating) return "deleting";
    if (form_ != undo::HistoryListing::Form::kChanges &&
        row.change.kind == undo::ChangeKind::kRemoved)
      return "deleted";
    return WordForChange(row.change.kind);
  }

  std::vector<std::string> Cells(const undo::HistoryRow& row) const {
    const undo::ChangeHeader& change = row.change;
    std::vector<std::string> cells = {StrCat(change.revision), "-", ChangeCell(row),
                                      AuthorCell(row)};
    if (change.time != absl::InfiniteFuture())
      cells[1] = (change.is_time_known ? "" : "before ") + archive::TimeText(change.time);
    if (form_ == undo::HistoryListing::Form::kLastChanges)
      cells.push_back(activity::Printable(change.key));
    if (form_ != undo::HistoryListing::Form::kChanges) return cells;
    const std::string_view name_space =
        keys_.Parse(change.key).value_or(undo::ObjectKey()).name_space;
    cells.push_back(name_space.empty() ? "-" : activity::Printable(name_space));
    cells.push_back(SubjectOfChange(change, keys_));
    return cells;
  }

  std::vector<std::string> FieldLines(const undo::HistoryRow& row) const {
    constexpr size_t kMaxBriefLines = 5;
    const bool is_brief = form_ == undo::HistoryListing::Form::kChanges && !shows_values_;
    std::vector<std::string> lines;
    size_t of_status = 0;
    for (const undo::FieldDifference& field : row.differences) {
      // Controllers change the status all the time, which would bury what people did.
      if (!shows_values_ && field.path.starts_with("status.")) {
        ++of_status;
      } else if (!is_brief || !field.repeats_others()) {
        lines.push_back(field.Text());
      }
    }
    if (is_brief && lines.size() > kMaxBriefLines + 1) {
      lines[kMaxBriefLines] = StrCat("and ", lines.size() - kMaxBriefLines, " more fields");
      lines.resize(kMaxBriefLines + 1);
    }
    if (of_status > 0)
      lines.insert(lines.begin(),
                   StrCat("status: ", of_status, of_status == 1 ? " field" : " fields"));
    return lines;
  }

  std::string CompanionsText(const undo::HistoryRow& row) const {
    constexpr size_t kMaxNamed = 5;
    std::vector<std::string> parts;
    if (row.companions.size() <= kMaxNamed) {
      for (const undo::ChangeHeader& each : row.companions)
        parts.push_back(SubjectOfChange(each, keys_));
      return object::Join(parts, ", ");
    }
    for (const auto& [type, count] : row.companion_counts)
      parts.push_back(StrCat(type.empty() ? "keys" : activity::Printable(type), " (", count, ")"));
    return object::Join(parts, ", ");
  }

  std::vector<std::string> Details(const undo::HistoryRow& row) const {
    std::vector<std::string> lines = FieldLines(row);
    if (row.value)
      lines.push_back(shows_values_ ? activity::PrintableWhole(*row.value)
                                    : activity::Printable(*row.value));
    if (!row.problem.empty()) lines.push_back(activity::PrintableWhole(row.problem));
    if (form_ == undo::HistoryListing::Form::kChanges && !row.field_manager.empty() &&
        row.change.kind == undo::ChangeKind::kEdited)
      lines.push_back("field manager: " + activity::Printable(row.field_manager));
    if (const auto& cause = row.cause) {
      lines.push_back(StrCat("because ", SubjectOfChange(*cause, keys_), " was ",
                             WordForChange(cause->kind),
                             cause->author.name().empty() ? "" : " by " + cause->author.Text(),
                             " in revision ", cause->revision));
    }
    if (!row.companions.empty()) lines.push_back("also deleted: " + CompanionsText(row));
    std::map<undo::ChangeKind, std::vector<std::string>> counts;
    for (const auto& [what, count] : row.consequence_counts)
      counts[what.first].push_back(StrCat(activity::Printable(what.second), " (", count, ")"));
    for (const auto& [kind, types] : counts)
      lines.push_back(StrCat("then ", WordForChange(kind), ": ", object::Join(types, ", ")));
    return lines;
  }

  const undo::HistoryListing::Form form_;
  const undo::ObjectKeys& keys_;
  const bool shows_values_;
};

// A JSON string cannot hold arbitrary bytes.
void SetBytesField(nlohmann::json& json, const std::string& field, const std::string& bytes) {
  json[field] = bytes;
  if (!std::ranges::all_of(bytes, absl::ascii_isascii))
    json[field + "Base64"] = absl::Base64Escape(bytes);
}

nlohmann::json JsonOfChange(const undo::ChangeHeader& change, const undo::ObjectKeys& keys) {
  nlohmann::json json = {{"revision", change.revision},
                         {"change", WordForChange(change.kind)},
                         {"time", nullptr},
                         {"by", nullptr}};
  if (change.time != absl::InfiniteFuture())
    json[change.is_time_known ? "time" : "notAfter"] = archive::TimeText(change.time);
  const undo::ChangeAuthor& author = change.author;
  const std::string command = CommandIdOf(author);
  const std::map<const char*, std::string_view> texts = {
      {"by", author.name()},       {"impersonatedBy", author.impersonator},
      {"userAgent", author.agent}, {"certificate", author.certificate},
      {"session", author.session}, {"commandName", author.command},
      {"command", command},        {"lease", WordForLeaseEnd(author)}};
  for (const auto& [field, text] : texts) {
    if (!text.empty()) json[field] = text;
  }
  json.update(JsonOfKey(change.key, keys));
  return json;
}

nlohmann::json JsonOfHistoryRow(const undo::HistoryRow& row, const undo::ObjectKeys& keys) {
  nlohmann::json json = JsonOfChange(row.change, keys);
  if (row.value) SetBytesField(json, "value", *row.value);
  if (!row.field_manager.empty()) json["fieldManager"] = row.field_manager;
  if (!row.problem.empty()) json["error"] = row.problem;
  if (row.cause != nullptr) json["cause"] = JsonOfChange(*row.cause, keys);
  if (row.group != nullptr) json["undo"] = row.group->UndoCommand();
  for (const undo::FieldDifference& each : row.differences) json["fields"].push_back(each.ToJson());
  for (const auto* const folded : {&row.companions, &row.consequences}) {
    for (const undo::ChangeHeader& each : *folded) {
      if (json["consequences"].size() < undo::kMaxListedInRow)
        json["consequences"].push_back(JsonOfChange(each, keys));
    }
  }
  int64_t total = 0;
  for (const auto& [type, count] : row.companion_counts) total += count;
  for (const auto& [what, count] : row.consequence_counts) total += count;
  if (total > 0) json["consequenceCount"] = total;
  return json;
}

}  // namespace

nlohmann::json JsonOfKey(const std::string& key, const undo::ObjectKeys& keys) {
  nlohmann::json json;
  SetBytesField(json, "key", key);
  if (const std::optional<undo::ObjectKey> object = keys.Parse(key)) {
    json["kind"] = object->Type();
    json["name"] = object->name;
    if (!object->name_space.empty()) json["namespace"] = object->name_space;
  }
  return json;
}

std::string HistoryText(const undo::HistoryListing& history, const undo::ObjectKeys& keys,
                        bool shows_values) {
  // Custom resources of several groups may match one name.
  std::map<std::string, std::vector<const undo::HistoryRow*>> by_heading;
  for (const undo::HistoryRow& row : history.rows)
    by_heading[history.form == undo::HistoryListing::Form::kVersions
                   ? activity::Printable(row.change.key) + "\n"
                   : ""]
        .push_back(&row);
  std::string text = history.rows.empty() ? "No changes match.\n" : "";
  for (const auto& [heading, rows] : by_heading)
    StrAppend(&text, heading, HistoryTable(history.form, keys, shows_values).Text(rows));
  for (const std::string& note : history.notes) StrAppend(&text, note, "\n");
  return text;
}

nlohmann::json HistoryJson(const undo::HistoryListing& history, const undo::ObjectKeys& keys) {
  nlohmann::json json = {{"changes", nlohmann::json::array()},
                         {"truncated", history.is_cut},
                         {"gap", history.has_gap},
                         {"notes", history.notes}};
  for (const undo::HistoryRow& row : history.rows)
    json["changes"].push_back(JsonOfHistoryRow(row, keys));
  return json;
}

}  // namespace pintle::server::cli
