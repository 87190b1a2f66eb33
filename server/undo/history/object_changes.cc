#include "server/undo/history/object_changes.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "base/advice.h"
#include "base/status_macros.h"
#include "object/text.h"
#include "server/activity/printable.h"
#include "server/undo/history/cause_finder.h"
#include "server/undo/history/helm_record.h"
#include "server/undo/history/object_facts.h"
#include "server/undo/history/recent_map.h"

namespace pintle::server::undo {
namespace {

// False: it is none, or the cluster's own.
bool AddOtherPrefix(std::string_view prefix, const ObjectKeys& keys,
                    std::set<std::string>& prefixes) {
  constexpr size_t kMaxPrefixes = 10'000;
  if (prefix.empty() || StrCat(prefix, "/") == keys.prefix()) return false;
  if (prefixes.size() < kMaxPrefixes) prefixes.emplace(prefix);
  return true;
}

ObjectChange UndecodedChange(const archive::Change& write, const kv::KeyValue* before) {
  ObjectChange change;
  change.revision = write.id.revision.main;
  change.time = write.time;
  change.is_time_known = write.is_time_known;
  change.key = write.pair.key;
  change.author = ChangeAuthor(write.author);
  change.kind = ChangeKind::kDeleted;
  if (before != nullptr) change.before = before->value;
  if (write.id.tombstone) {
    // The deletions that stand for the keys that vanished in a gap count from INT32_MAX.
    change.is_bulk_deletion = write.id.revision.sub > 0 && write.id.revision.sub < INT32_MAX;
    return change;
  }
  change.kind = write.pair.version == 1 ? ChangeKind::kCreated : ChangeKind::kEdited;
  change.after = write.pair.value;
  change.create_revision = write.pair.create_revision;
  return change;
}

class ObjectChangeReader {
 public:
  ObjectChangeReader(const ChangeSelection& selection, const ObjectDecoder& decoder,
                     const ChangeReading& reading)
      : selection_(selection), decoder_(decoder), reading_(reading), causes_(selection) {}

  bool Wants(std::string_view key) const {
    const bool has_targets = !selection_.targets.empty();
    if (has_targets && selection_.MatchesKey(key)) return true;
    if (selection_.names_keys()) return false;
    const std::optional<ObjectKey> object = selection_.keys.Parse(key);
    if (object ? IsNoiseByKey(*object) : selection_.keys.IsServerRecord(key))
      return reading_.includes_noise && selection_.MatchesKey(key);
    if (!object || !reading_.finds_causes) return selection_.MatchesKey(key);
    // An owner is in its dependent's namespace, or in none. The record of a release may be in any.
    return object->name_space.empty() || selection_.IsInNamespace(*object) ||
           HelmRecord::Of(*object) ||
           std::ranges::any_of(selection_.targets, &Target::may_be_cluster_scoped);
  }

  // False: it is left out.
  bool Explain(ObjectChange& change) {
    change.id = ++last_id_;
    change.is_in_scope = selection_.MatchesKey(change.key);
    bool is_named = selection_.names_keys() || !reading_.needs_before;
    if (const auto object = is_named ? std::nullopt : selection_.keys.Parse(change.key)) {
      ExplainObject(*object, change);
      is_named = IsNoiseByKey(*object) && !selection_.targets.empty();
    } else if (!is_named) {
      const std::string_view prefix =
          EtcdPrefixOf(change.key, change.after ? change.after : change.before);
      if (AddOtherPrefix(prefix, selection_.keys, other_prefixes_)) return false;
      change.is_noise = selection_.keys.IsServerRecord(change.key) ||
                        (change.after && change.after == change.before);
    }
    change.is_selected =
        change.is_in_scope &&
        (selection_.MatchesAuthor(change.author) ||
         (change.cause != nullptr && selection_.MatchesAuthor(change.cause->author)));
    return !change.is_noise || is_named || reading_.includes_noise;
  }

  const std::set<std::string>& other_prefixes() const { return other_prefixes_; }

 private:
  std::optional<ObjectFacts> FactsOf(const ObjectKey& object,
                                     const std::optional<std::string>& stored,
                                     ObjectChange& change) const {
    if (!stored) return std::nullopt;
    absl::StatusOr<ObjectFacts> facts = ReadObjectFacts(decoder_, change.key, object, *stored);
    if (facts.ok()) return *std::move(facts);
    change.problem.Update(facts.status());
    return std::nullopt;
  }

