#include "server/undo/history/history.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "base/advice.h"
#include "base/status_macros.h"
#include "object/text.h"
#include "server/undo/history/history_rows.h"

namespace pintle::server::undo {
namespace {

HistoryListing::Form HistoryFormOf(const ChangeSelection& selection) {
  if (selection.targets.empty()) return HistoryListing::Form::kChanges;
  if (selection.targets.front().is_single()) return HistoryListing::Form::kVersions;
  const bool asks_for_changes =
      !selection.authors.empty() || (selection.since && !selection.names_keys());
  return asks_for_changes ? HistoryListing::Form::kChanges : HistoryListing::Form::kLastChanges;
}

// Moves `since` up to the oldest version that is shown, and one more to notice a cut. So a busy key
// does not cost the whole archive. Returns the notes on what was passed.
absl::StatusOr<std::vector<std::string>> SkipToNewestVersions(const Past& past, size_t limit,
                                                              ChangeSelection& selection) {
  PINTLE_ASSIGN_OR_RETURN(const archive::ChangeQuery query, QueryOf(past, selection));
  PINTLE_ASSIGN_OR_RETURN(int64_t first, past.RevisionAt(selection.until));
  size_t count = 0;
  const auto visit = [&](const archive::Change& change) -> absl::StatusOr<bool> {
    first = change.is_time_known ? change.id.revision.main : 0;  // else it may be of a base
    if (selection.MatchesAuthor(ChangeAuthor(change.author))) ++count;
    return count <= limit;
  };
  PINTLE_ASSIGN_OR_RETURN(const archive::Extent extent,
                          past.changes().ReadBackward(query, /*only_deletions=*/false, visit));
  if (first > query.after) selection.since = archive::When{.revision = first};
  return NotesOnMissingChanges(extent);
}

// The version that lasted through the window. Its time and author are in older files.
absl::Status AddUnchangedVersion(const Past& past, const ChangeSelection& selection,
                                 HistoryRows& rows) {
  PINTLE_ASSIGN_OR_RETURN(const archive::ChangeQuery query, QueryOf(past, selection));
  PINTLE_ASSIGN_OR_RETURN(const int64_t last, past.RevisionAt(selection.until));
  if (query.after == 0 || last == 0) return absl::OkStatus();
  PINTLE_ASSIGN_OR_RETURN(const archive::Values values, past.changes().ValuesAt(last, query.keys));
  ObjectChange change;
  change.time = selection.since.value_or(archive::When()).time.value_or(absl::InfiniteFuture());
  for (const auto& [key, pair] : values) {
    ++change.id;
    change.revision = pair.mod_revision;
    change.kind = pair.version == 1 ? ChangeKind::kCreated : ChangeKind::kEdited;
    change.key = key;
    change.after = pair.value;
    rows.Add(change);
  }
  return absl::OkStatus();
}

// For a history without rows: tells an uneventful window from a mistyped name.
absl::Status CheckTargetsExist(const Past& past, const ChangeSelection& selection) {
  std::vector<std::string> names;
  bool exists = selection.targets.empty();
  for (const Target& target : selection.targets) {
    exists |=
        selection.since && target.is_objects() && !target.is_single() && !target.key().empty();
    names.push_back(target.text());
  }
  if (!exists && selection.since) {
    PINTLE_RETURN_IF_ERROR(VisitRecentKeys(
        past, [&](std::string_view key) { exists = exists || selection.MatchesKey(key); }));
  }
  if (exists) return absl::OkStatus();
  return absl::NotFoundError(StrCat("found no version of ", object::Join(names, " or "),
                                    selection.since ? " in this window" : ""));
}

absl::Status CheckTargetsWorthSearching(const Past& past, const ChangeSelection& selection) {
  if (selection.since || selection.targets.empty()) return absl::OkStatus();
  PINTLE_ASSIGN_OR_RETURN(const archive::ChangeQuery query, QueryOf(past, selection));
  absl::Status worth = past.changes().CheckWorthSearching(query.keys, query.through);
  if (!absl::IsNotFound(worth)) return worth;
  const std::string others =
      selection.names_keys() ? "" : OtherPrefixesAdvice(past, selection.keys);
  return base::WithAdvice(CheckTargetsExist(past, selection),
                          StrCat(others, others.empty() ? "" : "\n", std::string(worth.message()),
                                 " To read every file, add --since 1."));
}

}  // namespace

absl::StatusOr<HistoryListing> ReadHistory(const Past& past, const ChangeSelection& selection,
                                           const ObjectDecoder& decoder,
                                           const HistoryOptions& options) {
  PINTLE_RETURN_IF_ERROR(CheckTargetsWorthSearching(past, selection));
  const HistoryListing::Form form = HistoryFormOf(selection);
  const bool of_versions = form == HistoryListing::Form::kVersions;
  ChangeSelection narrowed = selection;
  std::vector<std::string> missing;
  if (of_versions) {
    PINTLE_ASSIGN_OR_RETURN(missing, SkipToNewestVersions(past, options.limit, narrowed));
  }
  if (!selection.command.empty()) {
    PINTLE_ASSIGN_OR_RETURN(const archive::ChangeQuery window, FindCommand(past, selection));
    narrowed.since = archive::When{.revision = window.after + 1};
  }
  HistoryRows rows(form, selection, decoder, options);
  bool has_matched = false;
  int64_t without_author = 0;
  std::vector<Target> unmatched = selection.targets;
  const auto visit = [&](const ObjectChange& change) {
    std::erase_if(unmatched, [&change](const Target& each) { return each.Matches(change.key); });
    has_matched |= change.is_in_scope;
    if (change.is_selected) {
      rows.Add(change);
      return absl::OkStatus();
    }
    rows.AddUnlisted(change);
    if (change.is_in_scope && change.author.role() == AuthorRole::kUnknown &&
        change.cause == nullptr && selection.command.empty())
      ++without_author;
    return absl::OkStatus();
  };
  const ChangeReading reading{
      .includes_noise = options.includes_noise || of_versions,
      .finds_causes = form == HistoryListing::Form::kChanges,
      .needs_before = !selection.names_keys() && form != HistoryListing::Form::kLastChanges};
  PINTLE_ASSIGN_OR_RETURN(const ChangesRead read,
                          ReadObjectChanges(past, narrowed, decoder, reading, visit));
  if (of_versions && rows.empty() && selection.authors.empty())
    PINTLE_RETURN_IF_ERROR(AddUnchangedVersion(past, selection, rows));

  HistoryListing history = rows.Take(past.changes());
  history.has_gap = read.has_gap || !missing.empty();
  const auto note = [&history](const std::string& text) {
    if (!text.empty() && std::ranges::count(history.notes, text) == 0)
      history.notes.push_back(text);
  };
  if (without_author > 0)
    note(StrCat("Changes whose author is unknown: ", without_author,
                ". They are listed without --by."));
  for (const Target& each : unmatched) {
    if (selection.targets.size() > 1 && each.key().empty())
      note(StrCat("Nothing matches ", each.text(), ". It is no built-in kind."));
  }
  has_matched |= !history.rows.empty();
  note(has_matched || selection.names_keys() ? OtherPrefixesAdvice(read.other_prefixes)
                                             : OtherPrefixesAdvice(past, selection.keys));
  std::ranges::for_each(missing, note);
  std::ranges::for_each(read.notes, note);
  const absl::Status exists = has_matched ? absl::OkStatus() : CheckTargetsExist(past, selection);
  if (!exists.ok()) return base::WithAdvice(exists, object::Join(history.notes, "\n"));
  return history;
}

}  // namespace pintle::server::undo
