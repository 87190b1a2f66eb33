#include "server/undo/plan/selector.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "base/advice.h"
#include "base/status_macros.h"
#include "object/text.h"
#include "server/undo/history/object_changes.h"
#include "server/undo/plan/lives.h"

namespace pintle::server::undo {
namespace {

// Finds the revision before the target's last deletion began.
class LastLossFinder {
 public:
  LastLossFinder(const Past& past, const UndoRequest& request, const ObjectDecoder* decoder)
      : past_(past), request_(request), target_(request.target()), decoder_(decoder) {}

  absl::StatusOr<int64_t> Find(int64_t newest) {
    PINTLE_ASSIGN_OR_RETURN(const archive::Values existing,
                            past_.changes().ValuesAt(newest, Filter()));
    archive::KeySet keys;
    for (const auto& [key, pair] : existing) keys.insert(key);
    if (target_.is_single()) PINTLE_RETURN_IF_ERROR(CheckOneMatches(keys));
    if (!keys.empty() && LifeVersion::Of(existing.begin()->second, decoder_)->is_being_deleted)
      return BeforeTermination(keys, existing.begin()->second.mod_revision - 1);
    // The deletion to undo then came after the backup.
    if (past_.is_backup() && !keys.empty()) return newest;

    if (keys.empty()) PINTLE_RETURN_IF_ERROR(CheckWorthSearching(newest));
    const auto take = [&](const archive::Change& change) {
      if (IsDeliberate(change)) Take(change);
      return deleted_.empty();
    };
    PINTLE_ASSIGN_OR_RETURN(
        const archive::Extent extent,
        past_.changes().ReadBackward({Filter()}, /*only_deletions=*/true, take));
    PINTLE_RETURN_IF_ERROR(CheckNoGap(extent));
    if (deleted_.empty()) return NoDeletion(/*exists=*/!keys.empty());
    if (!target_.is_single()) return BeforeBurst();
    keys.merge(deleted_);
    PINTLE_RETURN_IF_ERROR(CheckOneMatches(keys));
    return decoder_ == nullptr ? revision_ - 1 : BeforeTermination(keys, revision_ - 1);
  }

 private:
  archive::KeyFilter Filter() const {
    return [this](std::string_view key) { return target_.Matches(key); };
  }

  // Registrations and locks under a prefix expire all the time.
  bool IsDeliberate(const archive::Change& deletion) const {
    return target_.is_single() ||
           replica::DecodeAuthor(deletion.author).source != ChangeAuthor::Source::kLeaseExpiry;
  }

  void Take(const archive::Change& deletion) {
    deleted_.emplace(deletion.pair.key);
    revision_ = deletion.id.revision.main;
    time_ = deletion.time;
  }

  absl::StatusOr<int64_t> BeforeTermination(const archive::KeySet& key, int64_t revision) const {
    while (true) {
      PINTLE_ASSIGN_OR_RETURN(const archive::Values values,
                              past_.changes().ValuesOf(revision, key));
      if (values.empty() || !LifeVersion::Of(values.begin()->second, decoder_)->is_being_deleted)
        return revision;
      revision = std::min(revision, values.begin()->second.mod_revision) - 1;
    }
  }

  // A minute at a time, because the write before the burst may be days old.
  absl::StatusOr<int64_t> BeforeBurst() {
    bool has_ended = false;
    const auto extend = [&](const archive::Change& change) {
      // Other keys may be written meanwhile. One that is then deleted must keep its last value.
      has_ended = time_ > change.time + kMaxPauseInCommand ||
                  (!change.id.tombstone && deleted_.contains(change.pair.key));
      if (!has_ended && change.id.tombstone && IsDeliberate(change)) Take(change);
      return !has_ended;
    };
    for (int64_t through = 0; !has_ended && through != revision_;) {
      through = revision_;
      const int64_t after = past_.RevisionAt({.time = time_ - absl::Minutes(1)}).value_or(0);
      PINTLE_RETURN_IF_ERROR(
          past_.changes()
              .ReadBackward({Filter(), after < through ? after : 0, through}, false, extend)
              .status());
    }
    return revision_ - 1;
  }

  absl::Status CheckWorthSearching(int64_t newest) const {
    absl::Status worth = past_.changes().CheckWorthSearching(Filter(), newest);
    if (!absl::IsNotFound(worth)) return worth;
    const absl::Status error = NoDeletion(/*exists=*/false);
    const std::string advice = base::AdviceOf(error);
    return base::WithAdvice(error,
                            StrCat(advice, advice.empty() ? "" : "\n", std::string(worth.message()),
                                   " To read every file, run: ", request_.Again({}, "--since 1")));
  }

  absl::Status CheckNoGap(const archive::Extent& extent) const {
    if (extent.gaps.empty()) return absl::OkStatus();
    const int64_t after = std::ranges::max(extent.gaps, {}, &archive::Extent::Gap::after).after;
    return base::Obstacle(
        StrCat("the deletion may lie in the archive's gap after revision ", after),
        StrCat(
            "For the last state before the gap, run: ", request_.Again({}, StrCat("--at ", after)),
            "\nFor earlier deletions, run: ", request_.History()));
  }