  bool MayBeThroughKubeApiserver(const ObjectChange& change) const {
    if (change.is_bulk_deletion) return false;
    if (!selection_.keys.is_default()) return true;
    const std::optional<std::string>& stored = change.after ? change.after : change.before;
    return change.author.source == ChangeAuthor::Source::kEtcdApi &&
           (!stored || decoder_.MayBeFromKubeApiserver(change.key, *stored));
  }

  void ExplainObject(const ObjectKey& object, ObjectChange& change) {
    ObjectFacts* const known = change.before ? last_facts_.Find(change.key) : nullptr;
    const std::optional<ObjectFacts> before =
        known != nullptr ? std::move(*known) : FactsOf(object, change.before, change);
    const std::optional<ObjectFacts> after = FactsOf(object, change.after, change);
    last_facts_.Erase(change.key);
    if (after) last_facts_.Put(change.key, *after);

    const ObjectFacts facts = after ? *after : before.value_or(ObjectFacts());
    const bool was_terminating = before && before->is_terminating && before->uid == facts.uid;
    change.uid = facts.uid;
    change.is_terminating = after && after->is_terminating;
    if (change.is_terminating && !was_terminating) change.kind = ChangeKind::kDeleted;
    if (!change.after && was_terminating) change.kind = ChangeKind::kRemoved;
    if (before) change.helm_status_before = before->helm_status;
    if (after) change.helm_status = after->helm_status;
    change.helm_release = facts.helm_release;
    if (MayBeThroughKubeApiserver(change))
      change.author.NoteForeignObject(!selection_.keys.is_default());

    change.is_noise = IsNoiseByKey(object);
    if (change.kind == ChangeKind::kEdited && before && after) {
      // Endpoints repeat the status of pods.
      change.is_noise |= before->content_hash == after->content_hash ||
                         ((before->lists_endpoints || after->lists_endpoints) &&
                          change.author.role() != AuthorRole::kPerson);
    }
    if (reading_.finds_causes && !change.is_noise)
      causes_.Link({change, object, before ? *before : facts, facts});
  }

