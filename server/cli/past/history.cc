#include "server/cli/past/history.h"

#include <algorithm>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/time/time.h"
#include "base/advice.h"
#include "base/status_macros.h"
#include "object/dotted_path.h"
#include "server/cli/core/terminal.h"
#include "server/cli/inspect/printable.h"
#include "server/cli/past/differences.h"

namespace pintle::server::cli {
namespace {

struct PastVersion {
  explicit PastVersion(const archive::Change& change)
      : revision(change.id.revision.main),
        number(change.id.tombstone ? 0 : change.pair.version),
        time(change.time),
        is_time_known(change.is_time_known),
        author(change.author) {}

  std::string TimeCell() const {
    if (time == absl::InfiniteFuture()) return "-";
    return (is_time_known ? "" : "before ") + archive::TimeText(time);
  }
  std::string ChangeCell() const {
    return number == 0 ? "deleted" : number == 1 ? "created" : "changed";
  }
  std::string AuthorCell() const { return author.empty() ? "-" : inspect::Printable(author); }

  int64_t revision;
  int64_t number;  // 0: a deletion
  absl::Time time;
  bool is_time_known;
  std::string author;
  std::string value;
};

struct KeyHistory {
  std::deque<PastVersion> versions;
  int64_t dropped = 0;  // the first of `versions` is then kept only for the differences
};

struct Histories {
  std::map<std::string, KeyHistory> keys;
  std::vector<std::string> notes;
};

void AddVersion(const archive::Change& change, size_t limit, bool keeps_value,
                KeyHistory& history) {
  history.versions.emplace_back(change);
  if (keeps_value) history.versions.back().value = change.pair.value;
  if (history.versions.size() <= limit + 1) return;
  history.versions.pop_front();
  ++history.dropped;
}

// Its base no longer has the keys that were deleted during a gap.
void AddDeletionsInGap(const std::set<std::string>& in_base, const archive::FileName& base,
                       size_t limit, Histories& found) {
  for (auto& [key, history] : found.keys) {
    if (history.versions.back().number > 0 && !in_base.contains(key))
      AddVersion({.id = {{base.last, 0}, /*tombstone=*/true}, .time = base.time}, limit, false,
                 history);
  }
}

absl::StatusOr<Histories> ReadHistories(const Past& past, const Target& target,
                                        const HistoryOptions& options) {
  std::vector<archive::Moment> generations = past.Generations();
  while (generations.size() > 1 && generations[1].base.time <= options.since)
    generations.erase(generations.begin());
  Histories found;
  const archive::Moment* previous = nullptr;
  for (const archive::Moment& generation : generations) {
    const int64_t known = previous == nullptr ? 0 : previous->revision;
    const bool is_same_series = previous != nullptr && previous->series == generation.series;
    const bool continues = is_same_series && known == generation.base.last;
    if (is_same_series && !continues) {
      found.notes.push_back(absl::StrCat("The archive has a gap: changes between revisions ", known,
                                         " and ", generation.base.last, " may be missing."));
    }
    const size_t limit = target.is_single() ? options.limit : 0;
    std::optional<std::set<std::string>> in_base;
    if (is_same_series && !continues) in_base.emplace();
    const auto end_base = [&] {
      if (in_base)
        AddDeletionsInGap(*std::exchange(in_base, std::nullopt), generation.base, limit, found);
    };
    const auto visit = [&](const archive::Change& change) {
      if (change.id.revision.main > generation.base.last) end_base();
      if (!target.Matches(change.pair.key)) return absl::OkStatus();
      const std::string key(change.pair.key);
      if (in_base) in_base->insert(key);
      if (change.id.revision.main > known)
        AddVersion(change, limit, target.is_single(), found.keys[key]);
      return absl::OkStatus();
    };
    PINTLE_ASSIGN_OR_RETURN(const archive::Replayed state,
                            past.Replay(generation, continues, visit));
    end_base();
    if (&generation == &generations.back()) {
      // A note, not an error: the versions before a missing file are still of use.
      if (const absl::Status rest = past.CheckNothingFollows(generation); !rest.ok())
        found.notes.push_back(absl::StrCat("Later changes are not shown: ", rest.message(), "."));
      found.notes.push_back(absl::StrCat("The ", past.is_backup() ? "backup" : "archive",
                                         " ends with ",
                                         DescribeState(generation.revision, state.time), "."));
    }
    previous = &generation;
  }
  return found;
}

// The row of one version, and the lines below it.
struct ShownVersion {
  std::vector<std::string> row;
  std::vector<std::string> details{};
};

ShownVersion ShowKeyVersion(const std::string& key, const PastVersion& version, bool shows_all) {
  ShownVersion shown{{absl::StrCat(version.revision), version.TimeCell(), version.ChangeCell(),
                      version.AuthorCell()}};
  if (version.number > 0 && (shows_all || !key.starts_with("/registry/secrets/")))
    shown.details = {shows_all ? absl::CHexEscape(version.value)
                               : inspect::Printable(version.value)};
  return shown;
}

// `previous` is null if it is unknown, and becomes this version's object.
ShownVersion ShowObjectVersion(const std::string& key, const PastVersion& version,
                               const ObjectDecoder& decoder, bool shows_all,
                               nlohmann::json& previous) {
  ShownVersion shown{ShowKeyVersion(key, version, false).row};
  const nlohmann::json before = std::exchange(previous, nullptr);
  if (version.number == 0) return shown;
  absl::StatusOr<ObjectDecoder::Decoded> decoded = decoder.Decode(key, version.value);
  if (!decoded.ok()) {
    shown.details = {std::string(decoded.status().message())};
    return shown;
  }
  previous = std::move(decoded->object);
  const bool has_before = version.number > 1 && !before.is_null();
  if (has_before || shows_all)
    shown.details = ObjectDifferences(has_before ? before : nlohmann::json(), previous, shows_all);
  if (!At(previous, "metadata.deletionTimestamp").is_null()) shown.row[2] = "deleting";
  if (version.author.empty() && (has_before || version.number == 1)) {
    const std::string manager = ManagerOfChange(has_before ? before : nlohmann::json(), previous);
    if (!manager.empty()) shown.row[3] = "field manager " + inspect::Printable(manager);
  }
  return shown;
}

std::string VersionsText(const std::string& key, const KeyHistory& history, bool is_object,
                         const ObjectDecoder& decoder, const HistoryOptions& options) {
  std::vector<ShownVersion> shown = {{{"REVISION", "TIME", "CHANGE", "BY"}}};
  const size_t hidden = history.versions.size() > options.limit ? 1 : 0;
  nlohmann::json previous;
  for (size_t i = 0; i < history.versions.size(); ++i) {
    const PastVersion& version = history.versions[i];
    ShownVersion each = is_object
                            ? ShowObjectVersion(key, version, decoder, options.shows_all, previous)
                            : ShowKeyVersion(key, version, options.shows_all);
    const bool is_last = i + 1 == history.versions.size();
    if (i >= hidden && (version.time >= options.since || is_last)) shown.push_back(std::move(each));
  }
  TableRows rows;
  for (const ShownVersion& each : shown) rows.push_back(each.row);
  const std::vector<std::string> lines = absl::StrSplit(Aligned(rows), '\n');
  std::string text = inspect::Printable(key) + "\n";
  for (size_t i = 0; i < shown.size(); ++i) {
    absl::StrAppend(&text, lines[i], "\n");
    for (const std::string& detail : shown[i].details) absl::StrAppend(&text, "    ", detail, "\n");
  }
  if (hidden > 0)
    absl::StrAppend(&text, history.dropped + 1, " earlier versions need a higher --limit.\n");
  return text;
}

std::string LastChangesText(const Histories& found, const HistoryOptions& options) {
  std::multimap<int64_t, std::vector<std::string>> by_revision;
  for (const auto& [key, history] : found.keys) {
    const PastVersion& last = history.versions.back();
    if (last.time < options.since) continue;
    by_revision.emplace(last.revision,
                        std::vector{absl::StrCat(last.revision), last.TimeCell(), last.ChangeCell(),
                                    last.AuthorCell(), inspect::Printable(key)});
  }
  const size_t hidden = by_revision.size() - std::min(by_revision.size(), options.limit);
  by_revision.erase(by_revision.begin(),
                    std::next(by_revision.begin(), static_cast<int64_t>(hidden)));
  TableRows rows = {{"REVISION", "TIME", "LAST CHANGE", "BY", "KEY"}};
  for (const auto& [revision, row] : by_revision) rows.push_back(row);
  return Aligned(rows) +
         (hidden == 0 ? "" : absl::StrCat(hidden, " earlier rows need a higher --limit.\n"));
}

}  // namespace

absl::StatusOr<std::string> HistoryText(const Past& past, const Target& target,
                                        const ObjectDecoder& decoder,
                                        const HistoryOptions& options) {
  PINTLE_ASSIGN_OR_RETURN(const Histories found, ReadHistories(past, target, options));
  const std::string notes = absl::StrJoin(found.notes, "\n");
  if (found.keys.empty())
    return base::WithAdvice(absl::NotFoundError("found no version of " + target.text()), notes);
  if (!target.is_single()) return absl::StrCat(LastChangesText(found, options), notes, "\n");
  std::string text;
  for (const auto& [key, history] : found.keys)
    text += VersionsText(key, history, target.is_objects(), decoder, options);
  return absl::StrCat(text, notes, "\n");
}

}  // namespace pintle::server::cli
