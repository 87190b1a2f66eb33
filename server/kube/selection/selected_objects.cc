#include "server/kube/selection/selected_objects.h"

#include <optional>
#include <string>
#include <utility>

#include "object/json_selectors.h"
#include "object/model/document/path.h"
#include "server/kube/storage/read_range.h"

namespace pintle::server::kube {
namespace {

constexpr int64_t kMaxScannedObjects = 16;

// Those that an index can narrow by. Every match satisfies them.
std::vector<LabelSelector::Requirement> NarrowingRequirements(const Json& selector) {
  using enum LabelSelector::Operator;
  std::vector<LabelSelector::Requirement> all;
  for (const auto& [key, value] : At(selector, {"matchLabels"}).items()) {
    if (value.is_string())
      all.push_back({.key = key, .op = kIn, .values = {value.get<std::string>()}});
  }
  for (const Json& each : At(selector, {"matchExpressions"})) {
    const std::string op = StringAt(each, {"operator"});
    std::vector<std::string> values;
    for (const Json& value : At(each, {"values"})) values.push_back(StringAt(value, {}));
    if (op == "In" || op == "Exists")
      all.push_back({.key = StringAt(each, {"key"}),
                     .op = op == "In" ? kIn : kExists,
                     .values = {values.begin(), values.end()}});
  }
  return all;
}

// nullopt: the range has to be scanned.
std::optional<std::vector<std::string>> CandidateKeys(const StoreView& view,
                                                      const Resource& resource, kv::KeyRange range,
                                                      const Json& selector, IndexSet& indexes,
                                                      net::Executor& executor) {
  const std::vector<LabelSelector::Requirement> requirements = NarrowingRequirements(selector);
  const auto all = view.Range({.range = range, .count_only = true});
  if (requirements.empty() || !all.ok() || all->count <= kMaxScannedObjects) return std::nullopt;
  const std::shared_ptr<CollectionIndex> index = indexes.Of(resource);
  index->RunOn(indexes.HomeOr(executor));
  for (std::vector<std::string> keys;;) {
    std::optional<Candidates> found =
        index->Find(requirements, range, view.revision(), ObjectTable::kMaxExamined).candidates;
    if (!found) return std::nullopt;
    for (Candidates::Candidate& each : found->sorted) keys.push_back(std::move(each.key));
    if (!found->next_key) return keys;
    range.key = *std::move(found->next_key);
  }
}

}  // namespace

Result<std::vector<Json>> ReadSelected(const StoreView& view, const Resource& resource,
                                       std::string_view name_space, const Json& selector,
                                       IndexSet* indexes, net::Executor* executor) {
  std::vector<kv::KeyRange> ranges = {CollectionRange(resource, name_space)};
  if (auto keys = indexes == nullptr ? std::nullopt
                                     : CandidateKeys(view, resource, ranges.front(), selector,
                                                     *indexes, *executor)) {
    ranges.clear();
    for (const std::string& key : *keys) ranges.push_back({key, ""});
  }
  std::vector<Json> selected;
  for (kv::KeyRange& range : ranges) {
    KUBE_ASSIGN_OR_RETURN(std::vector<Stored> objects, ReadRange(view, resource, std::move(range)));
    for (Stored& each : objects) {
      if (SelectorMatches(selector, At(each.object, {"metadata", "labels"})))
        selected.push_back(std::move(each.object));
    }
  }
  return selected;
}

}  // namespace pintle::server::kube
