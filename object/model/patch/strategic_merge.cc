// Strategic merge patch, with the results and the rejections of apimachinery's strategicpatch.
//
// A map is merged in this order: $patch, $retainKeys, each $setElementOrder/<list> with its list,
// and then field by field. Directives act only where the original has a map or a list to merge
// with. Elsewhere they stay in the result, and decoding reports them as unknown fields.
#include <algorithm>
#include <cmath>
#include <iterator>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"
#include "object/model/document/json_limits.h"
#include "object/model/document/json_write.h"
#include "object/model/document/path.h"
#include "object/model/patch/patch.h"
#include "object/text.h"

namespace pintle::model {
namespace {

constexpr std::string_view kPatch = "$patch";
constexpr std::string_view kRetainKeys = "$retainKeys";
constexpr std::string_view kSetElementOrder = "$setElementOrder";
constexpr std::string_view kDeleteFromPrimitiveList = "$deleteFromPrimitiveList";
// A patch may repeat a merge key, and each repetition walks the whole item again.
constexpr size_t kMaxMergedBytes = size_t{8} << 20;
// Up to this size, Go's stable sort is an insertion sort.
constexpr size_t kMaxUnorderedItems = 20;
// An error leaves out the items of a list or map that begin beyond this.
constexpr size_t kMaxPrintedBytes = 4096;

// Upstream has no reason and no better code than 500 for most patches that do not fit.
StatusError Unfit(std::string message) { return {.message = std::move(message)}; }

void AppendAsGoPrints(const Json& value, std::string& out) {
  if (value.is_primitive()) {
    out += value.is_string() ? value.get<std::string>() : value.is_null() ? "<nil>" : Dump(value);
    return;
  }
  out += value.is_object() ? "map[" : "[";
  for (auto it = value.begin(); it != value.end(); ++it) {
    if (it != value.begin()) out += ' ';
    if (out.size() > kMaxPrintedBytes) {
      out += "...";
      break;
    }
    if (value.is_object()) StrAppend(&out, it.key(), ":");
    AppendAsGoPrints(*it, out);
  }
  out += ']';
}

// As Go's %v prints it.
std::string PrintedByGo(const Json& value) {
  std::string out;
  AppendAsGoPrints(value, out);
  return out;
}

StatusError Unexpected(std::string_view wanted, const Json& value) {
  return Unfit(StrCat("expected a ", wanted, ", but received a ", value.type_name()));
}

StatusError LacksMergeKey(const Json& item, std::string_view merge_key) {
  if (!item.is_object()) return Unexpected("map", item);
  if (merge_key.empty()) return Unfit("cannot merge lists without merge key for struct");
  return Unfit(
      StrCat("map: ", PrintedByGo(item), " does not contain declared merge key: ", merge_key));
}

StatusError UnknownPatchType(const Json& map) {
  return Unfit(StrCat("unknown patch type: ", PrintedByGo(At(map, {kPatch})),
                      " in map: ", PrintedByGo(map)));
}

bool HasPatchDirective(const Json& value) { return value.is_object() && value.contains(kPatch); }

// "$setElementOrder/env" gives "env". `what` names the directive in the error.
Result<std::string> ListNameOf(const std::string& key, std::string_view directive,
                               std::string_view what) {
  if (key.size() == directive.size() || key[directive.size()] != '/')
    return BadRequest(StrCat("invalid patch format of ", what, " list"));
  return key.substr(directive.size() + 1);
}

// A new value has nothing to delete or replace, so each map with a $patch in it is left out.
void DropPatchDirectives(Json& value) {
  if (auto* items = value.get_ptr<Json::array_t*>()) std::erase_if(*items, HasPatchDirective);
  for (auto it = value.begin(); value.is_structured() && it != value.end();) {
    if (HasPatchDirective(*it)) {
      it = value.erase(it);
    } else {
      DropPatchDirectives(*it++);
    }
  }
}

bool HaveSameGoType(const Json& left, const Json& right) {
  return left.type() == right.type() || (left.is_number_integer() && right.is_number_integer());
}

Result<Done> CheckItemTypes(const Json& original, const Json& patch) {
  if (original.empty() && patch.empty()) return Unfit("no elements in any of the given slices");
  const Json& first = original.empty() ? patch.front() : original.front();
  if (first.is_array()) return PatchRejected();
  for (const Json* list : {&original, &patch}) {
    for (const Json& item : *list) {
      if (item.is_null() || !HaveSameGoType(first, item))
        return Unfit(StrCat("list element types are not identical: [", PrintedByGo(original), " ",
                            PrintedByGo(patch), "]"));
    }
  }
  return Done{};
}

// The text of what identifies an item: its merge key, or its value in a list of primitives. Empty
// if it has none.
std::string MergeKeyOf(const Json& item, std::string_view merge_key) {
  std::string key;
  if (!merge_key.empty()) {
    AppendJsonMember(item, merge_key, key);
  } else if (item.is_primitive()) {
    AppendJson(item, key);
  }
  return key;
}

struct KeyedItem {
  std::string key;
  Json value;
};
using KeyedItems = std::vector<KeyedItem>;

KeyedItems WithKeys(Json list, std::string_view merge_key) {
  KeyedItems items;
  items.reserve(list.size());
  for (Json& item : list) items.push_back({MergeKeyOf(item, merge_key), std::move(item)});
  return items;
}

Result<Done> RequireKeys(const KeyedItems& items, std::string_view merge_key) {
  for (const KeyedItem& item : items) {
    if (item.key.empty()) return LacksMergeKey(item.value, merge_key);
  }
  return Done{};
}

Json ValuesOf(KeyedItems items) {
  Json list = Json::array();
  for (KeyedItem& item : items) list.push_back(std::move(item.value));
  return list;
}

// Where each key first occurs in a list, so that merges are not quadratic.
class KeyPositions {
 public:
  explicit KeyPositions(std::span<const KeyedItem> items = {}) {
    for (const KeyedItem& item : items) Append(item.key);
  }

