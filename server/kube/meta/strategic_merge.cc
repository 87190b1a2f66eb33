// The rules, in apimachinery's order (strategicpatch.mergeMap): $patch, $retainKeys,
// $setElementOrder/<list>, $deleteFromPrimitiveList/<list>, then field by field.
#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "object/text.h"
#include "server/kube/document/path.h"
#include "server/kube/meta/patch.h"
#include "server/kube/openapi/decode.h"
#include "server/kube/openapi/json_write.h"

namespace pintle::server::kube {
namespace {

constexpr std::string_view kPatch = "$patch";
constexpr std::string_view kRetainKeys = "$retainKeys";
constexpr std::string_view kSetElementOrder = "$setElementOrder/";
constexpr std::string_view kDeleteFromPrimitiveList = "$deleteFromPrimitiveList/";
// A patch may repeat a merge key, and each repetition walks the whole item again.
constexpr size_t kMaxMergedBytes = size_t{8} << 20;

StatusError Unfit(std::string_view detail) {
  return InvalidKind("", "", "",
                     {{FieldError::Type::kInvalid, "patch", StrCat("Invalid value: ", detail)}});
}

class ListIndex;

class Merger {
 public:
  Result<Json> MergeMap(Json original, Json patch, const Definition* definition, int depth);

 private:
  using Items = std::vector<Json>;

  Result<Done> RetainKeys(Json& original, Json& patch);
  Result<Done> OrderedLists(Json& original, Json& patch, const Definition* definition, int depth);
  Result<Done> DeletionLists(Json& original, Json& patch);
  Result<Done> MergeField(Json& original, const std::string& name, Json value,
                          const Definition* definition, int depth);
  Result<Json> MergeList(Json original, Json patch, const MergeRule& rule, int depth);
  Result<Json> MergeListUnordered(Json original, Json patch, const MergeRule& rule, int depth,
                                  std::optional<ListIndex>& patch_index);
  Result<Json> SpecialItems(Json original, Json patch, const MergeRule& rule, Json& ordinary_patch,
                            bool& replaced);

  size_t merged_bytes_ = 0;
};

// New values carry no directives; nulls in them mean nothing.
Json WithoutDirectives(const Json& value) {
  if (value.is_object()) {
    Json out = Json::object();
    for (const auto& [name, child] : value.items()) {
      if (name == kPatch || name == kRetainKeys || name.starts_with(kSetElementOrder) ||
          name.starts_with(kDeleteFromPrimitiveList) || child.is_null())
        continue;
      out[name] = WithoutDirectives(child);
    }
    return out;
  }
  if (value.is_array()) {
    Json out = Json::array();
    for (const Json& child : value) {
      const bool deletion = child.is_object() && child.value("$patch", Json()) == "delete";
      const bool replacement = child.is_object() && child.value("$patch", Json()) == "replace";
      if (!deletion && !replacement) out.push_back(WithoutDirectives(child));
    }
    return out;
  }
  return value;
}

// Finds list items by merge key, or by value if there is none, so that merges are not quadratic.
class ListIndex {
 public:
  explicit ListIndex(const Json& list, std::string_view merge_key = {}) : merge_key_(merge_key) {
    for (const Json& item : list) Append(item);
  }

  void Append(const Json& item) {
    if (std::string key = KeyOf(item); !key.empty()) positions_.try_emplace(std::move(key), size_);
    ++size_;
  }

  // The position of the first such item, or -1.
  int Find(const Json& item) const {
    const auto found = positions_.find(KeyOf(item));
    return found == positions_.end() ? -1 : found->second;
  }

 private:
  std::string KeyOf(const Json& item) const {
    if (merge_key_.empty()) return Dump(item);
    std::string key;
    AppendJsonMember(item, merge_key_, key);
    return key;
  }

