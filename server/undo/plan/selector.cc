#include "server/undo/plan/selector.h"

#include <algorithm>
#include <string_view>

#include "base/advice.h"
#include "base/check.h"
#include "base/status_macros.h"
#include "object/text.h"
#include "server/undo/history/object_changes.h"
#include "server/undo/plan/last_deletion.h"

namespace pintle::server::undo {
namespace {

// Waits for the archive, and notes in `selector` how the past differs from the cluster. Returns the
// past's newest revision.
absl::StatusOr<int64_t> CatchUpWithCluster(Past& past, const LiveRevision& live,
                                           Selector& selector) {
  PINTLE_ASSIGN_OR_RETURN(const int64_t before_wait, live());
  PINTLE_ASSIGN_OR_RETURN(const bool has_caught_up, past.AwaitRevision(before_wait));
  PINTLE_ASSIGN_OR_RETURN(const int64_t after_wait, live());
  PINTLE_ASSIGN_OR_RETURN(const int64_t newest, past.RevisionAt({}));
  selector.is_behind = !has_caught_up;
  // A restored copy of a cluster has the same UIDs as the original, so only revisions that do not
  // fit can tell the two apart.
  if (newest > after_wait) {
    selector.doubt =
        StrCat("the past is ahead of the cluster's revision ", after_wait, ", so it is another's");
  } else if (!has_caught_up) {
    selector.doubt = StrCat("the archive does not reach the cluster's revision ", before_wait);
  }
  return newest;
}

// A request without an end means the latest writes. If the archive lacks those, undo could take an
// older deletion for the one that the operator means.
absl::Status CheckHasLatestWrites(const UndoRequest& request, const Selector& selector,
                                  int64_t newest) {
  const ChangeSelection& selection = request.selection;
  const bool has_end = request.at || selection.until.time || selection.until.revision;
  if (has_end || !selector.is_behind) return absl::OkStatus();
  return base::Obstacle(
      selector.doubt + ", so it may lack the deletion",
      selection.has_window()
          ? "For what it has, run: " + request.Again({"--until"}, StrCat("--until ", newest))
          : "Choose the state with --at, which also takes `latest`.");
}

absl::Status SelectWindow(const Past& past, Selector& selector) {
  const ChangeSelection& selection = selector.selection;
  PINTLE_ASSIGN_OR_RETURN(const archive::ChangeQuery window, selection.command.empty()
                                                                 ? QueryOf(past, selection)
                                                                 : FindCommand(past, selection));
  selector.after = window.after;
  selector.until = window.through;
  if (!selection.since) return absl::OkStatus();
  // A store or a backup has lost the deletions and the earlier versions from before its last
  // compaction. Find fails for a window that begins there.
  if (!past.is_archive() && selection.since->revision)
    PINTLE_RETURN_IF_ERROR(past.Find({.revision = std::max<int64_t>(window.after, 1)}).status());
  if (!selection.command.empty()) return absl::OkStatus();
  archive::When start{.revision = window.after};
  if (selection.since->time) start = {.time = *selection.since->time - absl::Milliseconds(1)};
  PINTLE_ASSIGN_OR_RETURN(selector.latest_start, past.LatestRevisionAt(start, window.after));
  return absl::OkStatus();
}

// The time and the author of one revision. They stay unknown if its file cannot be read, which
// need not keep the state from being restored.
struct RevisionStamp {
  absl::Time time = absl::InfiniteFuture();
  std::string author{};
};

RevisionStamp StampOf(const Past& past, int64_t revision) {
  RevisionStamp stamp;
  const auto note = [&stamp](const archive::Change& change) {
    stamp = {change.time, std::string(ChangeAuthor(change.author).name())};
    return absl::OkStatus();
  };
  const auto any_key = [](std::string_view) { return true; };
  past.changes().ReadChanges({any_key, revision - 1, revision}, note).IgnoreError();
  return stamp;
}

absl::Status SelectMoment(const Past& past, const archive::When& when, Selector& selector) {
  PINTLE_ASSIGN_OR_RETURN(const archive::Moment moment, past.Find(when));
  const bool is_dropped = std::ranges::any_of(past.Dropped(), [&](const DroppedWrites& each) {
    return each.series == moment.series->name && moment.revision > each.after;
  });
  selector.moment = moment;
  selector.after = moment.revision;
  selector.has_later_changes = !is_dropped && !past.is_backup();
  if (!is_dropped) selector.time = StampOf(past, moment.revision).time;
  return absl::OkStatus();
}

absl::Status SelectLastDeletion(const Past& past, const UndoRequest& request,
                                const ObjectDecoder* decoder, int64_t newest, Selector& selector) {
  PINTLE_ASSIGN_OR_RETURN(const int64_t before,
                          RevisionBeforeLastDeletion(past, request, decoder, newest));
  PINTLE_RETURN_IF_ERROR(SelectMoment(past, {.revision = before}, selector));
  // Otherwise the deletion came after the backup, and this is an undo to the backup's moment.
  if (before != newest) selector.deleter = StampOf(past, before + 1).author;
  return absl::OkStatus();
}

}  // namespace

bool Selector::Selects(int64_t revision, const ChangeAuthor& author) const {
  if (revision <= after || revision > until) return false;
  // A write without a recorded author may be the deleter's, and leaving it out could lose a key.
  if (deleter) return author.name().empty() || author.name() == *deleter;
  if (!selection.MatchesAuthor(author)) return false;
  // A window without --by stands for what users did. Kubernetes' own controllers only react, and
  // will react to the undo as well.
  return moment || selection.names_authors() || author.role() != AuthorRole::kComponent;
}

std::string Selector::Heading(const UndoRequest& request) const {
  if (moment) {
    return StrCat("Restoring ", request.target().text(), " as of ", DescribeState(after, time),
                  deleter ? ", the last moment before its deletion began." : ".");
  }
  const std::string what = selection.command.empty()
                               ? StrCat("deletions", request.overwrites ? " and edits" : "")
                               : "command " + selection.command;
  return StrCat("Reversing the ", what,
                selection.authors.empty() ? "" : " by " + object::Join(selection.authors, " and "),
                " since revision ", after + 1, until == INT64_MAX ? "" : StrCat(", until ", until),
                ".");
}

absl::StatusOr<Selector> FindSelector(Past& past, const UndoRequest& request,
                                      const ObjectDecoder* decoder, const LiveRevision& live) {
  Selector selector{.selection = request.selection};
  PINTLE_ASSIGN_OR_RETURN(const int64_t newest, CatchUpWithCluster(past, live, selector));
  PINTLE_RETURN_IF_ERROR(CheckHasLatestWrites(request, selector, newest));
  if (request.selection.has_window()) {
    PINTLE_RETURN_IF_ERROR(SelectWindow(past, selector));
  } else if (request.at) {
    PINTLE_RETURN_IF_ERROR(SelectMoment(past, *request.at, selector));
  } else {
    PINTLE_RETURN_IF_ERROR(SelectLastDeletion(past, request, decoder, newest, selector));
  }
  PINTLE_CHECK(selector.moment.has_value() != request.selection.has_window(),
               "a selector has either a window or a moment");
  return selector;
}

absl::Status CheckDoubt(const std::string& doubt, const UndoRequest& request,
                        const std::string& flag, std::vector<std::string>& warnings) {
  if (doubt.empty()) return absl::OkStatus();
  if (!request.names_cluster)
    return base::Obstacle(doubt,
                          StrCat("To restore into this cluster anyway, name it with ", flag, "."));
  warnings.push_back(doubt);
  return absl::OkStatus();
}

absl::Status CheckOneMatches(const archive::KeySet& keys) {
  if (keys.size() < 2) return absl::OkStatus();
  return base::Obstacle(
      "several objects match: " + object::Join(std::vector(keys.begin(), keys.end()), ", "),
      "Use PLURAL.GROUP/NAME.");
}

}  // namespace pintle::server::undo
