#include "server/undo/history/history_rows.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "object/text.h"

namespace pintle::server::undo {
namespace {

// Of any cluster in the store. Pintle's own records hold signing keys and sessions.
bool IsConfidentialPair(const std::string& key, const std::string& value, const ObjectKeys& keys) {
  return key.starts_with("/registry/secrets/") || key.starts_with("/registry/pintle/") ||
         key.starts_with(keys.KeyOf({"secrets"})) ||
         (Contains(key, "/secrets/") &&
          (value.starts_with("k8s") || Contains(value, "\"Secret\"")));
}

}  // namespace

void HistoryRows::Add(const ObjectChange& change) {
  const bool ends_deletion = change.kind == ChangeKind::kRemoved ||
                             (change.kind == ChangeKind::kEdited && change.is_terminating);
  if (form_ == History::Form::kLastChanges) {
    const auto [last, is_new] = row_of_key_.try_emplace(change.key, change.id);
    if (!is_new) rows_.erase(std::exchange(last->second, change.id));
  } else if (change.cause != nullptr && !options_.unfolds &&
             selection_.MatchesAuthor(change.cause->author)) {
    if (ends_deletion || FoldIntoCause(change) || !selection_.MatchesKey(change.key)) return;
  }
  HistoryRow& row = rows_[change.id];
  row.change = static_cast<const ChangeHeader&>(change);
  row.is_terminating = change.is_terminating;
  row.cause = change.cause;
  if (form_ != History::Form::kLastChanges) AddDetails(change, row);
  const bool is_automatic = change.is_routine || change.author.role() == AuthorRole::kComponent;
  if (form_ == History::Form::kChanges && is_automatic) {
    rows_of_components_.push_back(change.id);
  } else if (form_ == History::Form::kChanges && change.cause == nullptr && !change.is_noise) {
    AddToGroup(row);
  }
  if (rows_.size() > options_.limit) DropOne();
}

void HistoryRows::AddToGroup(HistoryRow& row) {
  constexpr absl::Duration kMaxPauseInHelm = absl::Minutes(5);  // its default --timeout
  const ChangeHeader& change = row.change;
  const ChangeAuthor& author = change.author;
  // Helm writes a release's record first and last.
  const auto uninstalls = [](const FieldDifference& each) {
    return each.after == "\"uninstalling\"";
  };
  const bool begins_helm =
      Contains(change.key, "/sh.helm.release.") &&
      (change.kind == ChangeKind::kCreated || std::ranges::any_of(row.differences, uninstalls));
  const std::string who =
      author.session.empty() ? StrCat("user ", author.name()) : CommandIdOf(author);
  // The suggested revisions select by the user alone, so they end before its next command.
  for (const std::string_view name : {author.name(), author.impersonator}) {
    if (const std::string other = StrCat("user ", name); other != who && !name.empty())
      groups_.Erase(other);
  }
  std::shared_ptr<ChangeGroup>* last = groups_.Find(who);
  const auto continues = [&](const ChangeGroup& group) {
    if (!author.session.empty() || change.revision == group.last_revision) return true;
    const ChangeAuthor& first = group.first.author;
    return !begins_helm && first.agent == author.agent && first.SharesCommandWith(author) &&
           change.is_time_known &&
           change.time <=
               group.last_time + (group.helm_record.empty() ? kMaxPauseInCommand : kMaxPauseInHelm);
  };
  if (last == nullptr || !continues(**last))
    last = groups_.Put(who, std::make_shared<ChangeGroup>(ChangeGroup{options_, change}));
  ChangeGroup& group = **last;
  if (begins_helm || group.helm_record == change.key)
    group.helm_record = begins_helm ? change.key : "";
  group.last_revision = change.revision;
  group.last_time = change.time;
  group.has_edits |= change.kind == ChangeKind::kEdited && !begins_helm;
  row.group = *last;
}

// False: the selection leaves out the cause.
bool HistoryRows::FoldIntoCause(const ObjectChange& change) {
  constexpr size_t kMaxListedConsequences = 1000;
  const auto found = rows_.find(change.cause->id);
  if (found == rows_.end()) return selection_.MatchesKey(change.cause->key);  // then it was cut
  HistoryRow& row = found->second;
  ++row.consequence_counts[{change.kind,
                            selection_.keys.Parse(change.key).value_or(ObjectKey()).Type()}];
  if (row.consequences.size() < kMaxListedConsequences) row.consequences.push_back(change);
  return true;
}

void HistoryRows::DropOne() {
  if (rows_of_components_.empty()) {
    row_of_key_.erase(rows_.begin()->second.change.key);
    rows_.erase(rows_.begin());
    ++cut_of_others_;
    return;
  }
  rows_.erase(rows_of_components_.front());
  rows_of_components_.pop_front();
  ++cut_of_components_;
}

void HistoryRows::AddDetails(const ObjectChange& change, HistoryRow& row) const {
  if (!change.after) return;
  const bool of_versions = form_ == History::Form::kVersions;
  if (selection_.names_keys() || !selection_.keys.Parse(change.key)) {
    if (options_.shows_values ||
        (of_versions && !IsConfidentialPair(change.key, *change.after, selection_.keys)))
      row.value = change.after;
    return;
  }
  const auto decode = [&](const std::optional<std::string>& stored) {
    if (!stored) return nlohmann::json();
    auto decoded = decoder_.Decode(change.key, *stored);
    if (decoded.ok()) return std::move(decoded->object);
    row.problem = StrCat(&stored == &change.before ? "the version before: " : "",
                         std::string(decoded.status().message()));
    return nlohmann::json();
  };
  const bool shows_fields =
      options_.shows_values ||
      (of_versions ? change.before.has_value() : change.kind == ChangeKind::kEdited);
  const bool has_author = !change.author.name().empty();
  if (!shows_fields && has_author && change.problem.ok()) return;
  const nlohmann::json before = decode(change.before);
  const nlohmann::json after = decode(change.after);
  if (after.is_null()) return;
  if (options_.shows_values || (shows_fields && !before.is_null()))
    row.differences = ObjectDifferences(before, after, options_.shows_values);
  if (!has_author && (!before.is_null() || change.kind == ChangeKind::kCreated))
    row.field_manager = ManagerOfChange(before, after);
}

History HistoryRows::Take() {
  History history{.form = form_, .is_cut = cut_of_components_ + cut_of_others_ > 0};
  for (auto& [id, row] : rows_) history.rows.push_back(std::move(row));
  if (cut_of_others_ > 0) {
    history.notes.push_back(
        form_ == History::Form::kVersions
            ? "The earlier versions need a higher --limit."
            : StrCat(form_ == History::Form::kChanges ? StrCat(cut_of_others_) : "The",
                     " earlier rows need a higher --limit."));
  }
  if (cut_of_components_ > 0)
    history.notes.push_back(
        StrCat(cut_of_components_,
               " changes by controllers and nodes, or of their objects, need a higher --limit."));
  return history;
}

}  // namespace pintle::server::undo
