#include "server/undo/history/history_rows.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "base/check.h"
#include "base/hash64.h"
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

void AppendListed(const std::vector<ChangeHeader>& more, std::vector<ChangeHeader>& list) {
  for (size_t i = 0; i < more.size() && list.size() < kMaxListedInRow; ++i) list.push_back(more[i]);
}

}  // namespace

void HistoryRows::Add(const ObjectChange& change) {
  const bool ends_deletion = change.kind == ChangeKind::kRemoved ||
                             (change.kind == ChangeKind::kEdited && change.is_terminating);
  if (form_ == HistoryListing::Form::kLastChanges) {
    ForgetLastChange(change.key);
  } else if (change.cause != nullptr && !options_.unfolds &&
             selection_.MatchesAuthor(change.cause->author)) {
    if (ends_deletion || FoldIntoCause(change) || !selection_.MatchesKey(change.key)) return;
  }
  const bool lists_changes = form_ == HistoryListing::Form::kChanges;
  const bool is_automatic = change.is_routine || change.author.role() == AuthorRole::kComponent;
  const bool is_requested = !is_automatic && change.cause == nullptr && !change.is_noise;
  auto group = lists_changes && is_requested ? groups_.Add(change) : nullptr;
  if (FoldIntoRequest(change)) return;

  const auto [entry, is_new] = rows_.try_emplace(change.id);
  PINTLE_CHECK(is_new, "each change has an ID of its own");
  HistoryRow& row = entry->second;
  row.change = static_cast<const ChangeHeader&>(change);
  row.group = std::move(group);
  row.is_terminating = change.is_terminating;
  row.cause = change.cause;
  if (change.is_bulk_deletion) bulk_row_ = change.id;
  if (form_ == HistoryListing::Form::kLastChanges) {
    NoteLastChange(change.key, change.id);
  } else {
    AddDetails(change, row);
  }
  if (lists_changes && is_automatic) rows_of_components_.push_back(change.id);
  if (row.group != nullptr && change.kind == ChangeKind::kDeleted && !options_.unfolds)
    FoldSweep(row);
  if (rows_.size() > options_.limit) DropOne();
}

void HistoryRows::AddUnlisted(const ObjectChange& change) {
  if (form_ == HistoryListing::Form::kChanges && selection_.MatchesAuthor(change.author) &&
      change.cause == nullptr &&
      HelmRecord::Of(selection_.keys.Parse(change.key).value_or(ObjectKey())))
    groups_.Add(change);
}

HistoryRow* HistoryRows::RowOf(int64_t change_id) {
  auto found = rows_.find(change_id);
  if (found == rows_.end()) {
    if (const int64_t* const row = row_of_companion_.Find(StrCat(change_id)))
      found = rows_.find(*row);
  }
  return found == rows_.end() ? nullptr : &found->second;
}

void HistoryRows::NoteLastChange(const std::string& key, int64_t row) {
  keys_of_row_[row].insert(row_of_key_.emplace(key, row).first->first);
}

void HistoryRows::ForgetLastChange(const std::string& key) {
  cut_of_others_ -= static_cast<int64_t>(cut_keys_.erase(base::Hash64(key, 0)));
  const auto last = row_of_key_.extract(key);
  if (!last) return;
  std::set<std::string_view>& keys = keys_of_row_.at(last.mapped());
  keys.erase(key);
  if (!keys.empty()) return;
  keys_of_row_.erase(last.mapped());
  rows_.erase(last.mapped());
}

// False: the selection leaves out the cause.
bool HistoryRows::FoldIntoCause(const ObjectChange& change) {
  HistoryRow* const row = RowOf(change.cause->id);
  if (row == nullptr) return selection_.MatchesKey(change.cause->key);  // then it was cut
  ++row->consequence_counts[{change.kind,
                             selection_.keys.Parse(change.key).value_or(ObjectKey()).Type()}];
  if (row->consequences.size() < kMaxListedInRow) row->consequences.push_back(change);
  return true;
}

// False: it is not a further deletion of a request that has a row.
bool HistoryRows::FoldIntoRequest(const ObjectChange& change) {
  if (!change.is_bulk_deletion || options_.unfolds || form_ == HistoryListing::Form::kVersions)
    return false;
  const auto row = rows_.find(bulk_row_);
  if (row == rows_.end() || row->second.change.revision != change.revision) return false;
  if (form_ == HistoryListing::Form::kLastChanges) {
    NoteLastChange(change.key, row->first);
  } else {
    AddCompanion(change, row->second);
  }
  return true;
}