  absl::Status NoDeletion(bool exists) const {
    if (exists) {
      std::string advice =
          "Choose a time or a revision with --at. To see them, run: " + request_.History();
      if (target_.is_namespace()) {
        advice =
            "For what was deleted inside it in the last hour, run: " +
            request_.Again({"object", "--namespace"}, StrCat("-n ", target_.name(), " --since 1h"));
      }
      return base::Obstacle("found no deletion of " + target_.text(), advice);
    }
    const absl::Status error = absl::NotFoundError("found no version of " + target_.text());
    for (const DroppedWrites& dropped : past_.Dropped()) {
      const absl::StatusOr<archive::Moment> end = past_.Find({.revision = dropped.through});
      if (!end.ok() || past_.ValuesAt(*end, Filter()).value_or(archive::Values()).empty()) continue;
      return base::WithAdvice(error, "A restore or a recovery has dropped it. Run: " +
                                         request_.Again({}, StrCat("--at ", dropped.through)));
    }
    return base::WithAdvice(
        error, decoder_ == nullptr ? "" : OtherPrefixesAdvice(past_, request_.selection.keys));
  }

  const Past& past_;
  const UndoRequest& request_;
  const Target& target_;
  const ObjectDecoder* const decoder_;
  archive::KeySet deleted_;
  int64_t revision_ = 0;  // of the earliest of those deletions
  absl::Time time_;
};

absl::Status StartAt(const Past& past, const archive::When& when, Selector& selector) {
  PINTLE_ASSIGN_OR_RETURN(const archive::Moment moment, past.Find(when));
  selector.moment = moment;
  selector.after = moment.revision;
  const bool is_dropped = std::ranges::any_of(past.Dropped(), [&](const DroppedWrites& each) {
    return each.series == moment.series->name && moment.revision > each.after;
  });
  selector.has_later_changes = !is_dropped && !past.is_backup();
  if (is_dropped) return absl::OkStatus();
  const auto note = [&](const archive::Change& change) {
    if (change.id.revision.main == moment.revision) selector.time = change.time;
    if (selector.deleter) selector.deleter = ChangeAuthor(change.author).name();
    return absl::OkStatus();
  };
  const int64_t through = moment.revision + (selector.deleter ? 1 : 0);
  past.changes()
      .ReadChanges({[](std::string_view) { return true; }, moment.revision - 1, through}, note)
      .IgnoreError();
  return absl::OkStatus();
}

}  // namespace

bool Selector::Selects(int64_t revision, const ChangeAuthor& author) const {
  if (revision <= after || revision > until) return false;
  // A write without an author cannot be told from the deleter's.
  if (deleter) return author.name().empty() || author.name() == *deleter;
  return selection.MatchesAuthor(author) &&
         (moment || selection.names_authors() || author.role() != AuthorRole::kComponent);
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
  PINTLE_ASSIGN_OR_RETURN(const int64_t before, live());
  PINTLE_ASSIGN_OR_RETURN(const bool is_current, past.AwaitRevision(before));
  PINTLE_ASSIGN_OR_RETURN(const int64_t after, live());
  PINTLE_ASSIGN_OR_RETURN(const int64_t newest, past.RevisionAt({}));
  const Selection& selection = request.selection;
  // A restored copy of a cluster has the same UIDs, but other revisions.
  Selector selector{.selection = selection, .is_behind = !is_current};
  if (!is_current)
    selector.doubt = StrCat("the archive does not reach the cluster's revision ", before);
  if (newest > after)
    selector.doubt =
        StrCat("the past is ahead of the cluster's revision ", after, ", so it is another's");
  if (!is_current && !request.at && !selection.until.time && !selection.until.revision) {
    return base::Obstacle(
        selector.doubt + ", so it may lack the deletion",
        selection.has_window()
            ? "For what it has, run: " + request.Again({"--until"}, StrCat("--until ", newest))
            : "Choose the state with --at, which also takes `latest`.");
  }
  if (selection.has_window()) {
    PINTLE_ASSIGN_OR_RETURN(const archive::ChangeQuery window, selection.command.empty()
                                                                   ? QueryOf(past, selection)
                                                                   : FindCommand(past, selection));
    // A compaction has removed deletions, and the versions before edits.
    if (past.name() != "archive" && selection.since && selection.since->revision)
      PINTLE_RETURN_IF_ERROR(past.Find({.revision = std::max<int64_t>(window.after, 1)}).status());
    if (selection.since && selection.command.empty()) {
      archive::When start{.revision = window.after};
      if (selection.since->time) start = {.time = *selection.since->time - absl::Milliseconds(1)};
      PINTLE_ASSIGN_OR_RETURN(selector.latest_start, past.LatestRevisionAt(start, window.after));
    }
    selector.after = window.after;
    selector.until = window.through;
    return selector;
  }
  archive::When when = request.at.value_or(archive::When());
  if (!request.at) {
    PINTLE_ASSIGN_OR_RETURN(when.revision, LastLossFinder(past, request, decoder).Find(newest));
    if (when.revision != newest) selector.deleter = "";
  }
  PINTLE_RETURN_IF_ERROR(StartAt(past, when, selector));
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