  void Append(const std::string& key) { positions_.try_emplace(key, size_++); }

  // -1 if it is absent.
  int Find(const std::string& key) const {
    const auto found = positions_.find(key);
    return found == positions_.end() ? -1 : found->second;
  }

 private:
  absl::flat_hash_map<std::string, int> positions_;
  int size_ = 0;
};

struct PlacedItem {
  KeyedItem* item;
  int wanted, stored;  // positions, or -1
};

// An item that is in neither order comes from a patch with an empty $setElementOrder. Upstream
// sorts it before whatever it is compared with, so the result depends on the sorting algorithm.
Result<Done> SortAsStored(std::vector<PlacedItem>& items) {
  if (std::ranges::all_of(items, [](const PlacedItem& each) { return each.stored >= 0; })) {
    std::ranges::stable_sort(items, {}, &PlacedItem::stored);
    return Done{};
  }
  if (items.size() > kMaxUnorderedItems)
    return BadRequest("invalid patch format of setElementOrder list");
  for (size_t i = 1; i < items.size(); ++i) {
    for (size_t j = i; j > 0 && (items[j - 1].stored < 0 || items[j].stored < items[j - 1].stored ||
                                 items[j].stored < 0);
         --j)
      std::swap(items[j], items[j - 1]);
  }
  return Done{};
}

// The items that `wanted` has are in its order, and the others in that of `stored`. The two are
// interleaved by where `stored` has both. Items with the same key end up next to each other.
Result<KeyedItems> InOrder(KeyedItems items, const KeyPositions& wanted,
                           const KeyPositions& stored) {
  std::vector<PlacedItem> listed, others;
  for (KeyedItem& item : items) {
    const PlacedItem placed{&item, wanted.Find(item.key), stored.Find(item.key)};
    (placed.wanted >= 0 ? listed : others).push_back(placed);
  }
  std::ranges::stable_sort(listed, {}, &PlacedItem::wanted);
  KUBE_RETURN_IF_ERROR(SortAsStored(others));
  // Upstream sorts a deletion last, if one has remained in a list that the patch itself has added.
  for (std::vector<PlacedItem>* part : {&listed, &others}) {
    std::stable_partition(part->begin(), part->end(), [](const PlacedItem& each) {
      return MergeKeyOf(each.item->value, kPatch) != R"("delete")";
    });
  }
  KeyedItems ordered;
  ordered.reserve(items.size());
  for (size_t i = 0, j = 0; i < others.size() || j < listed.size();) {
    const bool other_is_next = j == listed.size() || (i < others.size() && others[i].stored >= 0 &&
                                                      others[i].stored < listed[j].stored);
    ordered.push_back(std::move(other_is_next ? *others[i++].item : *listed[j++].item));
  }
  return ordered;
}

// Apart from its directives, the patch's list must be a subsequence of $setElementOrder. kubectl's
// patch is none if a merge key repeats at a distance, and merging it would lose an item.
Result<Done> CheckElementOrder(const Json& patch, const Json& order, std::string_view merge_key) {
  if (order.empty()) return Done{};
  auto next = order.begin();
  const auto mismatch = [&] {
    return Unfit(StrCat("The order in patch list:\n", PrintedByGo(patch), "\n doesn't match ",
                        kSetElementOrder, " list:\n", PrintedByGo(order), "\n"));
  };
  for (const Json& item : patch) {
    if (!merge_key.empty() && At(item, {kPatch}) == "delete") continue;
    if (next == order.end()) return mismatch();
    if (HasPatchDirective(item)) continue;
    const std::string key = MergeKeyOf(item, merge_key);
    if (key.empty()) return LacksMergeKey(item, merge_key);
    while (next != order.end() && MergeKeyOf(*next, merge_key) != key) ++next;
    if (next == order.end()) return mismatch();
    ++next;
  }
  return Done{};
}

Result<Done> ApplyRetainKeys(Json& original, Json& patch) {
  const auto found = patch.find(kRetainKeys);
  if (found == patch.end()) return Done{};
  const auto malformed = [] { return BadRequest("invalid patch format of retainKeys"); };
  if (!found->is_array()) return malformed();
  absl::flat_hash_set<std::string> retained;
  for (const Json& name : *found) {
    if (name.is_structured()) return malformed();
    if (name.is_string()) retained.insert(name.get<std::string>());
  }
  patch.erase(found);
  for (const auto& [name, value] : patch.items()) {
    const bool is_directive =
        name.starts_with(kSetElementOrder) || name.starts_with(kDeleteFromPrimitiveList);
    if (!value.is_null() && !is_directive && !retained.contains(name)) return malformed();
  }
  for (auto it = original.begin(); it != original.end();)
    it = retained.contains(it.key()) ? std::next(it) : original.erase(it);
  return Done{};
}

// What is known about a map of the original.
struct MergeTarget {
  const Definition* definition = nullptr;  // null: it is no struct, but a map or raw JSON
  bool is_stored = true;                   // false: an earlier item of the patch has added it