// The API server deletes a collection one object at a time, each in a revision of its own. Those
// rows would push all others out of the listing, so beyond a few they become one.
void HistoryRows::FoldSweep(const HistoryRow& newest) {
  constexpr size_t kMaxRowsOfSweep = 20;
  if (newest.change.id == bulk_row_) return;
  const ObjectKey object = selection_.keys.Parse(newest.change.key).value_or(ObjectKey());
  const std::string name =
      StrCat(newest.group->first.id, " ", object.resource, " ", object.name_space);
  std::vector<int64_t>* sweep = sweeps_.Find(name);
  if (sweep == nullptr) sweep = sweeps_.Put(name, {});
  std::erase_if(*sweep, [this](int64_t id) { return !rows_.contains(id); });
  sweep->push_back(newest.change.id);
  HistoryRow& first = rows_.at(sweep->front());
  if (sweep->size() <= kMaxRowsOfSweep && first.companions.empty()) return;
  for (size_t i = 1; i < sweep->size(); ++i) {
    const auto folded = rows_.extract((*sweep)[i]);
    AddCompanion(folded.mapped().change, first);
    for (const auto& [what, count] : folded.mapped().consequence_counts)
      first.consequence_counts[what] += count;
    AppendListed(folded.mapped().consequences, first.consequences);
  }
  sweep->resize(1);
}

void HistoryRows::AddCompanion(const ChangeHeader& change, HistoryRow& row) {
  const std::optional<ObjectKey> object = selection_.keys.Parse(change.key);
  ++row.companion_counts[object ? object->Type() : ""];
  if (row.companions.size() < kMaxListedInRow) row.companions.push_back(change);
  if (object) row_of_companion_.Put(StrCat(change.id), row.change.id);
}

void HistoryRows::DropOne() {
  constexpr size_t kMaxCutKeys = 1'000'000;  // beyond them, the note on cut rows may be needless
  if (rows_of_components_.empty()) {
    const auto keys = keys_of_row_.extract(rows_.begin()->first);
    rows_.erase(rows_.begin());
    cut_of_others_ += keys ? std::ssize(keys.mapped()) : 1;
    if (!keys) return;
    for (const std::string_view key : keys.mapped()) {
      if (cut_keys_.size() < kMaxCutKeys) cut_keys_.insert(base::Hash64(key, 0));
      row_of_key_.erase(std::string(key));
    }
    return;
  }
  rows_.erase(rows_of_components_.front());
  rows_of_components_.pop_front();
  ++cut_of_components_;
}

void HistoryRows::AddDetails(const ObjectChange& change, HistoryRow& row) const {
  if (!change.after) return;
  const bool of_versions = form_ == HistoryListing::Form::kVersions;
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

namespace {

// A row whose advice cannot be read stays in the history, without any advice.
void NoteHelmAdvice(HistoryRow& row, std::vector<std::string>& notes) {
  const absl::StatusOr<HelmAdvice>& advice = row.group->helm_advice;
  if (advice.ok() && advice->undo_flags.empty()) return;
  std::string note =
      advice.ok() ? StrCat("Where Helm cannot reverse its own deployment, a dry run is advised. ",
                           kHelmWindowCaution)
                  : "Cannot tell how to reverse a Helm deployment: " +
                        std::string(advice.status().message());
  if (std::ranges::count(notes, note) == 0) notes.push_back(std::move(note));
  if (!advice.ok()) row.group = nullptr;
}

}  // namespace

HistoryListing HistoryRows::Take(const archive::ChangeSource& source) {
  groups_.FindHelmCommands(source, decoder_);
  for (const auto& [id, keys] : keys_of_row_) {
    HistoryRow& row = rows_.at(id);
    row.change.key = *keys.begin();
    ChangeHeader companion = row.change;
    for (auto key = std::next(keys.begin()); key != keys.end(); ++key) {
      companion.key = *key;
      AddCompanion(companion, row);
    }
  }
  HistoryListing history{.form = form_, .is_cut = cut_of_components_ + cut_of_others_ > 0};
  for (auto& [id, row] : rows_) {
    if (row.group != nullptr) NoteHelmAdvice(row, history.notes);
    history.rows.push_back(std::move(row));
  }
  if (cut_of_others_ > 0) {
    history.notes.push_back(
        form_ == HistoryListing::Form::kVersions
            ? "The earlier versions need a higher --limit."
            : StrCat(form_ == HistoryListing::Form::kChanges ? StrCat(cut_of_others_) : "The",
                     " earlier rows need a higher --limit."));
  }
  if (cut_of_components_ > 0)
    history.notes.push_back(
        StrCat(cut_of_components_,
               " changes by controllers and nodes, or of their objects, need a higher --limit."));
  return history;
}

}  // namespace pintle::server::undo
