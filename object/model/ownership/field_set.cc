#include "object/model/ownership/field_set.h"

#include "object/model/document/json_limits.h"
#include "object/model/document/json_write.h"

namespace pintle::model::ownership {
namespace {

constexpr std::string_view kSelf = ".";

size_t ChildrenOf(const FieldSet& node) { return node.size() - node.count(kSelf); }

void EraseSelf(FieldSet& node) {
  if (const auto self = node.find(kSelf); self != node.end()) node.erase(self);
}

// Writes down whether the node's own path is in the set. False: nothing is left of the node.
bool SettleNode(FieldSet& node, bool member) {
  if (ChildrenOf(node) == 0) {
    EraseSelf(node);
    return member;
  }
  if (member) {
    node[kSelf] = Json::object();
  } else {
    EraseSelf(node);
  }
  return true;
}

void AddNode(FieldSet& node, const FieldSet& more) {
  const bool member = IsMember(node) || IsMember(more);
  Add(node, more);
  SettleNode(node, member);
}

bool RemoveNode(FieldSet& node, const FieldSet& gone) {
  const bool member = IsMember(node) && !IsMember(gone);
  Remove(node, gone);
  return SettleNode(node, member);
}

void VisitBelow(const FieldSet& node, const std::string& prefix,
                const std::function<void(const std::string&)>& visit) {
  for (const auto& [element, child] : node.items()) {
    if (element != kSelf && IsMember(child)) visit(prefix + ElementText(element));
  }
  for (const auto& [element, child] : node.items()) {
    if (element != kSelf && !child.empty()) VisitBelow(child, prefix + ElementText(element), visit);
  }
}

// The values within elements are not looked into: one that is none matches no field.
bool IsElement(std::string_view element) {
  if (element.size() < 3 || element[1] != ':') return element == "f:";
  switch (element[0]) {
    case 'k':
      return element[2] == '{' && element.back() == '}';
    case 'i':
      return element.find_first_not_of("0123456789", 2) == std::string::npos;
    default:
      return true;
  }
}

bool IsTree(FrozenValue node) {
  for (const FrozenValue child : node) {
    if (!child.is_object()) return false;
    const std::string_view element =
        child.escaped_name();  // IsElement reads no character that is ever escaped
    if (element != kSelf && (!IsElement(element) || (child.has_parts() && !IsTree(child))))
      return false;
  }
  return true;
}

bool IsTree(const Json& json, int depth) {
  if (!json.is_object() || depth > kMaxJsonDepth) return false;
  if (const auto frozen = FrozenOf(json); frozen && depth + frozen->depth() <= kMaxJsonDepth) {
    static const char kIsTree = 0;
    return frozen->Holds(&kIsTree, [&] { return IsTree(*frozen); });
  }
  for (const auto& [element, child] : json.items()) {
    if (element == kSelf ? !child.is_object() : !IsElement(element) || !IsTree(child, depth + 1))
      return false;
  }
  return true;
}

}  // namespace

bool IsMember(const FieldSet& node) { return node.empty() || node.contains(kSelf); }

void Add(FieldSet& set, const FieldSet& more) {
  for (const auto& [element, child] : more.items()) {
    if (element == kSelf) continue;
    const auto found = set.find(element);
    if (found == set.end()) {
      set.emplace(element, child);
    } else {
      AddNode(*found, child);
    }
  }
}

void Remove(FieldSet& set, const FieldSet& gone) {
  for (const auto& [element, child] : gone.items()) {
    if (element == kSelf) continue;
    const auto found = set.find(element);
    if (found != set.end() && !RemoveNode(*found, child)) set.erase(found);
  }
}

FieldSet Common(const FieldSet& left, const FieldSet& right) {
  FieldSet common = Json::object();
  for (const auto& [element, child] : left.items()) {
    const auto found = right.find(element);
    if (element == kSelf || found == right.end()) continue;
    FieldSet below = Common(child, *found);
    if (SettleNode(below, IsMember(child) && IsMember(*found)))
      common.emplace(element, std::move(below));
  }
  return common;
}

void RemoveBranches(FieldSet& set, const FieldSet& gone) {
  for (const auto& [element, child] : gone.items()) {
    const auto found = set.find(element);
    if (element == kSelf || found == set.end()) continue;
    if (IsMember(child)) {
      set.erase(found);
      continue;
    }
    const bool member = IsMember(*found);
    RemoveBranches(*found, child);
    if (!SettleNode(*found, member)) set.erase(found);
  }
}

std::string ElementText(std::string_view element) {
  const std::string value(element.substr(2));
  if (element[0] == 'f') return "." + value;
  if (element[0] == 'i') return "[" + value + "]";
  if (element[0] == 'v') return "[=" + value + "]";
  const Json keys = ParseBoundedJson(value);
  if (!keys.is_object()) return "[" + value + "]";
  std::string text;
  for (const auto& [name, key] : keys.items())
    text += (text.empty() ? "" : ",") + name + "=" + Dump(key);
  return "[" + text + "]";
}

void ForEachPath(const FieldSet& set, const std::function<void(const std::string&)>& visit) {
  VisitBelow(set, "", visit);
}

bool IsFieldSet(const Json& json) { return IsTree(json, 0); }

FieldSet Canonical(const FieldSet& set) {
  FieldSet result = Json::object();
  for (const auto& [element, child] : set.items()) {
    if (element.find_first_of("fkvi") != 0) continue;
    std::string spelled = element;
    if (element[0] != 'f') {
      const Json value = ParseBoundedJson(element.substr(2));
      if (!value.is_discarded()) spelled = element.substr(0, 2) + Dump(value);
    }
    FieldSet below = Canonical(child);
    SettleNode(below, IsMember(child));
    result[spelled] = std::move(below);
  }
  return result;
}

}  // namespace pintle::model::ownership