  const Field* Find(std::string_view name) const {
    return definition == nullptr ? nullptr : definition->FindField(name);
  }
  Result<MergeRule> RuleFor(std::string_view name) const {
    if (Find(name) != nullptr) return FindMergeRule(definition, name);
    if (definition == nullptr)
      return Unfit("merging an object in json but data type is not struct, instead is: map");
    return Unfit(StrCat("unable to find api field in struct ", definition->short_name,
                        " for the json field ", Quoted(name)));
  }
};

struct MergedList {
  KeyedItems items;
  // The original order as $setElementOrder sees it. Upstream changes the list in place, so new
  // items take the positions that deletions have freed at its end.
  KeyPositions positions;
};

class Merger {
 public:
  Result<Done> MergeMap(Json& original, Json patch, const MergeTarget& target);

 private:
  Result<Done> MergeOrderedList(Json& original, Json& patch, const std::string& directive,
                                const MergeTarget& target);
  Result<Done> MergeField(Json& original, const std::string& key, Json value,
                          const MergeTarget& target);
  // The lists have passed CheckItemTypes.
  Result<MergedList> MergeList(Json original, Json patch, const MergeRule& rule, bool is_stored);
  Result<MergedList> MergeMaps(KeyedItems items, KeyedItems patch, const MergeRule& rule,
                               bool is_stored);