  const ChangeSelection& selection_;
  const ObjectDecoder& decoder_;
  const ChangeReading& reading_;
  CauseFinder causes_;
  RecentMap<ObjectFacts> last_facts_;  // by key; it saves decoding each version twice
  std::set<std::string> other_prefixes_;
  int64_t last_id_ = 0;
};

std::vector<std::string> NotesOnWindow(const Past& past, const ChangeSelection& selection,
                                       const archive::Extent& extent, bool reaches_end) {
  std::vector<std::string> notes = NotesOnMissingChanges(extent);
  if (!extent.earlier.ok())
    notes.push_back(StrCat(
        "Some earlier versions cannot be read: ", std::string(extent.earlier.message()), "."));
  for (const DroppedWrites& dropped : past.Dropped()) {
    if (selection.since && selection.since->time > dropped.last_time) continue;
    notes.push_back(StrCat("A restore or a recovery dropped the revisions ", dropped.after + 1,
                           " to ", dropped.through, ". To read them, add --series ",
                           activity::Printable(dropped.series), "."));
  }
  if (reaches_end) {
    notes.push_back(StrCat("The ", past.name(), " ends with ",
                           DescribeState(extent.last_revision, extent.last_time), "."));
  }
  return notes;
}

}  // namespace

absl::StatusOr<archive::ChangeQuery> QueryOf(const Past& past, const ChangeSelection& selection) {
  archive::ChangeQuery query{
      .keys = [&selection](std::string_view key) { return selection.MatchesKey(key); }};
  const archive::When since = selection.since.value_or(archive::When());
  if (since.revision) query.after = *since.revision - 1;
  if (since.time) {
    PINTLE_ASSIGN_OR_RETURN(query.after,
                            past.RevisionAt({.time = *since.time - absl::Milliseconds(1)}));
  }
  if (selection.until.time || selection.until.revision) {
    PINTLE_ASSIGN_OR_RETURN(query.through, past.RevisionAt(selection.until));
  }
  return query;
}

absl::StatusOr<archive::ChangeQuery> FindCommand(const Past& past,
                                                 const ChangeSelection& selection) {
  PINTLE_ASSIGN_OR_RETURN(archive::ChangeQuery query, QueryOf(past, selection));
  const archive::ChangeQuery search{[](std::string_view) { return false; }, query.after,
                                    query.through, selection.command};
  std::optional<ChangeAuthor> first;
  const auto note = [&](const archive::Change& change) {
    const ChangeAuthor author(change.author);
    const int64_t revision = change.id.revision.main;
    if (!selection.MatchesAuthor(author)) return absl::OkStatus();
    if (first && !first->SharesCommandWith(author)) {
      return base::Obstacle(
          StrCat("two commands have that ID, in revisions ", query.through, " and ", revision),
          "Choose one with --since, --until or --by.");
    }
    if (!std::exchange(first, author)) query.after = revision - 1;
    query.through = revision;
    return absl::OkStatus();
  };
  PINTLE_RETURN_IF_ERROR(past.changes().ReadChanges(search, note).status());
  if (first) return query;
  return base::WithAdvice(
      absl::NotFoundError(StrCat("the ", past.name(), " has no command ", selection.command)),
      "To see the commands' IDs, run: pintle history --since 1h");
}

std::vector<std::string> NotesOnMissingChanges(const archive::Extent& extent) {
  std::vector<std::string> notes;
  notes.reserve(extent.gaps.size() + 1);
  for (const archive::Extent::Gap& gap : extent.gaps) {
    notes.push_back(StrCat("The archive has a gap: changes between revisions ", gap.after, " and ",
                           gap.through, " may be missing."));
  }
  // A note, not an error: the versions before a missing file are still of use.
  if (!extent.rest.ok())
    notes.push_back(
        StrCat("Later changes are not shown: ", std::string(extent.rest.message()), "."));
  return notes;
}

absl::StatusOr<ChangesRead> ReadObjectChanges(const Past& past, const ChangeSelection& selection,
                                              const ObjectDecoder& decoder,
                                              const ChangeReading& reading,
                                              const VisitObjectChange& visit) {
  PINTLE_ASSIGN_OR_RETURN(archive::ChangeQuery query, QueryOf(past, selection));
  ObjectChangeReader reader(selection, decoder, reading);
  query.keys = [&reader](std::string_view key) { return reader.Wants(key); };
  // Only the next change shows that a deletion is the first of several in its request, so each is
  // explained one step late.
  std::optional<ObjectChange> held;
  const auto pass_on = [&] {
    return held && reader.Explain(*held) ? visit(*held) : absl::OkStatus();
  };
  const auto explain = [&](const archive::Change& write, const kv::KeyValue* before = nullptr) {
    ObjectChange change = UndecodedChange(write, before);
    if (held && !held->after && held->revision == change.revision)
      held->is_bulk_deletion |= change.is_bulk_deletion;
    absl::Status visited = pass_on();
    held = std::move(change);
    return visited;
  };
  const auto always = [](const archive::Change&) { return true; };
  PINTLE_ASSIGN_OR_RETURN(const archive::Extent extent,
                          reading.needs_before ? past.changes().ReadEdits(query, always, explain)
                                               : past.changes().ReadChanges(query, explain));
  PINTLE_RETURN_IF_ERROR(pass_on());
  return ChangesRead{.has_gap = !extent.gaps.empty() || !extent.rest.ok(),
                     .notes = NotesOnWindow(past, selection, extent, query.through == INT64_MAX),
                     .other_prefixes = reader.other_prefixes()};
}

absl::Status VisitRecentKeys(const Past& past, const std::function<void(std::string_view)>& visit) {
  PINTLE_ASSIGN_OR_RETURN(const int64_t newest, past.RevisionAt({}));
  const auto none = [&visit](std::string_view key) {
    visit(key);
    return false;
  };
  return past.changes().ValuesAt(newest, none).status();
}

std::string OtherPrefixesAdvice(const std::set<std::string>& prefixes) {
  constexpr size_t kMaxNamed = 20;
  if (prefixes.empty()) return "";
  std::vector<std::string> named;
  for (const std::string& prefix : prefixes) {
    if (named.size() < kMaxNamed) named.push_back(activity::Printable(prefix));
  }
  if (prefixes.size() > kMaxNamed)
    named.push_back(StrCat("and ", prefixes.size() - kMaxNamed, " more"));
  return StrCat("There are objects under ", object::Join(named, ", "),
                ". Select them with --etcd-prefix.");
}

std::string OtherPrefixesAdvice(const Past& past, const ObjectKeys& keys) {
  std::set<std::string> prefixes;
  VisitRecentKeys(past, [&](std::string_view key) {
    if (!keys.Parse(key)) AddOtherPrefix(EtcdPrefixOf(key, std::nullopt), keys, prefixes);
  }).IgnoreError();  // the caller has an error of its own to report
  return OtherPrefixesAdvice(prefixes);
}

}  // namespace pintle::server::undo
