#include "tests/sim/archive_change_checks.h"

#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/status_macros.h"

namespace pintle::sim {
namespace {

using server::archive::Change;
using server::archive::ChangeQuery;
using server::archive::ChangeSource;

// An empty value is an absent key.
struct ModelEdit {
  int64_t revision = 0;
  std::string key;
  std::string before;
  std::string after;

  auto operator<=>(const ModelEdit&) const = default;
};
using ModelEdits = std::vector<ModelEdit>;

ModelEdit EditOf(const Change& change, const kv::KeyValue* before) {
  return {change.id.revision.main, std::string(change.pair.key),
          before == nullptr ? "" : PairText(*before),
          change.pair.version == 0 ? "" : PairText(change.pair)};
}

ModelEdits EditsInModel(const History& history, const ChangeQuery& query) {
  ModelEdits edits;
  for (int64_t revision = query.after + 1; revision <= query.through; ++revision) {
    ModelPairs before = *history.Find(revision - 1)->pairs;
    ModelPairs after = *history.Find(revision)->pairs;
    for (const auto& [key, value] : before) after.try_emplace(key);
    for (const auto& [key, value] : after) {
      if (query.keys(key) && before[key] != value)
        edits.push_back({revision, key, before[key], value});
    }
  }
  return edits;
}

absl::Status CompareEdits(const std::string& subject, ModelEdits read, ModelEdits expected) {
  if (!std::ranges::is_sorted(read, {}, &ModelEdit::revision))
    return absl::InternalError(subject + " are out of order");
  std::ranges::sort(read);
  if (read == expected) return absl::OkStatus();
  read.push_back({.key = "nothing"});
  expected.push_back({.key = "nothing"});
  const auto text = [](const ModelEdit& edit) {
    return absl::StrCat(edit.key, " at ", edit.revision, " (", edit.before, " > ", edit.after, ")");
  };
  const auto [found, wanted] = std::ranges::mismatch(read, expected);
  return absl::InternalError(
      absl::StrCat(subject, " have ", text(*found), " instead of ", text(*wanted)));
}

absl::Status CheckForward(const ChangeSource& source, const ChangeQuery& query,
                          const ModelEdits& expected) {
  ModelEdits read;
  const auto add = [&](const Change& change, const kv::KeyValue* before) {
    read.push_back(EditOf(change, before));
    return absl::OkStatus();
  };
  const auto always = [](const Change&) { return true; };
  PINTLE_ASSIGN_OR_RETURN(const auto extent, source.ReadEdits(query, always, add));
  if (!extent.gaps.empty()) return absl::InternalError("the changes have a gap");
  return CompareEdits("the changes", read, expected);
}

absl::Status CheckBackward(const ChangeSource& source, const ChangeQuery& query,
                           bool only_deletions, ModelEdits expected) {
  for (ModelEdit& edit : expected) edit.before.clear();
  if (only_deletions) std::erase_if(expected, [](const auto& edit) { return !edit.after.empty(); });
  ModelEdits read;
  const auto add = [&](const Change& change) {
    read.push_back(EditOf(change, nullptr));
    return true;
  };
  PINTLE_RETURN_IF_ERROR(source.ReadBackward(query, only_deletions, add).status());
  std::ranges::reverse(read);
  return CompareEdits("the changes in reverse", read, expected);
}

}  // namespace

absl::Status CheckArchivedChanges(const ChangeSource& source, const History& history, int64_t after,
                                  int64_t through, SimRandom& random) {
  const uint64_t digits = random.Below(2) == 0 ? random.Next() : uint64_t{1} << random.Below(10);
  const auto matches = [digits](std::string_view key) {
    return (digits >> (key.back() - '0')) % 2 == 1;
  };
  const ChangeQuery query{.keys = matches, .after = after, .through = through};
  const ModelEdits edits = EditsInModel(history, query);
  PINTLE_RETURN_IF_ERROR(CheckForward(source, query, edits));
  PINTLE_RETURN_IF_ERROR(
      CheckBackward(source, query, /*only_deletions=*/random.Below(2) == 0, edits));
  ModelPairs expected = *history.Find(through)->pairs;
  std::erase_if(expected, [&](const auto& pair) { return !matches(pair.first); });
  PINTLE_ASSIGN_OR_RETURN(const server::archive::Values values, source.ValuesAt(through, matches));
  ModelPairs read;
  for (const auto& [key, pair] : values) read[key] = PairText(pair);
  return read == expected ? absl::OkStatus() : absl::InternalError("the last values differ");
}

}  // namespace pintle::sim