  size_t merged_bytes_ = 0;
};

Result<Done> Merger::MergeMap(Json& original, Json patch, const MergeTarget& target) {
  if (const auto directive = patch.find(kPatch); directive != patch.end()) {
    const bool replaces = *directive == "replace";
    if (!replaces && *directive != "delete") return UnknownPatchType(patch);
    patch.erase(directive);
    original = replaces ? std::move(patch) : Json::object();
    return Done{};
  }
  KUBE_RETURN_IF_ERROR(ApplyRetainKeys(original, patch));
  std::vector<std::string> orders;
  for (const auto& [key, value] : patch.items()) {
    if (key.starts_with(kSetElementOrder)) orders.push_back(key);
  }
  for (const std::string& directive : orders)
    KUBE_RETURN_IF_ERROR(MergeOrderedList(original, patch, directive, target));
  for (auto it = patch.begin(); it != patch.end(); ++it)
    KUBE_RETURN_IF_ERROR(MergeField(original, it.key(), std::move(*it), target));
  return Done{};
}

// Takes the directive and its list out of `patch`.
Result<Done> Merger::MergeOrderedList(Json& original, Json& patch, const std::string& directive,
                                      const MergeTarget& target) {
  Json order = std::move(patch[directive]);
  patch.erase(directive);
  if (!order.is_array()) return Unexpected("list", order);
  KUBE_ASSIGN_OR_RETURN(const std::string name,
                        ListNameOf(directive, kSetElementOrder, "setElementOrder"));
  const bool was_there = original.contains(name), is_patched = patch.contains(name);
  Json before = was_there ? std::move(original[name]) : Json::array();
  Json changes = is_patched ? std::move(patch[name]) : Json::array();
  patch.erase(name);
  if (!before.is_array()) return Unexpected("list", before);
  if (!changes.is_array()) return Unexpected("list", changes);
  KUBE_ASSIGN_OR_RETURN(const MergeRule rule, target.RuleFor(name));
  if (target.Find(name)->shape != FieldShape::kList)
    return Unfit("expected slice or array type, but got: struct");
  KUBE_RETURN_IF_ERROR(CheckElementOrder(changes, order, rule.merge_key));
  if (!was_there && !is_patched) return Done{};
  KUBE_RETURN_IF_ERROR(CheckItemTypes(before, changes));
  for (const Json& item : before) {
    if (MergeKeyOf(item, rule.merge_key).empty()) return LacksMergeKey(item, rule.merge_key);
  }
  MergedList merged;
  if (was_there && is_patched && rule.merge_list) {
    KUBE_ASSIGN_OR_RETURN(merged,
                          MergeList(std::move(before), std::move(changes), rule, target.is_stored));
  } else {
    if (!was_there) DropPatchDirectives(changes);
    merged.items = WithKeys(std::move(before), rule.merge_key);
    merged.positions = KeyPositions(merged.items);
    if (is_patched) merged.items = WithKeys(std::move(changes), rule.merge_key);
  }
  const KeyedItems wanted = WithKeys(std::move(order), rule.merge_key);
  KUBE_RETURN_IF_ERROR(RequireKeys(merged.items, rule.merge_key));
  KUBE_RETURN_IF_ERROR(RequireKeys(wanted, rule.merge_key));
  KUBE_ASSIGN_OR_RETURN(KeyedItems ordered,
                        InOrder(std::move(merged.items), KeyPositions(wanted), merged.positions));
  original[name] = ValuesOf(std::move(ordered));
  return Done{};
}

// A $deleteFromPrimitiveList/<name> that is not for a list of primitives acts as <name> does, but
// adds no field.
Result<Done> Merger::MergeField(Json& original, const std::string& key, Json value,
                                const MergeTarget& target) {
  const bool deletes = key.starts_with(kDeleteFromPrimitiveList);
  std::string name = key;
  if (deletes) {
    KUBE_ASSIGN_OR_RETURN(name, ListNameOf(key, kDeleteFromPrimitiveList, "primitive"));
  }
  const Field* const stored_field = target.is_stored ? target.Find(name) : nullptr;
  if (value.is_object()) AddEmbeddedStruct(original, stored_field);
  const auto old = original.find(name);
  // Where Pintle stores an empty list, which is only a required one, upstream has null.
  const bool is_new =
      old == original.end() || !HaveSameGoType(*old, value) ||
      (stored_field != nullptr && stored_field->required && old->is_array() && old->empty());
  if (value.is_null() || is_new) {
    if (deletes && !value.is_null()) return Done{};
    RemoveNullMembers(value);
    if (value.is_null() || HasPatchDirective(value)) {
      original.erase(name);
      return Done{};
    }
    DropPatchDirectives(original[name] = std::move(value));
    return Done{};
  }
  MergeRule rule;
  if (value.is_structured()) {
    KUBE_ASSIGN_OR_RETURN(rule, target.RuleFor(name));
  }
  if (value.is_object() && target.Find(name)->patch_strategy != "replace")
    return MergeMap(*old, std::move(value), {rule.element, target.is_stored});
  if (!value.is_array() || !(rule.merge_list || deletes) || (old->empty() && value.empty())) {
    *old = std::move(value);
    return Done{};
  }
  KUBE_RETURN_IF_ERROR(CheckItemTypes(*old, value));
  if (deletes && !(old->empty() ? value : *old).front().is_object()) {
    const KeyPositions unwanted(WithKeys(std::move(value), {}));
    std::erase_if(old->get_ref<Json::array_t&>(),
                  [&](const Json& item) { return unwanted.Find(Dump(item)) >= 0; });
    return Done{};
  }
  KUBE_ASSIGN_OR_RETURN(MergedList merged,
                        MergeList(std::move(*old), std::move(value), rule, target.is_stored));
  *old = ValuesOf(std::move(merged.items));
  return Done{};
}

Result<MergedList> Merger::MergeList(Json original, Json patch, const MergeRule& rule,
                                     bool is_stored) {
  KeyedItems items = WithKeys(std::move(original), rule.merge_key);
  KeyedItems changes = WithKeys(std::move(patch), rule.merge_key);
  if (!rule.merge_key.empty() && (items.empty() ? changes : items).front().value.is_object())
    return MergeMaps(std::move(items), std::move(changes), rule, is_stored);
  const KeyPositions stored(items), wanted(changes);
  std::ranges::move(changes, std::back_inserter(items));
  KUBE_RETURN_IF_ERROR(RequireKeys(items, rule.merge_key));
  absl::flat_hash_set<std::string> seen;
  std::erase_if(items, [&](const KeyedItem& item) { return !seen.insert(item.key).second; });
  KUBE_ASSIGN_OR_RETURN(items, InOrder(std::move(items), wanted, stored));
  return MergedList{std::move(items), stored};
}

Result<MergedList> Merger::MergeMaps(KeyedItems items, KeyedItems patch, const MergeRule& rule,
                                     bool is_stored) {
  const size_t original_size = items.size();
  KeyedItems changes;
  KeyPositions deleted;
  bool replaces = false;
  for (KeyedItem& item : patch) {
    const auto directive = item.value.find(kPatch);
    if (directive != item.value.end() && *directive == "replace") {
      replaces = true;
    } else if (directive != item.value.end() && *directive != "delete") {
      return *directive == "merge" ? Unfit("merging lists cannot yet be specified in the patch")
                                   : UnknownPatchType(item.value);
    } else if (item.key.empty()) {
      return LacksMergeKey(item.value, rule.merge_key);
    } else if (directive != item.value.end()) {
      deleted.Append(item.key);
    } else {
      changes.push_back(std::move(item));
    }
  }
  std::erase_if(items, [&](const KeyedItem& item) { return deleted.Find(item.key) >= 0; });
  MergedList merged{.positions = KeyPositions(items)};
  if (replaces) items = std::exchange(changes, {});
  KUBE_RETURN_IF_ERROR(RequireKeys(items, rule.merge_key));
  const KeyPositions stored(items), wanted(changes);
  KeyPositions present = stored;
  const size_t kept = items.size();
  for (KeyedItem& change : changes) {
    const int found = present.Find(change.key);
    if (found < 0) {
      present.Append(change.key);
      if (items.size() < original_size) merged.positions.Append(change.key);
      items.push_back(std::move(change));
      continue;
    }
    const auto at = static_cast<size_t>(found);
    merged_bytes_ += MeasureJson(items[at].value).bytes;
    if (merged_bytes_ > kMaxMergedBytes)
      return PatchTooLarge("the patch merges into the same list items too often");
    KUBE_RETURN_IF_ERROR(
        MergeMap(items[at].value, std::move(change.value), {rule.element, is_stored && at < kept}));
  }
  KUBE_ASSIGN_OR_RETURN(merged.items, InOrder(std::move(items), wanted, stored));
  return merged;
}

bool IsWholeFloat(const Json& value) {
  if (!value.is_number_float()) return false;
  const double number = value.get<double>();
  return std::abs(number) < 0x1p53 && number == std::trunc(number);
}

bool HasWholeFloat(const Json& value) {
  return value.is_structured() ? std::any_of(value.begin(), value.end(), HasWholeFloat)
                               : IsWholeFloat(value);
}

void MakeWholeFloatsIntegers(Json& value) {
  if (IsWholeFloat(value)) value = value.get<int64_t>();
  if (value.is_structured()) std::for_each(value.begin(), value.end(), MakeWholeFloatsIntegers);
}

}  // namespace

Result<Json> StrategicMerge(Json document, const Json& patch, const Definition* definition) {
  KUBE_RETURN_IF_ERROR(Merger().MergeMap(document, patch, {definition}));
  // Upstream does not parse this result from text, so 2.0 is a valid integer here alone.
  if (HasWholeFloat(patch)) MakeWholeFloatsIntegers(document);
  return document;
}

}  // namespace pintle::model