  const std::string merge_key_;
  absl::flat_hash_map<std::string, int> positions_;
  int size_ = 0;
};

void EraseListed(Json& list, const ListIndex& unwanted) {
  std::erase_if(list.get_ref<Json::array_t&>(),
                [&](const Json& item) { return unwanted.Find(item) >= 0; });
}

// The patch's items in the order of `patch_index`, the server's own in the order they had, woven
// together by where the server had both.
Json InOrder(Json merged, const ListIndex& patch_index, const ListIndex& server_index) {
  struct Placed {
    Json* item;
    int in_patch, in_server;
  };
  std::vector<Placed> listed, others;
  for (Json& item : merged) {
    const Placed placed{&item, patch_index.Find(item), server_index.Find(item)};
    (placed.in_patch >= 0 ? listed : others).push_back(placed);
  }
  std::ranges::stable_sort(listed, {}, &Placed::in_patch);
  std::ranges::stable_sort(others, {}, &Placed::in_server);
  Json out = Json::array();
  size_t i = 0, j = 0;
  while (i < others.size() || j < listed.size()) {
    bool take_other = j == listed.size();
    if (i < others.size() && j < listed.size()) {
      const int other_at = others[i].in_server;
      const int listed_at = listed[j].in_server;
      take_other = other_at >= 0 && listed_at >= 0 && other_at < listed_at;
    }
    out.push_back(std::move(take_other ? *others[i++].item : *listed[j++].item));
  }
  return out;
}

Result<Json> CheckMergeKeys(const Json& list, const MergeRule& rule) {
  if (rule.merge_key.empty()) return Json();
  for (const Json& item : list) {
    if (!item.is_object() || !item.contains(rule.merge_key))
      return Unfit(StrCat(Dump(item), ": does not contain declared merge key: ", rule.merge_key));
  }
  return Json();
}

Result<Json> Merger::MergeMap(Json original, Json patch, const Definition* definition, int depth) {
  if (depth > kMaxJsonDepth) return BadRequest("patch is nested too deeply");
  if (const auto directive = patch.find(kPatch); directive != patch.end()) {
    const Json kind = *directive;
    patch.erase(directive);
    if (kind == "delete") return Json(Json::object());
    if (kind == "replace") return WithoutDirectives(patch);
    if (kind != "merge")
      return Unfit(StrCat(Dump(kind), ": Unknown patch type found: ", Dump(kind)));
  }
  KUBE_RETURN_IF_ERROR(RetainKeys(original, patch));
  KUBE_RETURN_IF_ERROR(OrderedLists(original, patch, definition, depth));
  KUBE_RETURN_IF_ERROR(DeletionLists(original, patch));
  for (auto it = patch.begin(); it != patch.end(); ++it)
    KUBE_RETURN_IF_ERROR(MergeField(original, it.key(), std::move(*it), definition, depth));
  return original;
}

Result<Done> Merger::RetainKeys(Json& original, Json& patch) {
  const auto found = patch.find(kRetainKeys);
  if (found == patch.end()) return Done{};
  const Json retained = *found;
  patch.erase(found);
  if (!retained.is_array()) return Unfit(StrCat(Dump(retained), ": invalid $retainKeys"));
  const ListIndex index(retained);
  const auto listed = [&](const std::string& name) { return index.Find(name) >= 0; };
  for (const auto& [name, value] : patch.items()) {
    if (!value.is_null() && !name.starts_with('$') && !listed(name))
      return Unfit(StrCat(Quoted(name), ": not in the $retainKeys list"));
  }
  for (auto it = original.begin(); it != original.end();)
    it = listed(it.key()) ? std::next(it) : original.erase(it);
  return Done{};
}

Result<Done> Merger::OrderedLists(Json& original, Json& patch, const Definition* definition,
                                  int depth) {
  std::vector<std::string> directives;
  for (const auto& [name, value] : patch.items()) {
    if (name.starts_with(kSetElementOrder)) directives.push_back(name);
  }
  for (const std::string& directive : directives) {
    const std::string field = directive.substr(kSetElementOrder.size());
    const Json order = std::move(patch[directive]);
    patch.erase(directive);
    const MergeRule rule = FindMergeRule(definition, field);
    const Json& server = At(original, {field});
    const Json& changes = At(patch, {field});
    if (!order.is_array() || !(changes.is_array() || changes.is_null()) ||
        !(server.is_array() || server.is_null()))
      return Unfit(StrCat(Dump(order), ": invalid $setElementOrder for ", field));
    if (!rule.merge_list) continue;  // an atomic list: the patch's value stands for itself
    KUBE_RETURN_IF_ERROR(CheckMergeKeys(order, rule));
    const ListIndex order_index(order, rule.merge_key);
    for (const Json& item : changes) {
      const bool deletion = item.is_object() && item.value("$patch", Json()) == "delete";
      if (!deletion && order_index.Find(item) < 0)
        return Unfit(StrCat(Dump(order), ": the order in patch list doesn't match the ", directive,
                            " list"));
    }
    // A null for the list deletes it; that is a matter of the field itself.
    if (patch.contains(field) && changes.is_null()) continue;
    if (server.is_null() && changes.is_null()) continue;
    const ListIndex server_index(server, rule.merge_key);
    Json& list = original[field];
    if (list.is_null()) list = Json::array();
    std::optional<ListIndex> unused;
    KUBE_ASSIGN_OR_RETURN(Json merged, MergeListUnordered(std::move(list), std::move(patch[field]),
                                                          rule, depth, unused));
    list = InOrder(std::move(merged), order_index, server_index);
    patch.erase(field);
  }
  return Done{};
}

Result<Done> Merger::DeletionLists(Json& original, Json& patch) {
  for (auto it = patch.begin(); it != patch.end();) {
    if (!it.key().starts_with(kDeleteFromPrimitiveList)) {
      ++it;
      continue;
    }
    const std::string field = it.key().substr(kDeleteFromPrimitiveList.size());
    const Json gone = *it;
    it = patch.erase(it);
    if (!gone.is_array()) return Unfit(StrCat(Dump(gone), ": invalid deletion list"));
    const auto list = original.find(field);
    if (list == original.end() || !list->is_array()) continue;
    EraseListed(*list, ListIndex(gone));
  }
  return Done{};
}

Result<Done> Merger::MergeField(Json& original, const std::string& name, Json value,
                                const Definition* definition, int depth) {
  if (value.is_null()) {
    original.erase(name);
    return Done{};
  }
  const auto old = original.find(name);
  if (old == original.end() || old->type() != value.type()) {
    original[name] = WithoutDirectives(value);
    return Done{};
  }
  const MergeRule rule = FindMergeRule(definition, name);
  if (value.is_object()) {
    KUBE_ASSIGN_OR_RETURN(*old,
                          MergeMap(std::move(*old), std::move(value), rule.element, depth + 1));
  } else if (value.is_array() && rule.merge_list) {
    KUBE_ASSIGN_OR_RETURN(*old, MergeList(std::move(*old), std::move(value), rule, depth));
  } else {
    *old = value.is_array() ? WithoutDirectives(value) : std::move(value);
  }
  return Done{};
}

Result<Json> Merger::MergeList(Json original, Json patch, const MergeRule& rule, int depth) {
  const ListIndex server_index(original, rule.merge_key);
  std::optional<ListIndex> patch_index;
  KUBE_ASSIGN_OR_RETURN(Json merged, MergeListUnordered(std::move(original), std::move(patch), rule,
                                                        depth, patch_index));
  return InOrder(std::move(merged), *patch_index, server_index);
}

// `patch_index` (out): of the patch's items that are no directives.
Result<Json> Merger::MergeListUnordered(Json original, Json patch, const MergeRule& rule, int depth,
                                        std::optional<ListIndex>& patch_index) {
  bool replaced = false;
  Json ordinary_patch;
  KUBE_ASSIGN_OR_RETURN(Json merged, SpecialItems(std::move(original), std::move(patch), rule,
                                                  ordinary_patch, replaced));
  patch_index.emplace(ordinary_patch, rule.merge_key);
  if (replaced) return merged;
  KUBE_RETURN_IF_ERROR(CheckMergeKeys(ordinary_patch, rule));
  ListIndex index(merged, rule.merge_key);
  for (Json& item : ordinary_patch) {
    const int at = index.Find(item);
    if (at < 0) {
      merged.push_back(WithoutDirectives(item));
      index.Append(merged.back());
    } else if (!rule.merge_key.empty()) {
      Json& target = merged[static_cast<size_t>(at)];
      merged_bytes_ += MeasureJson(target).bytes;
      if (merged_bytes_ > kMaxMergedBytes)
        return PatchTooLarge("the patch merges into the same list items too often");
      KUBE_ASSIGN_OR_RETURN(target,
                            MergeMap(std::move(target), std::move(item), rule.element, depth + 1));
    }
  }
  return merged;
}

Result<Json> Merger::SpecialItems(Json original, Json patch, const MergeRule& rule,
                                  Json& ordinary_patch, bool& replaced) {
  ordinary_patch = Json::array();
  ListIndex deleted(Json::array(), rule.merge_key);
  bool deletes = false;
  for (Json& item : patch) {
    const auto directive = item.is_object() ? item.find(kPatch) : item.end();
    if (!item.is_object() || directive == item.end()) {
      ordinary_patch.push_back(std::move(item));
    } else if (*directive == "replace") {
      replaced = true;
    } else if (*directive == "delete") {
      if (rule.merge_key.empty() || !item.contains(rule.merge_key))
        return Unfit(StrCat(Dump(item), ": does not contain declared merge key: ", rule.merge_key));
      deleted.Append(item);
      deletes = true;
    } else if (*directive == "merge") {
      item.erase(directive);
      ordinary_patch.push_back(std::move(item));
    } else {
      return Unfit(StrCat(Dump(*directive), ": Unknown patch type found: ", Dump(*directive)));
    }
  }
  if (replaced) return WithoutDirectives(ordinary_patch);
  if (deletes) EraseListed(original, deleted);
  return original;
}

}  // namespace

Result<Json> StrategicMerge(Json document, const Json& patch, const Definition* definition) {
  return Merger().MergeMap(std::move(document), patch, definition, 0);
}

}  // namespace pintle::server::kube
