#include "object/model/ownership/merge.h"

#include <algorithm>
#include <set>
#include <unordered_map>
#include <unordered_set>
#include <utility>

#include "object/model/ownership/fields.h"

namespace pintle::model::ownership {
namespace {

constexpr size_t kMostProblems = 100;

// Null: the value is of the right type.
const char* ExpectedInstead(const Json& value, const ValueType& type) {
  if (type.field == nullptr) return nullptr;
  const FieldShape shape = type.element ? FieldShape::kSingle : type.field->shape;
  const FieldKind kind = type.field->kind;
  if (shape == FieldShape::kList) return value.is_array() ? nullptr : "list";
  if (shape == FieldShape::kMap || kind == FieldKind::kObject)
    return value.is_object() ? nullptr : "map";
  if (kind == FieldKind::kInteger || kind == FieldKind::kNumber)
    return value.is_number() ? nullptr : "numeric (int or float)";
  if (kind == FieldKind::kBoolean) return value.is_boolean() ? nullptr : "boolean";
  return kind != FieldKind::kString || value.is_string() ? nullptr : "string";
}

class ProblemFinder {
 public:
  std::vector<std::string> problems;

  void Visit(const Json& value, const ValueType& type, const std::string& path) {
    if (problems.size() >= kMostProblems) return;
    if (value.is_null() || (type.definition != nullptr && type.definition->either)) return;
    if (const char* expected = ExpectedInstead(value, type)) {
      problems.push_back(path + ": expected " + expected + ", got " + value.type_name());
      return;
    }
    const Field* whole = type.element ? nullptr : type.field;
    if (whole != nullptr && whole->shape == FieldShape::kList) return Items(value, type, path);
    const bool map = whole != nullptr && whole->shape == FieldShape::kMap;
    if (!value.is_object() || (type.definition == nullptr && !map)) return;
    for (const auto& [name, member] : value.items()) {
      const std::string below = path + "." + name;
      if (map || type.definition->partial || type.Names(name)) {
        Visit(member, type.Member(name), below);
      } else {
        problems.push_back(below + ": field not declared in schema");
      }
    }
  }

 private:
  void Items(const Json& value, const ValueType& type, const std::string& path) {
    const bool atomic = type.StructureOf(value) == Structure::kLeaf;
    std::set<std::string> seen;
    for (size_t i = 0; i < value.size(); ++i) {
      std::string why;
      const std::optional<std::string> element =
          atomic ? "i:" + std::to_string(i) : ItemElement(type, value[i], &why);
      if (!element) {
        problems.push_back(path + ": element " + std::to_string(i) + ": " + why);
        continue;
      }
      const std::string text = ElementText(*element);
      if (!seen.insert(*element).second)
        problems.push_back(path + ": duplicate entries for key " + text);
      Visit(value[i], type.Item(), path + text);
    }
  }
};

void MergeValue(Json& value, const Json& applied, const ValueType& type);

// Applied items in their order; the others keep their place relative to those that both have.
class ListMerge {
 public:
  ListMerge(Json& list, const ValueType& type) : list_(list), type_(type) {}

  // False when items cannot be told apart.
  bool Run(const Json& applied) {
    const auto old_elements = ItemElements(type_, list_);
    const auto new_elements = ItemElements(type_, applied);
    if (!old_elements || !new_elements) return false;
    applied_.insert(new_elements->begin(), new_elements->end());
    for (size_t i = 0; i < old_elements->size(); ++i) {
      const bool first = index_.emplace((*old_elements)[i], i).second;
      if (!first) repeated_.insert((*old_elements)[i]);
    }
    size_t shared = 0;  // in new_elements: the next one that both have
    for (size_t i = 0; i < applied.size(); ++i) {
      while (shared < new_elements->size() &&
             (shared < i || !index_.contains((*new_elements)[shared])))
        ++shared;
      const std::string* next = shared < new_elements->size() ? &(*new_elements)[shared] : nullptr;
      TakeOthers(*old_elements, next);
      TakeApplied((*new_elements)[i], applied[i]);
    }
    TakeOthers(*old_elements, nullptr);
    list_ = std::move(merged_);
    return true;
  }

 private:
  // Up to the item that comes next of those that both have.
  void TakeOthers(const std::vector<std::string>& elements, const std::string* next) {
    for (; at_ < elements.size(); ++at_) {
      if (next != nullptr && elements[at_] == *next) return;
      if (!applied_.contains(elements[at_])) merged_.push_back(std::move(list_[at_]));
    }
  }

  void TakeApplied(const std::string& element, const Json& applied) {
    const auto old = index_.find(element);
    // Which of several with one key would be meant? The applied one takes the place of all.
    if (old == index_.end() || repeated_.contains(element)) {
      merged_.push_back(applied);
      return;
    }
    merged_.push_back(std::move(list_[old->second]));
    MergeValue(merged_.back(), applied, type_.Item());
  }

  Json& list_;
  const ValueType& type_;
  std::unordered_set<std::string_view> applied_, repeated_;
  std::unordered_map<std::string_view, size_t> index_;
  size_t at_ = 0;  // in the list
  Json merged_ = Json::array();
};

void MergeValue(Json& value, const Json& applied, const ValueType& type) {
  // A null says nothing about the members or items that are there.
  if (applied.is_null() && !value.empty() && type.StructureOf(value) != Structure::kLeaf) return;
  const Structure structure = type.StructureOf(applied);
  if (structure == Structure::kMembers && value.is_object() && applied.is_object()) {
    for (const auto& [name, member] : applied.items()) {
      const auto found = value.find(name);
      if (found == value.end()) {
        value.emplace(name, member);
      } else {
        MergeValue(*found, member, type.Member(name));
      }
    }
    return;
  }
  const bool lists = value.is_array() && applied.is_array();
  if (structure == Structure::kItems && lists && ListMerge(value, type).Run(applied)) return;
  value = applied;
}

// With each object that is a member of another one, when something below it is in the set.
void AddNamedParents(FieldSet& node, const ValueType& type) {
  for (auto child = node.begin(); child != node.end(); ++child) {
    if (child.key() == "." || child->empty()) continue;
    AddNamedParents(*child, type.Below(child.key()));
    if (child.key().starts_with("f:") && type.Names(child.key().substr(2)))
      (*child)["."] = Json::object();
  }
}

FieldSet WithNamedParents(FieldSet set, const Definition* definition) {
  AddNamedParents(set, {definition, nullptr, false});
  if (const auto metadata = set.find("f:metadata"); metadata != set.end() && metadata->size() > 1)
    metadata->erase(".");  // an object without its name is none
  return set;
}

// False when nothing is left of the value. Members that lost all that was in them become null: they
// are somebody's still.
bool RemoveFrom(Json& value, const FieldSet& gone, const ValueType& type) {
  const Structure structure = type.StructureOf(value);
  if (structure == Structure::kLeaf || value.empty()) return !value.is_null();
  if (structure == Structure::kMembers) {
    for (const auto& [element, below] : gone.items()) {
      if (!element.starts_with("f:")) continue;
      const auto found = value.find(element.substr(2));
      if (found == value.end()) continue;
      if (IsMember(below)) {
        value.erase(found);
      } else if (!RemoveFrom(*found, below, type.Below(element))) {
        *found = nullptr;
      }
    }
    return !value.empty();
  }
  Json kept = Json::array();
  for (Json& item : value) {
    const std::optional<std::string> element = ItemElement(type, item);
    const auto below = element ? gone.find(*element) : gone.end();
    if (below != gone.end()) {
      if (IsMember(*below)) continue;
      RemoveFrom(item, *below, type.Item());
    }
    kept.push_back(std::move(item));
  }
  value = std::move(kept);
  return !value.empty();
}

FieldSet PathsOf(const Json& object, const Definition* definition) {
  return WithNamedParents(FieldsOf(object, definition), definition);
}

FieldSet Minus(FieldSet set, const FieldSet& gone) {
  Remove(set, gone);
  return set;
}

// Whether CollapseAtomic would change the set.
bool EntersAtomic(FrozenValue set, const ValueType& type) {
  std::string buffer;
  for (const FrozenValue child : set) {
    if (!child.has_parts()) continue;
    const ValueType below = type.Below(child.name(buffer));
    if (below.field == nullptr) continue;
    if (below.StructureOf(nullptr) == Structure::kLeaf || EntersAtomic(child, below)) return true;
  }
  return false;
}

}  // namespace

std::vector<std::string> ProblemsOf(const Json& applied, const Definition* definition) {
  ProblemFinder finder;
  finder.Visit(applied, {definition, nullptr, false}, "");
  return std::move(finder.problems);
}

void Merge(Json& object, const Json& applied, const Definition* definition) {
  MergeValue(object, applied, {definition, nullptr, false});
}

void Prune(Json& object, const std::string& api_version, const VersionedSet& last,
           std::vector<VersionedSet> kept, const ConvertObject& convert) {
  const auto in_last_version = [&](const VersionedSet& each) {
    return each.api_version == last.api_version;
  };
  std::stable_partition(kept.begin(), kept.end(), in_last_version);
  // Mostly what was applied is applied again.
  if (in_last_version(kept.front()) && Minus(last.fields, kept.front().fields).empty()) return;
  std::string version = api_version;
  Json pruned;
  const auto convert_to = [&](const std::string& wanted) {
    if (wanted == version) return;
    convert(object, version, wanted);
    if (!pruned.is_null()) convert(pruned, version, wanted);
    version = wanted;
  };
  // First without all that was applied last; what anybody owns is put back, and then what nobody
  // ever owned, as long as its item or object is there still.
  const FieldSet mine = WithNamedParents(last.fields, last.definition);
  const Json whole = object;
  convert_to(last.api_version);
  const Json in_last = object;
  pruned = object;
  RemoveFrom(pruned, mine, {last.definition});
  for (const VersionedSet& owned : kept) {
    convert_to(owned.api_version);
    FieldSet stays = PathsOf(pruned, owned.definition);
    Add(stays, WithNamedParents(owned.fields, owned.definition));
    pruned = object;
    RemoveFrom(pruned, Minus(PathsOf(object, owned.definition), stays), {owned.definition});
  }
  convert_to(last.api_version);
  const FieldSet gone =
      Common(Minus(PathsOf(in_last, last.definition), PathsOf(pruned, last.definition)), mine);
  object = gone.empty() ? whole : in_last;
  if (gone.empty()) return;
  RemoveFrom(object, gone, {last.definition});
  if (last.api_version != api_version) convert(object, last.api_version, api_version);
}

void CollapseAtomic(FieldSet& set, const ValueType& type) {
  if (const std::optional<FrozenValue> frozen = FrozenOf(set)) {
    if (!EntersAtomic(*frozen, type)) return;
    ThawAll(set);  // or each level would look again
  }
  for (auto child = set.begin(); child != set.end(); ++child) {
    if (child.key() == "." || child->empty()) continue;
    const ValueType below = type.Below(child.key());
    if (below.field != nullptr && below.StructureOf(nullptr) == Structure::kLeaf)
      *child = Json::object();
    if (below.field != nullptr) CollapseAtomic(*child, below);
  }
}

}  // namespace pintle::model::ownership
